package consensus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// A verifier of this build waits while its ledger has a protocol version before
// 5. It serves reads, but does not vote, give clock readings or sign. Verifiers
// of 0.1 and 0.2 continue for as long as they form a quorum. The waiting
// verifiers run a separate Raft cluster for a single decision: which leaves the
// upgraded ledger keeps.
//
//  1. The leader asks each verifier for the last checkpoint it signed, and
//     proposes those ledgers, longest first.
//  2. A verifier fetches the leaves. If they include everything that it ever
//     signed, it marks its directory and approves.
//  3. The leader appends a ROSTER with a quorum of approvals to Raft's log. The
//     first valid one decides: see legacy_files.go.

// ErrUpgraded is returned by [Node.Run] when the verifiers have agreed on the
// upgrade to protocol version 5. The upgrade takes effect when the node is
// opened again.
var ErrUpgraded = errors.New("ledger upgraded to protocol version 5: restart required")

// errApproved is the divergence mark of a verifier that has approved the
// upgrade. A verifier of 0.2 or earlier displays it and neither votes nor signs from that
// directory. The text is stored in ledger.db and matched at every start, so it
// must not change.
var errApproved = errors.New("this verifier has approved rules 5: install the newer statnet again")

// upgradeRetry is the pause between two attempts to propose or accept the
// upgrade.
const upgradeRetry = 200 * time.Millisecond

// upgradeState is a verifier's position relative to the upgrade. All fields but
// the first two are used only while the upgrade is pending.
type upgradeState struct {
	legacyGenesis bool // GENESIS has a protocol version before 5
	pending       bool // the ledger still has one

	changed ledger.Signal

	replayMu     sync.Mutex     // held while leaves are fetched and replayed
	candidate    *ledger.Ledger // the ledger that was replayed last; guarded by replayMu
	sharedLeaves uint64         // least number of leaves it shares with ledger.db; guarded by replayMu

	mu       sync.Mutex
	offers   []upgradeOffer // in Raft's order
	notReady []string       // ids of the verifiers that are too old or not running
}

// initUpgrade records whether the ledger began before protocol version 5.
func (n *Node) initUpgrade(g *record.Genesis) {
	n.upgrade.legacyGenesis = g.FSM < fsm.TallyVersion && !n.cfg.tuning.legacyBuild
	n.upgrade.pending = n.upgrade.legacyGenesis // until openLedger finds that the upgrade has happened
}

// AwaitsUpgrade reports whether the node is waiting for its ledger's upgrade to
// protocol version 5. Until then it applies and signs nothing.
func (n *Node) AwaitsUpgrade() bool { return n.upgrade.pending }

// upgradeLoops returns what a node runs instead of its usual loops while it
// awaits the upgrade.
func (n *Node) upgradeLoops() []func(context.Context) error {
	return []func(context.Context) error{n.offerLoop, n.proposeLoop, n.probeLoop}
}

// isApprovalMark reports whether a divergence mark only records an approval of
// the upgrade. Such a mark does not stop this build.
func (n *Node) isApprovalMark(mark []byte) bool {
	return n.upgrade.legacyGenesis && bytes.Contains(mark, []byte(errApproved.Error()))
}

// upgradeOffer is a Raft entry or snapshot that names a ledger to upgrade from.
type upgradeOffer struct {
	m   manifest // the snapshot, or else the leaves before cmd, which is Raft entry m.Applied
	cmd []byte   // a ROSTER, or nil for a snapshot
}

// queueOffer queues o for offerLoop. No offer may be dropped, because the first
// valid one decides.
func (n *Node) queueOffer(o upgradeOffer) {
	n.upgrade.mu.Lock()
	defer n.upgrade.mu.Unlock()
	if !slices.ContainsFunc(n.upgrade.offers, func(old upgradeOffer) bool { return old.m.sameLedger(o.m) }) {
		n.upgrade.offers = append(n.upgrade.offers, o)
		n.upgrade.changed.Broadcast()
	}
}

// queueOffers queues the upgrade ROSTERs among committed Raft entries. It
// leaves their validation to offerLoop, which may have to fetch leaves from
// other verifiers.
func (n *Node) queueOffers(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	for i, l := range logs {
		out[i] = applyResult{err: n.errUpdating()}
		switch l.Type {
		case raft.LogConfiguration:
			n.replica.Lock()
			n.voting = raftVoters{l.Index, raft.DecodeConfiguration(l.Data).Servers}
			n.replica.Unlock()
		case raft.LogCommand:
			if r := upgradeRosterOf(l.Data); r != nil {
				n.queueOffer(upgradeOffer{manifest{Applied: l.Index, Size: r.Body.Size, Root: record.Hash(r.Body.Root)}, slices.Clone(l.Data)})
			}
		}
		n.store.Applied(l.Index)
	}
	return out
}

// upgradeRosterOf returns the ROSTER in cmd if it upgrades to protocol version
// 5, and otherwise nil.
func upgradeRosterOf(cmd []byte) *record.Roster {
	_, leaf, err := record.SplitCommand(cmd)
	if err != nil {
		return nil
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil
	}
	if r, ok := e.Payload.(*record.Roster); ok && r.Body.Rules == fsm.TallyVersion && r.Body.Size != 0 {
		return r
	}
	return nil
}

// offerLoop examines the offers in order, and returns [ErrUpgraded] when it has
// accepted one.
func (n *Node) offerLoop(ctx context.Context) error {
	for {
		next := n.upgrade.changed.Next()
		n.upgrade.mu.Lock()
		offers := n.upgrade.offers
		n.upgrade.mu.Unlock()
		retry := (<-chan time.Time)(nil)
		if len(offers) > 0 {
			err := n.acceptOffer(ctx, offers[0])
			if errors.Is(err, ErrUpgraded) || n.haltedErr() != nil {
				return err
			}
			if errors.Is(err, errInvalidOffer) {
				n.log.Error("raft entry or snapshot refused", "err", err)
				n.upgrade.mu.Lock()
				n.upgrade.offers = n.upgrade.offers[1:]
				n.upgrade.mu.Unlock()
				continue
			}
			n.log.Debug("upgrade to protocol version 5 not accepted yet", "err", err)
			retry = time.After(upgradeRetry)
		}
		if !ledger.Wait(ctx, next, retry) {
			return nil
		}
	}
}

// errInvalidOffer reports an offer that no honest Raft leader sends.
var errInvalidOffer = errors.New("not a valid upgrade to protocol version 5")

// acceptOffer validates o, records it as the upgrade point and returns
// [ErrUpgraded]. errInvalidOffer is final for this offer; other errors may be
// temporary.
func (n *Node) acceptOffer(ctx context.Context, o upgradeOffer) error {
	if err := n.checkOfferApproved(ctx, o); err != nil {
		return err
	}
	return n.withCandidateLedger(ctx, o.m, n.cosignedSize(), func(l *ledger.Ledger) error { return n.recordUpgrade(l, o) })
}

func (n *Node) recordUpgrade(l *ledger.Ledger, o upgradeOffer) error {
	n.upgrade.candidate = nil // the step below modifies it
	b := upgradePoint{Applied: o.m.Applied, Kept: o.m.Root}
	if o.cmd != nil {
		if _, err := l.Step(o.m.Size, o.cmd); err != nil {
			return fmt.Errorf("%w: %w", errInvalidOffer, err)
		}
		if err := n.stageRoster(o); err != nil {
			return err
		}
		l.Tree.Append(record.LeafHash(o.cmd[32:]))
	}
	if l.State.ProtocolVersion() < fsm.TallyVersion {
		return errInvalidOffer
	}
	b.Size, b.Root = l.Tree.Size(), l.Tree.Root()
	data, err := record.EncodeStrict(b)
	if err == nil {
		err = n.writeDivergedMark(errApproved)
	}
	if err == nil {
		err = n.store.Set(keyUpgradePoint, data)
	}
	if err != nil {
		n.halt(fmt.Errorf("upgrade ledger to protocol version %d: %w", fsm.TallyVersion, err))
		return n.haltedErr()
	}
	return ErrUpgraded
}

// checkOfferApproved checks that a quorum of a known roster approved o. For a
// snapshot, or on a node that has missed a roster change, as a new verifier
// has, f+1 peers must confirm the root instead.
func (n *Node) checkOfferApproved(ctx context.Context, o upgradeOffer) error {
	n.replica.RLock()
	lists, voting := n.replica.Rosters(), raft.Configuration{Servers: n.voting.servers}
	n.replica.RUnlock()
	if o.cmd != nil {
		r := upgradeRosterOf(o.cmd)
		if slices.ContainsFunc(lists, func(l fsm.Roster) bool { return l.Approved(n.replica.Origin, r) }) {
			return nil
		}
		if votersAllowed(lists, voting) {
			return fmt.Errorf("%w: too few approvals", errInvalidOffer)
		}
	}
	err := n.confirmRoot(ctx, o.m)
	if errors.Is(err, errRootMismatch) {
		err = fmt.Errorf("%w: %w", errInvalidOffer, err)
	}
	return err
}

// stageRoster appends the offer's ROSTER to its staged leaves.
func (n *Node) stageRoster(o upgradeOffer) error {
	db, err := disk.OpenBolt(n.stagedFile(o.m.Root), ledger.BucketLeaf)
	if err != nil {
		return err
	}
	return errors.Join(putStagedLeaves(db, o.m.Size, o.cmd[32:]), db.Close())
}
