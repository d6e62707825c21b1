package fsm_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/property"
)

// older is an applied ledger from testdata/older, with the state before each query.
type older struct {
	cluster *config.Cluster
	leaves  [][]byte
	state   *fsm.State
	queries []*fsm.Query
	before  [][]byte // beside queries
}

func readOlder(t *testing.T, name string) older {
	t.Helper()
	o := older{}
	o.cluster, o.leaves = olderLedger(t, name)
	o.state = fsm.New(o.cluster)
	o.state.AssumeCheckpointed("gateway/none") // TestOlderLedgers checks signatures
	for i, leaf := range o.leaves {
		snap, err := o.state.Snapshot()
		must.OK(t, err)
		fold(t, o.state, leaf)
		if q := o.state.AtLeaf(uint64(i)); q != nil {
			o.queries, o.before = append(o.queries, q), append(o.before, snap)
		}
	}
	return o
}

// disorder leaves some out, repeats some, and swaps some.
func disorder[T any](r *rapid.T, leaves []T) []T {
	leaves = slices.Clone(leaves)
	for range rapid.IntRange(1, 8).Draw(r, "changes") {
		i, j := rapid.IntRange(0, len(leaves)-1).Draw(r, "i"), rapid.IntRange(0, len(leaves)-1).Draw(r, "j")
		switch rapid.IntRange(0, 2).Draw(r, "change") {
		case 0:
			leaves = slices.Delete(leaves, i, i+1)
		case 1:
			leaves = slices.Insert(leaves, i, leaves[j])
		case 2:
			leaves[i], leaves[j] = leaves[j], leaves[i]
		}
	}
	return leaves
}

// both applies a leaf to one state, and to a second only if the first accepts it.
func both(r *rapid.T, s, other *fsm.State, index uint64, leaf []byte) (accepted bool) {
	size := s.Size()
	err := step(s, index, leaf)
	if _, ok := fsm.AsRefusal(err); err != nil && !ok {
		r.Fatal(err)
	}
	if s.Size() == size {
		return false
	}
	if err := step(other, index, leaf); err != nil {
		r.Fatalf("leaf %d, accepted by the first state: %v", index, err)
	}
	return true
}

// TestOlderLeavesInDisorder checks that shuffled legacy leaves cause no panic, and that a state
// that receives only the accepted ones and is restored in between ends up equal.
func TestOlderLeavesInDisorder(t *testing.T) {
	level.SkipIfQuick(t)
	all := []older{readOlder(t, "rules-1-proofs"), readOlder(t, "rules-4")}
	property.Check(t, func(r *rapid.T) {
		o := rapid.SampledFrom(all).Draw(r, "ledger")
		at := rapid.IntRange(0, len(o.queries)-1).Draw(r, "query")
		q := o.queries[at]
		history := slices.Clone(o.leaves[:q.Leaf])
		restore := func(snap []byte, err error) *fsm.State {
			s := (*fsm.State)(nil)
			if err == nil {
				s, err = fsm.Restore(o.cluster, snap, func(i uint64) ([]byte, error) { return history[i], nil })
			}
			if err != nil {
				r.Fatal(err)
			}
			s.AssumeCheckpointed("gateway/none")
			return s
		}
		live, other := restore(o.before[at], nil), restore(o.before[at], nil)
		leaves := disorder(r, o.leaves[q.Leaf:min(q.Leaf+60, uint64(len(o.leaves)))])
		middle := rapid.IntRange(0, len(leaves)).Draw(r, "middle")
		for i, leaf := range leaves {
			if i == middle {
				other = restore(other.Snapshot())
			}
			if both(r, live, other, live.Size(), leaf) {
				history = append(history, leaf)
			}
		}
		for _, q := range o.queries {
			if q, ok := live.Query(q.ID); ok && (q.CloseLeaf != 0) != (q.Phase == fsm.Closed) {
				r.Fatalf("a query that ended at leaf %d is in %s", q.CloseLeaf, q.Phase)
			}
		}
		key, _ := o.state.Key(q.KeyGeneration)
		replay, again := fsm.NewReplay(o.cluster), fsm.NewReplay(o.cluster)
		replay.AssumeCheckpointed("gateway/none")
		again.AssumeCheckpointed("gateway/none")
		for _, i := range disorder(r, leavesOf(q, key)) {
			both(r, replay, again, max(i, replay.Size()), o.leaves[i])
		}
		if live.Digest() != other.Digest() || replay.Digest() != again.Digest() {
			r.Fatal("a state that was restored, or has not seen what was refused, is another one")
		}
	})
}
