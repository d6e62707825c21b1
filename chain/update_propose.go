package chain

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
	"statnet/chain/record"
)

// maxKept bounds the ledgers that a verifier keeps for having approved them, of those that it
// has not itself.
const maxKept = 16

// Approve signs how rules 5 shall begin, a RosterBody, if that ledger holds all that this
// verifier ever signed; from then on older builds leave its directory alone. from is the id
// of who asks: raft's leader. A body without size asks what was signed last: the answer is
// the body that this verifier would propose.
func (n *Node) Approve(ctx context.Context, from string, body []byte) ([]byte, error) {
	var b record.RosterBody
	if err := record.DecodeStrict(body, &b); err != nil {
		return nil, fmt.Errorf("approve rules: %w", err)
	}
	r, halted := n.running(), n.haltedErr()
	switch {
	case halted != nil:
		return nil, fmt.Errorf("approve rules: %w", halted)
	case !n.waits || r == nil:
		return nil, fmt.Errorf("approve rules %d: this verifier does not wait for them", b.Rules)
	case b.Kind != record.RosterRules || b.Rules != fsm.TallyRules:
		return nil, fmt.Errorf("approve ROSTER of kind %d, rules %d: not here", b.Kind, b.Rules)
	case b.Size == 0:
		return n.signedLast()
	}
	if _, leader := r.LeaderWithID(); string(leader) != from {
		return nil, fmt.Errorf("approve rules %d: %s does not lead", b.Rules, from)
	}
	a, err := n.approve(ctx, b)
	if err != nil {
		return nil, fmt.Errorf("approve rules %d: %w", b.Rules, err)
	}
	return record.EncodeStrict(a)
}

func newRules() record.RosterBody {
	return record.RosterBody{Kind: record.RosterRules, Rules: fsm.TallyRules}
}

func (n *Node) signedLast() ([]byte, error) {
	b := newRules()
	b.Size = n.signed()
	root, err := n.ledger.root(b.Size)
	if err != nil {
		return nil, err
	}
	b.Root = root[:]
	return record.EncodeStrict(b)
}

// approve signs b if it is what Step accepts, and all else that Approve says.
func (n *Node) approve(ctx context.Context, b record.RosterBody) (a record.Approval, err error) {
	if len(b.Root) != len(record.Hash{}) {
		return a, fmt.Errorf("root of %d bytes", len(b.Root))
	}
	m := manifest{Size: b.Size, Root: record.Hash(b.Root)}
	if n.lacks(m) && !exists(n.keptFile(m.Root)) {
		if files, err := filepath.Glob(n.keptFiles()); err != nil || len(files) >= maxKept {
			return a, errors.Join(fmt.Errorf("leaves of %d other ledgers are kept already", len(files)), err)
		}
	}
	err = n.leadingTo(ctx, m, n.signed(), func(l *ledger) error {
		if want := l.state.RosterSeq() + 1; b.Seq != want {
			return fmt.Errorf("ROSTER of seq %d, the next one is %d", b.Seq, want)
		}
		return l.state.CheckRoster(&b)
	})
	if err != nil {
		return a, err
	}
	if err := n.mark(errApproved); err != nil { // before anybody can have the approval
		return a, err
	}
	return record.Approve(n.origin, n.cfg.RecordKey, record.TypeRoster, b)
}

// proposeLoop has rules 5 begin while this node leads. If it cannot, another one may: the one
// that has the leaves, for example.
func (n *Node) proposeLoop(ctx context.Context) error {
	for tick := time.Tick(takeAgain); wait(ctx, nil, tick); {
		r := n.leading()
		if r == nil {
			continue
		}
		err := n.propose(ctx, r)
		if err != nil {
			n.log.Debug("propose how rules 5 begin", "err", err)
		}
		if err == nil || errors.Is(err, errFew) {
			continue
		}
		if !wait(ctx, nil, time.After(n.cfg.Heartbeat)) { // nobody may be able to for a while
			break
		}
		if err := r.LeadershipTransfer().Error(); err != nil {
			n.log.Debug("hand leadership on", "err", err)
		}
	}
	return nil
}

// errFew reports that fewer than a quorum know rules 5.
var errFew = errors.New("too few verifiers wait for it")

var keyProposed = []byte("proposed")

// propose puts one ROSTER into raft's log. It is stored before it is sent, and sent again: two
// under one number would be evidence against this verifier.
func (n *Node) propose(ctx context.Context, r *raft.Raft) error {
	n.update.mu.Lock()
	decided := len(n.update.offers) > 0
	n.update.mu.Unlock()
	if decided {
		return errors.New("raft's log has a ROSTER, whose leaves are on their way to here")
	}
	leaf, err := n.store.Get(keyProposed)
	if err != nil {
		if leaf, err = n.agreement(ctx); err != nil {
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

// agreement asks each verifier once what it has signed last, and then who approves of these
// ledgers, the longest first: with a quorum of honest verifiers it holds what all signed.
func (n *Node) agreement(ctx context.Context) ([]byte, error) {
	body, err := record.EncodeStrict(newRules())
	if err != nil {
		return nil, err
	}
	list := n.inForce()
	var bodies []record.RosterBody
	err = ask(ctx, list.Verifiers, len(list.Verifiers), n.approvalOf(body), func(_ record.GenesisVerifier, data []byte) error {
		var b record.RosterBody
		if err := record.DecodeStrict(data, &b); err != nil || b.Size == 0 || len(b.Root) != len(record.Hash{}) {
			return errors.Join(errors.New("not what it has signed"), err)
		}
		bodies = append(bodies, b)
		return nil
	})
	if uint64(len(bodies)) < list.Q {
		return nil, fmt.Errorf("%d of %d say what they have signed: %w: %w", len(bodies), list.Q, errFew, err)
	}
	slices.SortFunc(bodies, func(a, b record.RosterBody) int {
		return cmp.Or(cmp.Compare(b.Size, a.Size), slices.Compare(a.Root, b.Root))
	})
	bodies = slices.CompactFunc(bodies, func(a, b record.RosterBody) bool { return a.Size == b.Size && slices.Equal(a.Root, b.Root) })
	var errs []error
	for _, b := range bodies {
		leaf, err := n.agreementOn(ctx, b.Size, b.Root)
		if err == nil {
			return leaf, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// agreementOn is the ROSTER by which a quorum goes on from these leaves.
func (n *Node) agreementOn(ctx context.Context, size uint64, root []byte) ([]byte, error) {
	b := newRules()
	b.Size, b.Root = size, root
	var list fsm.Roster
	err := n.leadingTo(ctx, manifest{Size: size, Root: record.Hash(root)}, n.signed(), func(l *ledger) error {
		lists := l.state.Rosters()
		b.Seq, list = l.state.RosterSeq()+1, lists[len(lists)-1] // in force: else nobody approves
		return nil
	})
	if err != nil {
		return nil, err
	}
	own, err := n.approve(ctx, b)
	if err != nil {
		return nil, err
	}
	body, err := record.EncodeStrict(b)
	if err != nil {
		return nil, err
	}
	r := &record.Roster{Body: b, Approvals: []record.Approval{own}}
	err = ask(ctx, n.othersOf(list), int(list.Q)-1, n.approvalOf(body), func(v record.GenesisVerifier, data []byte) error {
		var a record.Approval
		err := record.DecodeStrict(data, &a)
		if err == nil && a.Path != record.RoleVerifier+"/"+v.ID {
			err = fmt.Errorf("approval of %s", a.Path)
		}
		if err == nil {
			err = a.Verify(n.origin, record.TypeRoster, b, v.RecordKey[:])
		}
		if err == nil {
			r.Approvals = append(r.Approvals, a)
		}
		return err
	})
	slices.SortFunc(r.Approvals, func(a, b record.Approval) int { return cmp.Compare(a.Path, b.Path) })
	if !list.Approved(n.origin, r) {
		return nil, errors.Join(fmt.Errorf("%d verifiers go on from %d leaves, %d must", len(r.Approvals), size, list.Q), err)
	}
	return record.Seal(n.origin, n.cfg.RecordKey, r)
}

// approvalOf asks a verifier, this one too, what Approve answers.
func (n *Node) approvalOf(body []byte) func(ctx context.Context, id string) ([]byte, error) {
	return func(ctx context.Context, id string) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, peerCall)
		defer cancel()
		if id == n.cfg.ID {
			return n.Approve(ctx, id, body)
		}
		return n.cfg.Peers.Approve(ctx, id, uint16(record.TypeRoster), body)
	}
}
