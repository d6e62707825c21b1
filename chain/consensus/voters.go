package consensus

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
)

// Raft's voters follow the newest roster, and the leader changes one at a time.
// A new verifier first catches up without a vote. It must not lead before its roster is
// cosigned, because a returning verifier, which knows no other, would refuse it. A departing
// one keeps its vote until the new roster has taken over.
//
//	ROSTER applied ─▶ AddNonvoter ─▶ caught up, cosigned ─▶ AddVoter ─▶ checkpoint at From ─▶ RemoveServer
const (
	votersTry    = 200 * time.Millisecond // between two steps, and after one that failed
	votersStep   = 5 * time.Second        // bounds one step
	votersBehind = 64                     // leaves that a node may lack and still become a voter
)

// raftVoters is the applied Raft configuration with the index of its entry,
// which Raft's GetConfiguration does not report.
type raftVoters struct {
	at      uint64
	servers []raft.Server
}

// serversOf converts verifiers to Raft voters.
func serversOf(list []record.GenesisVerifier) []raft.Server {
	out := make([]raft.Server, 0, len(list))
	for _, v := range list {
		out = append(out, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(v.ID), Address: raft.ServerAddress(v.Raft)})
	}
	return out
}

// votersAllowed reports whether the rosters permit configuration c, regardless
// of what a leader says. c must match one of the newest three rosters or lie
// between two consecutive ones. lists must not be empty.
func votersAllowed(lists []fsm.Roster, c raft.Configuration) bool {
	recent := lists[max(0, len(lists)-3):]
	for i := range recent {
		if betweenRosters(recent[max(0, i-1)], recent[i], c) {
			return true
		}
	}
	return false
}

// betweenRosters reports whether c is a step from old to new. Every server in c
// must appear once and match an entry of either roster, address included, and
// every verifier in both rosters must be a voter.
func betweenRosters(old, new fsm.Roster, c raft.Configuration) bool {
	a, b := serversOf(old.Verifiers), serversOf(new.Verifiers)
	for i, s := range c.Servers {
		s.Suffrage = raft.Voter // a new verifier starts without a vote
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

// indexOf returns the index of server id, or -1.
func indexOf(servers []raft.Server, id raft.ServerID) int {
	return slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == id })
}

// allowsVoters is votersAllowed for the rosters of the local ledger. The caller
// must hold the replica's lock.
func (n *Node) allowsVoters(c raft.Configuration) bool { return votersAllowed(n.replica.Rosters(), c) }

// votersLoop moves Raft's configuration towards the newest roster while this
// node is the leader.
func (n *Node) votersLoop(ctx context.Context) error {
	for {
		next := n.replica.Changed.Next()
		retry := (<-chan time.Time)(nil)
		if r := n.raftIfLeader(); r != nil {
			more, err := n.reconcileVoters(ctx, r)
			if err != nil {
				n.log.Debug("change voters", "err", err)
			}
			if more || err != nil {
				retry, next = time.After(votersTry), nil
			}
		}
		if !ledger.Wait(ctx, next, retry) {
			return nil
		}
	}
}

// reconcileVoters takes the next step from Raft's configuration towards the
// newest roster, if one is due. more reports that it should be called again
// soon.
func (n *Node) reconcileVoters(ctx context.Context, r *raft.Raft) (more bool, err error) {
	n.replica.RLock()
	lists := n.replica.Rosters()
	cosigned, voting := n.replica.Newest.Size, n.voting
	n.replica.RUnlock()
	last := lists[len(lists)-1]
	now, at := voting.servers, voting.at // Raft applies a change only to the configuration at this index
	if at == 0 {
		return true, nil // Raft has just started
	}
	for _, want := range serversOf(last.Verifiers) {
		i := indexOf(now, want.ID)
		// Raft allows an address only once. If a successor has taken over a
		// departing verifier's address, that verifier is gone and is removed
		// first.
		was := slices.IndexFunc(now, func(s raft.Server) bool { return s.ID != want.ID && s.Address == want.Address })
		switch {
		case was >= 0 && i < 0:
			return true, n.logStep("remove", now[was].ID, r.RemoveServer(now[was].ID, at, votersStep))
		case i < 0:
			return true, n.logStep("add", want.ID, r.AddNonvoter(want.ID, want.Address, at, votersStep))
		case now[i].Suffrage != raft.Voter:
			if cosigned <= last.Leaf || !n.caughtUp(ctx, string(want.ID)) {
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
	n.log.Info("raft voters changed", "step", what, "verifier", string(id))
	return nil
}

// caughtUp reports whether verifier id has all but the newest votersBehind
// leaves. A voter that lags further would only make the quorum harder to reach.
func (n *Node) caughtUp(ctx context.Context, id string) bool {
	size := n.Size()
	size = max(1, size-min(size, votersBehind))
	own, err := n.replica.Root(size)
	if err != nil {
		return false
	}
	root, err := n.fetchRoot(ctx, id, size)
	return err == nil && root == own
}
