package gateway

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/gateway/intake"
)

// Readers hear how the patches are once a minute, and soon after a change.
const (
	patchesEvery  = time.Minute
	patchesLooked = 5 * time.Second
)

// PatchReport is how the patches of one gateway are, for somebody who may know their
// patients by name: every operator, and the queriers of rules that name patients.
type PatchReport struct {
	Gateway string       `json:"gateway"`
	At      time.Time    `json:"at"`
	Patches []PatchState `json:"patches"`
}

// PatchState is how one patient's patch is.
type PatchState struct {
	Patient  string    `json:"patient"`
	Patch    string    `json:"patch,omitempty"`
	State    string    `json:"state"`
	Battery  *int      `json:"battery_percent,omitempty"`
	LastBeat time.Time `json:"last_heartbeat,omitzero"`
	MadeUp   bool      `json:"synthetic,omitempty"`

	// Encrypted is nil unless a Bluetooth link is up and not idle. Released gateways never send it.
	Encrypted *bool `json:"encrypted,omitempty"`
}

// Waits reports whether the patch records nothing because the policy does not give its patient to
// the gateway.
func (s PatchState) Waits() bool { return strings.HasPrefix(s.State, string(intake.Waiting)) }

// SourceFailed reports whether the patch's file was not read. A Bluetooth patch is tried again and
// has another state.
func (s PatchState) SourceFailed() bool {
	return strings.HasPrefix(s.State, string(intake.Failed)+": ")
}

// tellPatches seals a report for each reader, now, every minute and after a change.
func (g *Gateway) tellPatches(ctx context.Context) error {
	tick := time.NewTicker(patchesLooked)
	defer tick.Stop()
	var told time.Time
	var said string
	for {
		now := g.Config.Clock.Now()
		states := g.patchStates()
		if says := gist(states); says != said || now.Sub(told) >= patchesEvery {
			sealed, err := g.sealPatches(states, now)
			if err == nil && len(sealed) > 0 {
				err = g.Link.TellPatches(sealed)
			}
			if err != nil {
				g.Config.Log.Warn("nobody is told how the patches are", "err", err)
			}
			told, said = now, says
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// LeftOut begins the state of a patient whom this gateway cannot commit any more. The status
// command of released builds matches it, so it must not change.
const LeftOut = "in no answer: "

// gist is what readers should hear soon: anything but that another heartbeat came.
func gist(states []PatchState) string {
	var b strings.Builder
	for _, s := range states {
		fmt.Fprintln(&b, s.Patient, s.Patch, s.State, s.Battery != nil && *s.Battery < LowBattery, s.LastBeat.IsZero(), s.Encrypted != nil && *s.Encrypted)
	}
	return b.String()
}

// LowBattery is the charge in percent below which somebody should act today.
const LowBattery = 15

// reader is somebody who may know some of the patients.
type reader struct {
	key      config.Hex
	patients func(id string) bool
}

// readers are by path. The roster and the policy are those of the ledger.
func readers(live *config.Cluster) map[string]reader {
	out := map[string]reader{}
	for _, o := range live.Operators {
		if !o.Removed {
			out[config.RoleOperator+"/"+o.ID] = reader{o.RecordKey, func(string) bool { return true }}
		}
	}
	for _, q := range live.Queriers {
		var named []string
		for _, r := range live.Policy {
			if r.Querier == q.ID {
				named = append(named, r.Patients...)
			}
		}
		if len(named) > 0 && !q.Removed {
			out[config.RoleQuerier+"/"+q.ID] = reader{q.RecordKey, func(id string) bool { return slices.Contains(named, id) }}
		}
	}
	return out
}

func (g *Gateway) sealPatches(all []PatchState, now time.Time) (map[string][]byte, error) {
	sealed := map[string][]byte{}
	for path, r := range readers(g.Config.Live()) {
		report := PatchReport{Gateway: g.Config.ID, At: now.UTC().Truncate(time.Second)}
		for _, p := range all {
			if r.patients(p.Patient) {
				report.Patches = append(report.Patches, p)
			}
		}
		if len(report.Patches) == 0 {
			continue
		}
		text, err := json.Marshal(report)
		if err != nil {
			return nil, err
		}
		signature, err := g.Signer.Sign(patchesMessage(g.origin, path, text))
		if err != nil {
			return nil, err
		}
		if sealed[path], err = pki.Seal(ed25519.PublicKey(r.key), append(signature, text...)); err != nil {
			return nil, fmt.Errorf("for %s: %w", path, err)
		}
	}
	return sealed, nil
}

func (g *Gateway) patchStates() (out []PatchState) {
	ids := slices.Clone(g.assignedIDs())
	patches := map[string]intake.PatchStatus{}
	for _, p := range g.collector.Status().Patches {
		if patches[p.Patient] = p; !slices.Contains(ids, p.Patient) {
			ids = append(ids, p.Patient)
		}
	}
	for _, id := range ids {
		s := PatchState{Patient: id, State: "no patch"}
		if p, ok := patches[id]; ok {
			s.Patch, s.State = p.ID, p.Summary()
			if p.Link != nil && p.Link.Battery >= 0 {
				s.Battery = &p.Link.Battery
			}
			if p.Link != nil && p.Link.Up && !p.Link.Idle { // an idle patch's link may be up because of an event
				s.Encrypted = &p.Link.Encrypted
			}
			s.MadeUp = p.Synthetic
		}
		if why := g.committer.givenUp(id); why != nil && !s.Waits() {
			s.State = LeftOut + why.Error()
		}
		if b, ok, err := g.Store.LastBeat(id); err == nil && ok {
			s.LastBeat = time.UnixMicro(b.At).UTC().Truncate(time.Second)
		}
		out = append(out, s)
	}
	return out
}

// patchesMessage is what a gateway signs: for this ledger and this reader only.
func patchesMessage(origin, reader string, text []byte) []byte {
	return append([]byte("statnet patches v1\n"+origin+"\n"+reader+"\n"), text...)
}

// ErrPatchReport reports one that its gateway has not written for this reader.
var ErrPatchReport = errors.New("not a report of that gateway for this reader")

// OpenPatches reads what a gateway has sealed for the owner of key.
func OpenPatches(sealed []byte, key *pki.RecordKey, origin, gateway string, from [32]byte) (*PatchReport, error) {
	data, err := key.Open(sealed)
	if err != nil {
		return nil, err
	}
	if len(data) < ed25519.SignatureSize {
		return nil, ErrPatchReport
	}
	signature, text := data[:ed25519.SignatureSize], data[ed25519.SignatureSize:]
	if !ed25519.Verify(from[:], patchesMessage(origin, key.Path(), text), signature) {
		return nil, ErrPatchReport
	}
	var r PatchReport
	if err := json.Unmarshal(text, &r); err != nil || r.Gateway != gateway {
		return nil, errors.Join(ErrPatchReport, err)
	}
	return &r, nil
}
