package gateway

import (
	"testing"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/store"
	"statnet/test/must"
)

// The epoch has an accepted interval of 800 ms, a rejected one of 500 ms after it, and a pause.
func TestEachProofSystemCountsItsSums(t *testing.T) {
	e := store.Epoch{Number: 7, Observed: 10, Rejected: 2, Intervals: []store.Interval{{RR: 800, Gap: 7 * 300_000}},
		Totals: stat.Totals{N: 1, S1: 800, S2: 640_000, Pauses: 1, All: stat.Moments{N: 2, S1: 1300, S2: 890_000, M: 1, D2: 90_000}}}
	for _, tt := range []struct {
		system   string
		rhythm   bool
		pauses   uint64
		all      zk.Moments
		encoding byte
	}{
		{record.ProofGroth16, false, 0, zk.Moments{}, 1},
		{record.ProofRhythm, true, 1, zk.Moments{}, 2},
		{record.ProofAllIntervals, true, 1, zk.Moments{N: 2, S1: 1300, S2: 890_000, M: 1, D2: 90_000}, 3},
	} {
		t.Run(tt.system, func(t *testing.T) {
			in := epochInput(e, tt.system, [20]byte{1})
			must.Equal(t, in.Rhythm, tt.rhythm)
			state, err := zk.State{}.Apply(in)
			must.OK(t, err)
			must.Equal(t, state.Pauses, tt.pauses)
			must.Equal(t, state.All, tt.all)
			must.Equal(t, state.Marshal()[0], tt.encoding)

			beatless, err := state.Apply(epochInput(store.Epoch{Number: 8}, tt.system, [20]byte{2}))
			must.OK(t, err)
			must.Equal(t, haveEqualSums(store.Commitment{State: state.Marshal()}, store.Commitment{State: beatless.Marshal()}), true)
		})
	}
}

func TestAnEpochWithoutTheSumsOfAllIntervalsIsNotProvenWithTheThirdSystem(t *testing.T) {
	e := store.Epoch{Number: 7, Observed: 10, Intervals: []store.Interval{{RR: 800, Gap: 7 * 300_000}}, Totals: stat.Totals{N: 1, S1: 800, S2: 640_000}}
	_, err := zk.State{}.Apply(epochInput(e, record.ProofAllIntervals, [20]byte{1}))
	must.Is(t, err, zk.ErrWitness)
}
