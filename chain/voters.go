package chain

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Raft's voters follow the newest list of verifiers. The leader changes one at a
// time: who is new first learns the ledger without a vote, who leaves keeps its
// vote until the new list has taken over.
//
//	ROSTER applied ─▶ AddNonvoter ─▶ caught up ─▶ AddVoter ─▶ checkpoint at From ─▶ RemoveServer
const (
	votersTry    = 200 * time.Millisecond // between two steps, and after one that failed
	votersStep   = 5 * time.Second        // bounds one step
	votersBehind = 64                     // leaves that a node may lack and still become a voter
)

// configured is raft's configuration as applied here, and the entry that made it.
// Raft's own GetConfiguration does not say which entry that was.
type configured struct {
	at      uint64
	servers []raft.Server
}

// serversOf is a list of verifiers as raft's voters.
func serversOf(list []record.GenesisVerifier) []raft.Server {
	out := make([]raft.Server, 0, len(list))
	for _, v := range list {
		out = append(out, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(v.ID), Address: raft.ServerAddress(v.Raft)})
	}
	return out
}

// mayVote reports whether the lists of verifiers allow a configuration, whatever
// a leader says: it is one of the newest lists, or lies between two that follow
// each other. lists is not empty.
func mayVote(lists []fsm.Roster, c raft.Configuration) bool {
	recent := lists[max(0, len(lists)-3):]
	for i := range recent {
		if between(recent[max(0, i-1)], recent[i], c) {
			return true
		}
	}
	return false
}

// between holds if every server is there once and in one of the lists, with its address, and
// everybody who is in both has a vote.
func between(old, new fsm.Roster, c raft.Configuration) bool {
	a, b := serversOf(old.Verifiers), serversOf(new.Verifiers)
	for i, s := range c.Servers {
		s.Suffrage = raft.Voter // a new one waits without a vote
		if !slices.Contains(a, s) && !slices.Contains(b, s) || indexOf(c.Servers, s.ID) != i {
			return false
		}
	}
	for _, s := range a {
		if i := indexOf(c.Servers, s.ID); indexOf(b, s.ID) >= 0 && (i < 0 || c.Servers[i].Suffrage != raft.Voter) {
			return false
		}
	}
	return true
}

// indexOf is -1 for a server that is not among them.
func indexOf(servers []raft.Server, id raft.ServerID) int {
	return slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == id })
}

// sameVoters is mayVote by the own ledger. Caller holds mu.
func (n *Node) sameVoters(c raft.Configuration) bool { return mayVote(n.lists(), c) }

// votersLoop makes raft's configuration the newest list's while this node leads.
func (n *Node) votersLoop(ctx context.Context) error {
	for {
		next := n.changed.next()
		retry := (<-chan time.Time)(nil)
		if r := n.leading(); r != nil {
			more, err := n.reconcile(ctx, r)
			if err != nil {
				n.log.Debug("change voters", "err", err)
			}
			if more || err != nil {
				retry, next = time.After(votersTry), nil
			}
		}
		if !wait(ctx, next, retry) {
			return nil
		}
	}
}

// reconcile takes the leader's next step from raft's configuration to the newest list of
// verifiers, if one is due; more says that steps are left.
func (n *Node) reconcile(ctx context.Context, r *raft.Raft) (more bool, err error) {
	n.mu.RLock()
	lists := n.lists()
	cosigned, voting := n.newest.Size, n.voting
	n.mu.RUnlock()
	last := lists[len(lists)-1]
	now, at := voting.servers, voting.at // a change counts for this configuration only
	if at == 0 {
		return true, nil // raft has just started
	}
	for _, want := range serversOf(last.Verifiers) {
		i := indexOf(now, want.ID)
		// Raft takes an address once. Who leaves and had this one is gone: another answers there.
		was := slices.IndexFunc(now, func(s raft.Server) bool { return s.ID != want.ID && s.Address == want.Address })
		switch {
		case was >= 0 && i < 0:
			return true, n.logStep("remove", now[was].ID, r.RemoveServer(now[was].ID, at, votersStep))
		case i < 0:
			return true, n.logStep("add", want.ID, r.AddNonvoter(want.ID, want.Address, at, votersStep))
		case now[i].Suffrage != raft.Voter:
			if !n.caughtUp(ctx, string(want.ID)) {
				return true, nil
			}
			return true, n.logStep("give a vote to", want.ID, r.AddVoter(want.ID, want.Address, at, votersStep))
		case now[i].Address != want.Address:
			return true, n.logStep("readdress", want.ID, r.AddVoter(want.ID, want.Address, at, votersStep))
		}
	}
	for _, s := range now {
		if slices.ContainsFunc(last.Verifiers, func(v record.GenesisVerifier) bool { return v.ID == string(s.ID) }) {
			continue
		}
		if cosigned < last.From {
			return false, nil // its signature may be needed for the checkpoint at From
		}
		return true, n.logStep("remove", s.ID, r.RemoveServer(s.ID, at, votersStep))
	}
	return false, nil
}

func (n *Node) logStep(what string, id raft.ServerID, f raft.IndexFuture) error {
	if err := f.Error(); err != nil {
		return fmt.Errorf("%s %s: %w", what, id, err)
	}
	n.log.Info("raft's voters change", "step", what, "verifier", string(id))
	return nil
}

// caughtUp asks a node for its root of nearly all leaves: the vote of one without the
// leaves would only make the quorum harder to reach.
func (n *Node) caughtUp(ctx context.Context, id string) bool {
	size := n.Size()
	size = max(1, size-min(size, votersBehind))
	own, err := n.ledger.root(size)
	if err != nil {
		return false
	}
	root, err := n.rootOf(ctx, id, size)
	return err == nil && root == own
}
