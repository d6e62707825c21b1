package consensus

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// oneCommitment is an index in which every patient has committed to one epoch.
type oneCommitment struct{}

func (oneCommitment) Newest(record.Pseudonym, uint64, uint64) fsm.Link {
	return fsm.Link{Epoch: fsmtest.StartMS / 1000 / record.WindowGrain, Leaf: 1}
}

// TestARestoredStateKeepsItsCommitments gives a verifier its index as roles/verifier does, and then a Raft snapshot.
// Without the index it takes every chain for empty, and so every honest SAMPLE and proven ANSWER for invalid.
func TestARestoredStateKeepsItsCommitments(t *testing.T) {
	level.SkipIfQuick(t)
	h := behind(t)
	chain := fsm.ChainID{Patient: record.PseudonymOf(h.cluster.Name, "p-0001"), Span: record.Span{To: record.Always}}
	head := func(n *Node) (l fsm.Link) {
		n.View(func(s *fsm.State) { l = s.Head(chain) })
		return l
	}
	n := h.open("v4")
	n.View(func(s *fsm.State) { s.SetCommitments(oneCommitment{}) })
	before := head(n)

	done := make(chan error, 1)
	t.Cleanup(func() { <-done })
	go func() { done <- n.Run(t.Context()) }()
	h.eventually("the restore", func() bool { return n.Size() > h.acked[24] })
	if after := head(n); after != before {
		t.Errorf("the newest commitment of p-0001 was of epoch %d, and is of epoch %d after the restore", before.Epoch, after.Epoch)
	}
}
