package gateway

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"

	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/roles/node"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/store"
	"statnet/wire"
)

// FindDeposits returns the client with which a gateway reads its deposits; see [node.Node.FindDeposits].
func FindDeposits(n *node.Node) Depository {
	roster := func(ctx context.Context) *config.Cluster {
		known := n.Live()
		all := slices.Clone(health.CurrentMembers(ctx, n.Dialer, known).Verifiers)
		for _, v := range known.Verifiers { // one verifier's word must not hide a holder
			if !slices.ContainsFunc(all, func(other config.Verifier) bool { return other.ID == v.ID }) {
				all = append(all, v)
			}
		}
		return &config.Cluster{Verifiers: all}
	}
	return n.FindDeposits(roster, AwaitsAssignments(n.Config))
}

// reportProtection returns a function that tells the server of an opened gateway what protects its recordings. to is nil if the
// gateway makes no deposits.
func reportProtection(n *node.Node, to *node.Depository, gateway func() *Gateway) func() wire.Protection {
	isBesideIssuer, key := runsBesideIssuer(n.Config.Dir), keyUnlessOptedOut(n.Config)
	return func() (p wire.Protection) {
		isHere := false
		if to != nil {
			p.Holder, isHere = to.Holder()
		}
		p.IsLocal = isBesideIssuer && len(n.Placement(n.Live()).VerifiersApart()) == 0
		p.State = wire.ProtectionOff
		if _, err := key(); !errors.Is(err, errOptedOut) {
			p.State = gateway().depositor.protection(isHere)
		}
		return p
	}
}

// runsBesideIssuer reports whether statnet up runs the gateway in a folder, together with the issuer.
func runsBesideIssuer(dir string) bool {
	created, err := config.ReadWard(filepath.Join(nodeconfig.WardOf(dir), nodeconfig.ClusterDir, "ward.yaml"))
	switch {
	case err != nil || nodeconfig.WardOf(dir) == "":
		return false
	case created.IsFounding():
		return nodeconfig.IsOnCoordinator(dir) && nodeconfig.IsResearchGateway(dir)
	}
	return created.IsTrial() || nodeconfig.IsResearchGateway(dir)
}

// protection returns whether the real recordings have a copy. isHere says that the holder runs on this machine.
func (d *depositor) protection(isHere bool) wire.ProtectionState {
	if !d.real.has(d.g.Store) {
		return wire.ProtectionNeedless
	}
	if d.g.Depository == nil {
		return wire.ProtectionNoIssuer
	}
	imports := d.g.imports()
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case errors.Is(d.seriesFault, errOptedOut): // that has just ended
		return wire.ProtectionPending
	case errors.Is(d.seriesFault, errNoDepositKey):
		return wire.ProtectionNoKey
	case isHere:
		return wire.ProtectionOwnDisk
	case d.changesFault != nil, d.seriesFault != nil:
		return wire.ProtectionFailing
	case d.deposited == nil || *d.deposited != imports:
		return wire.ProtectionPending
	}
	return wire.ProtectionHeld
}

// imports changes whenever a file or a synthetic history has been read to its end.
type imports struct {
	endedFiles int
	isRunning  bool
}

func (g *Gateway) imports() (now imports) {
	_, now.isRunning = g.collector.ImportProgress()
	for _, p := range g.collector.Status().Patches {
		if p.File && p.State == intake.Ended {
			now.endedFiles++
		}
	}
	return now
}

// realRecordings spares the link's check, which runs every second, from reading a store that has not changed.
type realRecordings struct {
	mu         sync.Mutex
	isKnown    bool
	generation uint64
	isAny      bool
}

// has reports whether a store has recordings that are not synthetic. What cannot be read counts as real.
func (r *realRecordings) has(st *store.Store) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if generation := st.Generation(); !r.isKnown || generation != r.generation {
		patients, err := st.Patients()
		r.isKnown, r.generation = true, generation
		r.isAny = err != nil || slices.ContainsFunc(patients, func(id string) bool {
			kind, errKind := recordingsIn(st, id)
			_, isRecorded, errEpoch := st.NextEpoch(id, 0)
			_, hasBeat, errBeat := st.LastBeat(id)
			return errors.Join(errKind, errEpoch, errBeat) != nil || kind != SyntheticRecordings && (isRecorded || hasBeat)
		})
	}
	return r.isAny
}
