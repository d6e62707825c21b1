package verifier

import (
	"slices"
	"testing"
)

// TestAcceptedSamplesAreNotProposedAgain follows the time between a BATCH and the moment at which
// the pool forgets its SAMPLEs. With a quorum of one, no other verifier would refuse them.
func TestAcceptedSamplesAreNotProposedAgain(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	first, second := b.signed(t, gw1, last-1, 0, false), b.signed(t, gw1, last, last-1, false)
	for _, leaf := range [][]byte{first, second} {
		if _, err := b.offer(leaf); err != nil {
			t.Fatal(err)
		}
	}
	b.round(t)
	leaf, data := b.accept(t, list{leaves: [][]byte{first}})
	if l, _ := b.currentList(b.pool.list); !l.empty() {
		t.Errorf("before the BATCH is indexed: %d SAMPLEs proposed, want none", len(l.leaves))
	}
	if err := b.Index.Add(leaf, 0, data); err != nil {
		t.Fatal(err)
	}
	if l, previous := b.currentList(b.pool.list); previous != leaf || !slices.EqualFunc(l.leaves, [][]byte{second}, slices.Equal) {
		t.Errorf("after it is indexed: %d SAMPLEs proposed behind leaf %d, want only the second, behind leaf %d", len(l.leaves), previous, leaf)
	}
}
