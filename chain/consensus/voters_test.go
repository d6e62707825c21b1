package consensus

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestVotersAllowed(t *testing.T) {
	t.Parallel()
	list := func(from uint64, ids ...string) fsm.Roster {
		r := fsm.Roster{From: from}
		for _, id := range ids {
			r.Verifiers = append(r.Verifiers, record.GenesisVerifier{ID: id, Raft: "host-" + id})
		}
		return r
	}
	conf := func(ids ...string) (c raft.Configuration) {
		for _, id := range ids {
			s := raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress("host-" + id)}
			if id[0] == '-' { // without a vote
				s = raft.Server{Suffrage: raft.Nonvoter, ID: raft.ServerID(id[1:]), Address: raft.ServerAddress("host-" + id[1:])}
			}
			c.Servers = append(c.Servers, s)
		}
		return c
	}
	moved := conf("v1", "v2", "v3")
	moved.Servers[2].Address = "elsewhere"
	one := []fsm.Roster{list(0, "v1", "v2", "v3")}
	two := append(one, list(9, "v2", "v3", "v4"))
	four := append(two, list(19, "v3", "v4", "v5"), list(29, "v4", "v5", "v6"))
	tests := []struct {
		name  string
		lists []fsm.Roster
		c     raft.Configuration
		want  bool
	}{
		{"the list", one, conf("v3", "v1", "v2"), true},
		{"one is missing", one, conf("v1", "v2"), false},
		{"one without a vote", one, conf("v1", "v2", "-v3"), false},
		{"a stranger", one, conf("v1", "v2", "v3", "x1"), false},
		{"a stranger without a vote", one, conf("v1", "v2", "v3", "-x1"), false},
		{"another address", one, moved, false},
		{"one twice", one, conf("v1", "v2", "v3", "v3"), false},
		{"nobody", one, conf(), false},
		{"before the change", two, conf("v1", "v2", "v3"), true},
		{"new one learns", two, conf("v1", "v2", "v3", "-v4"), true},
		{"new one votes", two, conf("v1", "v2", "v3", "v4"), true},
		{"old one is gone", two, conf("v2", "v3", "v4"), true},
		{"one who stays is gone", two, conf("v1", "v3", "v4"), false},
		{"only those who stay", two, conf("v2", "v3"), true},
		{"two changes at once", four, conf("v3", "v4", "v5", "v6"), true},
		{"a list long gone", four, conf("v1", "v2", "v3"), false},
	}
	for _, tt := range tests {
		if got := votersAllowed(tt.lists, tt.c); got != tt.want {
			t.Errorf("%s: %t, want %t", tt.name, got, tt.want)
		}
	}
}

// join puts a verifier in the place of another, by ROSTER seq, and waits until it votes.
func (h *harness) join(old string, by record.GenesisVerifier, seq uint64) (index uint64) {
	h.t.Helper()
	h.joined = by
	index = h.submit("v1", h.replace(old, by, seq))
	must.OK(h.t, chain.WriteInstance(h.path(by.ID), by.Instance))
	h.ids = append(h.ids, by.ID)
	h.start(by.ID)
	h.eventually(by.ID+" votes, "+old+" is out", func() bool {
		f := h.node(h.leader()).raftIfRunning().GetConfiguration()
		return f.Error() == nil && len(f.Configuration().Servers) == 4 && !hasServer(f.Configuration(), raft.ServerID(old), raft.Voter) &&
			hasServer(f.Configuration(), raft.ServerID(by.ID), raft.Voter)
	})
	return index
}

// TestNewVerifier replaces v4 by v5, a fresh node with a new id, through a ROSTER.
// It catches up by a snapshot, signs, and the old one is out.
func TestNewVerifier(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a snapshot")
	}
	t.Parallel()
	h := started(t, fsmtest.Options{}, eager)
	h.writeDays("v1", 0, 15)
	h.checkAcked()
	index := h.join("v4", ledgertest.Newcomer(5), 1)
	h.stop("v4", "v1") // v5's vote and signature are needed now
	h.write("v5", 100)
	h.checkAcked()
	h.eventually("a checkpoint with v5's signature", func() bool {
		return h.node("v5").Status().Cosigned > max(index, h.acked[100]) && h.node("v5").Status().Signed > h.acked[100]
	})
	for range 2 { // and a restart replays the configurations of all times
		h.stop("v5")
		h.start("v5")
	}
	h.write("v2", 101)
	h.checkAcked()
	if d := h.node("v5").Status().Diverged; d != "" {
		t.Errorf("v5 diverged: %s", d)
	}
	h.staleStep()
}

// TestNewVerifierAtAnAddressThatWasAnothers replaces a verifier on the same
// machine with a new disk. Raft allows an address only once, so the old
// verifier is removed before the new one is added.
func TestNewVerifierAtAnAddressThatWasAnothers(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, looseState)
	gone, _ := h.cluster.Verifier("v4")
	fresh := ledgertest.Newcomer(5)
	fresh.Address, fresh.Raft = gone.Address, gone.Raft
	h.start()
	h.write("v1", 1)
	h.stop("v4")
	h.join("v4", fresh, 1)
}

// A verifier that returns knows only cosigned rosters. It would refuse the newcomer as its leader, and nothing
// could be cosigned without it.
func TestANewVerifierHasNoVoteUntilItsRosterIsCosigned(t *testing.T) {
	h := withHistory(t, threeOfThree, nil)
	h.stop("v3")
	h.joined = ledgertest.Newcomer(5)
	h.submit("v1", h.replace("v2", h.joined, 1))
	must.OK(t, chain.WriteInstance(h.path("v5"), h.joined.Instance))
	h.ids = append(h.ids, "v5")
	h.start("v5")
	leaderHas := func(s raft.ServerSuffrage) bool {
		return hasServer(h.node(h.leader()).raftIfRunning().GetConfiguration().Configuration(), "v5", s)
	}
	h.eventually("v5 catches up", func() bool { return h.node(h.leader()).caughtUp(t.Context(), "v5") })
	leader := h.node(h.leader())
	_, _ = leader.reconcileVoters(t.Context(), leader.raftIfRunning()) // it may collide with the leader's own step
	must.Equal(t, leaderHas(raft.Voter), false)

	h.start("v3")
	h.eventually("v5 votes", func() bool { return leaderHas(raft.Voter) })
}

// staleStep checks that a change of voters that was planned for an earlier
// configuration fails, and that every node knows the current one, from Raft's
// entry or from a snapshot.
func (h *harness) staleStep() {
	h.t.Helper()
	known := map[uint64]bool{}
	for _, id := range h.running() {
		n := h.node(id)
		n.View(func(*fsm.State) { known[n.voting.at] = true })
	}
	if len(known) != 1 || known[0] || known[1] {
		h.t.Errorf("configurations of raft entries %v, want one that changed the first", known)
	}
	for at := range known {
		r := h.node(h.leader()).raftIfRunning()
		if err := r.AddNonvoter("v9", "host-v9", at-1, time.Second).Error(); err == nil || !strings.Contains(err.Error(), "configuration changed since") {
			h.t.Errorf("a step for configuration %d when %d is in force: %v", at-1, at, err)
		}
	}
}

func hasServer(c raft.Configuration, id raft.ServerID, s raft.ServerSuffrage) bool {
	return slices.ContainsFunc(c.Servers, func(o raft.Server) bool { return o.ID == id && o.Suffrage == s })
}

// replace is ROSTER seq, approved by all, that puts one verifier in another's place.
func (h *harness) replace(id string, by record.GenesisVerifier, seq uint64, edits ...func(*record.RosterBody)) []byte {
	h.t.Helper()
	first := h.keys.State.Rosters()[0]
	body := record.RosterBody{Seq: seq, Kind: record.RosterVerifiers, Reason: "hardware", F: &first.F, Q: &first.Q, Verifiers: slices.Clone(first.Verifiers)}
	body.Verifiers[slices.Index(h.ids, id)] = by
	for _, edit := range edits {
		edit(&body)
	}
	return h.roster("operator/op-1", body, len(first.Verifiers))
}
