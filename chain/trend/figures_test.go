package trend

import (
	"math/rand/v2"
	"testing"

	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/test/must"
)

// randomState returns the sums of a patient who may lack beats, observed seconds or an analysable epoch.
func randomState(r *rand.Rand) zk.State {
	sometimes := func(n uint64) uint64 { return min(r.Uint64N(4), 1) * r.Uint64N(n) }
	var t stat.Totals
	var previous int32
	spread := 1 + r.Int32N(stat.MaxRR-stat.MinRR)
	for range sometimes(3000) {
		rr := stat.MinRR + r.Int32N(spread)
		t.Accept(rr, previous)
		previous = rr
	}
	s := zk.State{Bins: t.Bins, N: t.N, M: t.M, S1: t.S1, S2: t.S2, D2: t.D2, OBS: sometimes(3000), REJ: sometimes(3000), Pauses: sometimes(3)}
	if t.M >= stat.MinRhythmPairs {
		s.Analysable = sometimes(25)
		s.Irregular = min(sometimes(4), s.Analysable)
	}
	return s
}

// The gateway encrypts the plaintext of package stat, and proves that of package zk.
func TestThePatientsFiguresAreThoseOfTheCircuit(t *testing.T) {
	sel := stat.Spec{Statistic: stat.Patients, Signal: stat.RR}.Selection()
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var states []zk.State
		var totals []stat.Totals
		for range 1 + r.IntN(stat.MaxPatients) {
			s := randomState(r)
			states, totals = append(states, s), append(totals, Totals(s))
		}
		want, err := stat.Encode(totals, sel)
		must.OK(t, err)
		got, err := zk.Plaintext(uint64(sel), make([]zk.State, len(states)), states)
		must.OK(t, err)
		must.Equal(t, got, want[:])
	}
}
