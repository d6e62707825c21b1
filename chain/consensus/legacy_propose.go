package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
)

// maxStaged bounds the number of candidate ledgers that a verifier stages in
// order to approve them.
const maxStaged = 16

// Approve signs a proposed upgrade to protocol version 5, an encoded
// [record.RosterBody], if the proposed ledger includes everything that this
// verifier ever signed. Releases 0.1 and 0.2 refuse to run from its directory
// afterwards. from is the caller's id, which must be the Raft leader's.
//
// A body with size 0 asks what the verifier signed last. The result is then the
// body that it would propose itself.
func (n *Node) Approve(ctx context.Context, from string, body []byte) ([]byte, error) {
	if n.abstains() { // it does not know what it has signed
		return nil, errAbstains
	}
	var b record.RosterBody
	if err := record.DecodeStrict(body, &b); err != nil {
		return nil, fmt.Errorf("approve upgrade: %w", err)
	}
	r, halted := n.raftIfRunning(), n.haltedErr()
	switch {
	case halted != nil:
		return nil, fmt.Errorf("approve upgrade: %w", halted)
	case !n.upgrade.pending || r == nil:
		return nil, fmt.Errorf("approve upgrade to protocol version %d: this verifier is not waiting for it", b.Rules)
	case b.Kind != record.RosterProtocol || b.Rules != fsm.TallyVersion:
		return nil, fmt.Errorf("approve upgrade: ROSTER has kind %d and protocol version %d, want %d and %d", b.Kind, b.Rules, record.RosterProtocol, fsm.TallyVersion)
	case b.Size == 0:
		return n.lastSignedBody()
	}
	if _, leader := r.LeaderWithID(); string(leader) != from {
		return nil, fmt.Errorf("approve upgrade to protocol version %d: %s is not the leader", b.Rules, from)
	}
	a, err := n.approveUpgrade(ctx, b)
	if err != nil {
		return nil, fmt.Errorf("approve upgrade to protocol version %d: %w", b.Rules, err)
	}
	return record.EncodeStrict(a)
}

func upgradeBody() record.RosterBody {
	return record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.TallyVersion}
}

func (n *Node) lastSignedBody() ([]byte, error) {
	b := upgradeBody()
	b.Size = n.requiredSize()
	root, err := n.replica.Root(b.Size)
	if err != nil {
		return nil, err
	}
	b.Root = root[:]
	return record.EncodeStrict(b)
}

// approveUpgrade signs b if its ledger includes everything that this verifier
// signed and the state machine would accept the ROSTER.
func (n *Node) approveUpgrade(ctx context.Context, b record.RosterBody) (a record.Approval, err error) {
	if len(b.Root) != len(record.Hash{}) {
		return a, fmt.Errorf("root has %d bytes, want %d", len(b.Root), len(record.Hash{}))
	}
	m := manifest{Size: b.Size, Root: record.Hash(b.Root)}
	if n.lacksLeaves(m) && !exists(n.stagedFile(m.Root)) {
		if files, err := filepath.Glob(n.stagedFilePattern()); err != nil || len(files) >= maxStaged {
			return a, errors.Join(fmt.Errorf("%d other candidate ledgers are staged already", len(files)), err)
		}
	}
	err = n.withCandidateLedger(ctx, m, n.requiredSize(), func(l *ledger.Ledger) error {
		if want := l.State.RosterSeq() + 1; b.Seq != want {
			return fmt.Errorf("ROSTER has sequence number %d, want %d", b.Seq, want)
		}
		return l.State.CheckRoster(&b)
	})
	if err != nil {
		return a, err
	}
	if err := n.writeDivergedMark(errApproved); err != nil { // before the approval can leave this node
		return a, err
	}
	return record.Approve(n.replica.Origin, n.cfg.RecordKey, record.TypeRoster, b)
}

// proposeLoop proposes the upgrade while this node is the leader. If that fails
// although a quorum is ready, it transfers leadership, since another verifier
// may have the leaves that this one lacks.
func (n *Node) proposeLoop(ctx context.Context) error {
	for tick := time.Tick(upgradeRetry); ledger.Wait(ctx, nil, tick); {
		r := n.raftIfLeader()
		if r == nil {
			continue
		}
		err := n.proposeUpgrade(ctx, r)
		if err != nil {
			n.log.Debug("propose upgrade to protocol version 5", "err", err)
		}
		if err == nil || errors.Is(err, errNoUpgradeQuorum) {
			continue
		}
		if !ledger.Wait(ctx, nil, time.After(n.cfg.Heartbeat)) { // all verifiers may fail for a while, so pause first
			break
		}
		if err := r.LeadershipTransfer().Error(); err != nil {
			n.log.Debug("transfer leadership", "err", err)
		}
	}
	return nil
}

// errNoUpgradeQuorum reports that fewer than a quorum of verifiers await the
// upgrade.
var errNoUpgradeQuorum = errors.New("too few verifiers are ready for the upgrade")

var keyProposed = []byte("proposed")

// proposeUpgrade appends the upgrade ROSTER to Raft's log. The record is stored
// before it is sent and reused on retries, because two under one sequence
// number would be evidence of equivocation.
func (n *Node) proposeUpgrade(ctx context.Context, r *raft.Raft) error {
	n.upgrade.mu.Lock()
	decided := len(n.upgrade.offers) > 0
	n.upgrade.mu.Unlock()
	if decided {
		return errors.New("an upgrade ROSTER is already committed; its leaves are being fetched")
	}
	leaf, err := n.store.Get(keyProposed)
	if err != nil {
		if leaf, err = n.negotiateUpgrade(ctx); err != nil {
			return err
		}
		if err := n.store.Set(keyProposed, leaf); err != nil {
			return err
		}
	}
	cmd, err := record.Command(leaf)
	if err != nil {
		return err
	}
	return r.Apply(cmd, enqueueTimeout).Error()
}

// negotiateUpgrade returns a signed ROSTER that a quorum has approved. It asks
// each verifier what it signed last, and then seeks approvals for those
// ledgers, longest first. Among a quorum of honest verifiers, the longest
// includes what all of them signed.
func (n *Node) negotiateUpgrade(ctx context.Context) ([]byte, error) {
	body, err := record.EncodeStrict(upgradeBody())
	if err != nil {
		return nil, err
	}
	list := n.replica.ActiveRoster()
	var bodies []record.RosterBody
	err = askVerifiers(ctx, list.Verifiers, len(list.Verifiers), n.approveCall(body), func(_ record.GenesisVerifier, data []byte) error {
		var b record.RosterBody
		if err := record.DecodeStrict(data, &b); err != nil || b.Size == 0 || len(b.Root) != len(record.Hash{}) {
			return errors.Join(errors.New("malformed report of the last signed checkpoint"), err)
		}
		bodies = append(bodies, b)
		return nil
	})
	if uint64(len(bodies)) < list.Q {
		return nil, fmt.Errorf("%d verifiers reported their last signed checkpoint, want %d: %w: %w", len(bodies), list.Q, errNoUpgradeQuorum, err)
	}
	slices.SortFunc(bodies, func(a, b record.RosterBody) int {
		return cmp.Or(cmp.Compare(b.Size, a.Size), slices.Compare(a.Root, b.Root))
	})
	bodies = slices.CompactFunc(bodies, func(a, b record.RosterBody) bool { return a.Size == b.Size && slices.Equal(a.Root, b.Root) })
	var errs []error
	for _, b := range bodies {
		leaf, err := n.collectApprovals(ctx, b.Size, b.Root)
		if err == nil {
			return leaf, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// collectApprovals returns the signed ROSTER that upgrades the ledger with the
// given size and root, or an error if no quorum approves it.
func (n *Node) collectApprovals(ctx context.Context, size uint64, root []byte) ([]byte, error) {
	b := upgradeBody()
	b.Size, b.Root = size, root
	var list fsm.Roster
	err := n.withCandidateLedger(ctx, manifest{Size: size, Root: record.Hash(root)}, n.requiredSize(), func(l *ledger.Ledger) error {
		lists := l.State.Rosters()
		b.Seq, list = l.State.RosterSeq()+1, lists[len(lists)-1] // active, or no verifier would approve
		return nil
	})
	if err != nil {
		return nil, err
	}
	own, err := n.approveUpgrade(ctx, b)
	if err != nil {
		return nil, err
	}
	body, err := record.EncodeStrict(b)
	if err != nil {
		return nil, err
	}
	r := &record.Roster{Body: b, Approvals: []record.Approval{own}}
	err = askVerifiers(ctx, n.othersOf(list), int(list.Q)-1, n.approveCall(body), func(v record.GenesisVerifier, data []byte) error {
		var a record.Approval
		err := record.DecodeStrict(data, &a)
		if err == nil && a.Path != record.RoleVerifier+"/"+v.ID {
			err = fmt.Errorf("approval is signed by %s, want verifier/%s", a.Path, v.ID)
		}
		if err == nil {
			err = a.Verify(n.replica.Origin, record.TypeRoster, b, v.RecordKey[:])
		}
		if err == nil {
			r.Approvals = append(r.Approvals, a)
		}
		return err
	})
	slices.SortFunc(r.Approvals, func(a, b record.Approval) int { return cmp.Compare(a.Path, b.Path) })
	if !list.Approved(n.replica.Origin, r) {
		return nil, errors.Join(fmt.Errorf("%d verifiers approve the upgrade at %d leaves, want %d", len(r.Approvals), size, list.Q), err)
	}
	return record.Seal(n.replica.Origin, n.cfg.RecordKey, r)
}

// approveCall returns a function that calls Approve with body on a verifier,
// which may be this one.
func (n *Node) approveCall(body []byte) func(ctx context.Context, id string) ([]byte, error) {
	return func(ctx context.Context, id string) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, ledger.CallTimeout)
		defer cancel()
		if id == n.cfg.ID {
			return n.Approve(ctx, id, body)
		}
		return n.cfg.Peers.Approve(ctx, id, uint16(record.TypeRoster), body)
	}
}
