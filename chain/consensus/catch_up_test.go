package consensus

import (
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/internal/ledgertest"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestStatusOfANewVerifier(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := started(t, fsmtest.Options{}, nil)
	h.write("v1", 0)
	must.Equal(t, h.node("v1").Status().AwaitsVote, false)

	by := ledgertest.Newcomer(5)
	h.joined = by
	must.OK(t, chain.WriteInstance(h.path(by.ID), by.Instance))
	h.ids = append(h.ids, by.ID)
	h.start(by.ID)
	h.eventually("v5 awaits its vote", func() bool { return h.node("v5").Status().AwaitsVote })
	h.submit("v1", h.replace("v4", by, 1))
	h.eventually("v5 has its vote", func() bool { return !h.node("v5").Status().AwaitsVote })
	must.Equal(t, hasServer(h.node("v5").raftIfRunning().GetConfiguration().Configuration(), "v5", raft.Voter), true)
	h.eventually("v4 has departed", h.node("v4").hasDeparted)
	must.Equal(t, h.node("v5").hasDeparted(), false)
}

func TestStatusOfAVerifierThatLags(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := started(t, fsmtest.Options{}, nil)
	h.write("v1", 0)
	h.checkAcked()
	id := h.after(h.leader())
	n := h.node(id)
	h.eventually("the leader's index", func() bool { return n.catchUp.committed.Load() > 0 })
	must.Equal(t, n.Status().Behind, 0)

	for _, other := range h.running() {
		if other != id {
			h.stop(other)
		}
	}
	h.eventually("a lag", func() bool {
		n.catchUp.committed.Store(h.lastIndex(id) + maxEntriesBehind + 1)
		return n.Status().Behind > maxEntriesBehind
	})
	n.catchUp.committed.Store(maxEntriesBehind)
	must.Equal(t, n.Status().Behind, 0)
}
