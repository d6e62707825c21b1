package chain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// A verifier that knows rules 5 waits while its ledger has older ones: it shows what it has,
// and neither votes, nor reads its clock to others, nor signs. The others go on as long as
// they are a quorum. Those that wait have a raft of their own, for one decision: from which
// leaves the ledger goes on.
//
//	leader  asks each what it has signed last; longest ledger first:
//	each    has the leaves, and they hold all that it ever signed ─▶ marks its directory ─▶ approves
//	leader  q approvals ─▶ ROSTER into raft's log ─▶ the first one there counts, see rules5.go

// ErrBegins ends Run when rules 5 begin: the ledger goes on once the node is opened again.
var ErrBegins = errors.New("rules 5 of the ledger begin: start again")

// errApproved marks a directory as a diverged one: a build that does not know rules 5 shows it,
// and neither votes nor signs from there. The text is stored in ledger.db and matched at every
// start, so it must not change.
var errApproved = errors.New("this verifier has approved rules 5: install the newer statnet again")

// takeAgain is the pause between two attempts, the leader's and everybody's.
const takeAgain = 200 * time.Millisecond

// update is the state of a verifier that waits.
type update struct {
	changed signal

	folding sync.Mutex // held while leaves are fetched and folded
	next    *ledger    // the last one that was; guarded by folding
	own     uint64     // how many leaves it shares with ledger.db, at least; likewise

	mu      sync.Mutex
	offers  []offer             // in raft's order
	unaware map[string][]string // verifiers that do not wait, by the reason: see know
}

// offer is a ledger that may be the one to go on from.
type offer struct {
	m   manifest // of a snapshot; or of the leaves before cmd, which is raft's entry m.Applied
	cmd []byte   // a ROSTER, nil for a snapshot
}

// offer has takeLoop look at o. None may be left out: the first one that is valid counts.
func (n *Node) offer(o offer) {
	n.update.mu.Lock()
	defer n.update.mu.Unlock()
	if !slices.ContainsFunc(n.update.offers, func(old offer) bool { return old.m.same(o.m) }) {
		n.update.offers = append(n.update.offers, o)
		n.update.changed.broadcast()
	}
}

// offerAll offers what raft has decided. Whether an entry is the one that counts is takeLoop's to
// say: it may take other verifiers' leaves.
func (n *Node) offerAll(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	for i, l := range logs {
		out[i] = applied{err: n.errUpdating()}
		switch l.Type {
		case raft.LogConfiguration:
			n.mu.Lock()
			n.voting = configured{l.Index, raft.DecodeConfiguration(l.Data).Servers}
			n.mu.Unlock()
		case raft.LogCommand:
			if r := beginsRules(l.Data); r != nil {
				n.offer(offer{manifest{Applied: l.Index, Size: r.Body.Size, Root: record.Hash(r.Body.Root)}, slices.Clone(l.Data)})
			}
		}
		n.store.Applied(l.Index)
	}
	return out
}

// beginsRules is the ROSTER in a command that begins rules 5, or nil.
func beginsRules(cmd []byte) *record.Roster {
	_, leaf, err := record.SplitCommand(cmd)
	if err != nil {
		return nil
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil
	}
	if r, ok := e.Payload.(*record.Roster); ok && r.Body.Rules == fsm.TallyRules && r.Body.Size != 0 {
		return r
	}
	return nil
}

// takeLoop looks at offers in their order until one counts, and ends with ErrBegins.
func (n *Node) takeLoop(ctx context.Context) error {
	for {
		next := n.update.changed.next()
		n.update.mu.Lock()
		offers := n.update.offers
		n.update.mu.Unlock()
		retry := (<-chan time.Time)(nil)
		if len(offers) > 0 {
			err := n.take(ctx, offers[0])
			if errors.Is(err, ErrBegins) || n.haltedErr() != nil {
				return err
			}
			if errors.Is(err, errNoOffer) {
				n.log.Error("raft entry or snapshot refused", "err", err)
				n.update.mu.Lock()
				n.update.offers = n.update.offers[1:]
				n.update.mu.Unlock()
				continue
			}
			n.log.Debug("rules 5 do not begin here yet", "err", err)
			retry = time.After(takeAgain)
		}
		if !wait(ctx, next, retry) {
			return nil
		}
	}
}

// errNoOffer reports what no honest leader of raft sends.
var errNoOffer = errors.New("it does not begin rules 5")

// take makes an offer the beginning of rules 5, ErrBegins, if it is valid. Other errors but
// errNoOffer may be over later.
func (n *Node) take(ctx context.Context, o offer) error {
	if err := n.vouched(ctx, o); err != nil {
		return err
	}
	return n.leadingTo(ctx, o.m, n.certain(), func(l *ledger) error { return n.takeOver(l, o) })
}

func (n *Node) takeOver(l *ledger, o offer) error {
	n.update.next = nil // the step below changes it
	b := beginning{Applied: o.m.Applied, Kept: o.m.Root}
	if o.cmd != nil {
		if _, err := l.step(o.m.Size, o.cmd); err != nil {
			return fmt.Errorf("%w: %w", errNoOffer, err)
		}
		if err := n.keepLast(o); err != nil {
			return err
		}
		l.tree.Append(record.LeafHash(o.cmd[32:]))
	}
	if l.state.Rules() < fsm.TallyRules {
		return errNoOffer
	}
	b.Size, b.Root = l.tree.Size(), l.tree.Root()
	data, err := record.EncodeStrict(b)
	if err == nil {
		err = n.mark(errApproved)
	}
	if err == nil {
		err = n.store.Set(keyBeginning, data)
	}
	if err != nil {
		n.halt(fmt.Errorf("begin rules %d: %w", fsm.TallyRules, err))
		return n.haltedErr()
	}
	return ErrBegins
}

// vouched reports whether a quorum of a list of verifiers known here approved an offer. Who
// missed a change of that list, as a new verifier has, asks the others: f+1 must have the
// same leaves.
func (n *Node) vouched(ctx context.Context, o offer) error {
	n.mu.RLock()
	lists, voting := n.lists(), raft.Configuration{Servers: n.voting.servers}
	n.mu.RUnlock()
	if o.cmd != nil {
		r := beginsRules(o.cmd)
		if slices.ContainsFunc(lists, func(l fsm.Roster) bool { return l.Approved(n.origin, r) }) {
			return nil
		}
		if mayVote(lists, voting) {
			return fmt.Errorf("%w: too few approvals", errNoOffer)
		}
	}
	err := n.agreed(ctx, o.m)
	if errors.Is(err, errOtherLedger) {
		err = fmt.Errorf("%w: %w", errNoOffer, err)
	}
	return err
}

// keepLast puts the ROSTER behind the leaves that were kept before it.
func (n *Node) keepLast(o offer) error {
	db, err := disk.OpenBolt(n.keptFile(o.m.Root), bucketLeaf)
	if err != nil {
		return err
	}
	return errors.Join(keepLeaves(db, o.m.Size, o.cmd[32:]), db.Close())
}
