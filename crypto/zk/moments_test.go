package zk

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
)

// momentsOf adds up successive intervals.
func momentsOf(intervals []uint64) (m Moments) {
	for i, rr := range intervals {
		m = m.plus(Moments{N: 1, S1: rr, S2: rr * rr})
		if i > 0 {
			d := max(rr, intervals[i-1]) - min(rr, intervals[i-1])
			m = m.plus(Moments{M: 1, D2: d * d})
		}
	}
	return m
}

// acceptedRuns applies the 20 % rule, and returns the runs of successive intervals that it accepts.
// Before each run it returns the time that the rejected ones took.
func acceptedRuns(intervals []uint64) (runs [][]uint64, gaps []uint64) {
	gap := uint64(0)
	for i, rr := range intervals {
		switch {
		case i > 0 && 5*(max(rr, intervals[i-1])-min(rr, intervals[i-1])) > intervals[i-1]:
			gap += rr
		case i == 0 || gap > 0:
			runs, gaps, gap = append(runs, []uint64{rr}), append(gaps, gap), 0
		default:
			runs[len(runs)-1] = append(runs[len(runs)-1], rr)
		}
	}
	return runs, gaps
}

// filteredEpoch returns the input that a gateway makes of an epoch's successive intervals, which
// may take 293 s.
func filteredEpoch(old State, epoch uint32, intervals []uint64) EpochInput {
	var beats []Beat
	all := momentsOf(intervals)
	added := all
	runs, gaps := acceptedRuns(intervals)
	for i, run := range runs {
		added = added.minus(momentsOf(run))
		for _, rr := range run {
			beats = append(beats, Beat{RR: uint16(rr)})
		}
		beats[len(beats)-len(run)].Gap = gaps[i]
	}
	e := fits(old, epoch, MaxRR+1, beats...)
	e.Rhythm, e.All, e.Added, e.Observed, e.Rejected = true, true, added, uint16(all.S1/1000), uint16(added.N)
	return e
}

// TestAnOldChainContinues commits in System1 and System2, and then in System3.
func TestAnOldChainContinues(t *testing.T) {
	level.SkipIfQuick(t)
	var s State
	for _, sh := range []shape{toyShape.in(1), toyShape.in(2)} {
		s = wantEpoch(t, sh, s, fits(s, max(someEpoch, s.Epoch+1), 0, Beat{RR: 800}, Beat{RR: 810}))
	}
	elements := s.elements()
	sponge := append(elements[:], fr.One())
	must.OK(t, poseidon.Permutation(sponge))
	must.Equal(t, s.Commit(), sponge[0].Bytes())

	for _, intervals := range [][]uint64{
		nil, slices.Repeat([]uint64{560, 1040}, 180), slices.Repeat([]uint64{MinRR, MaxRR}, 90), slices.Repeat([]uint64{800}, 50),
	} {
		end := wantEpoch(t, toyShape, s, filteredEpoch(s, s.Epoch+1, intervals))
		must.Equal(t, end.All.minus(s.All), momentsOf(intervals))
		s = end
	}

	// The older circuits cannot open the new commitments.
	back := EpochWitness{s, EpochInput{Epoch: s.Epoch + 1, Rhythm: true}}
	st := EpochStatement{ComOld: s.Commit(), ComNew: applied(t, s, back.Input).Commit(), EpochOld: s.Epoch, Epoch: s.Epoch + 1}
	must.Equal(t, accepts(t, toyShape.in(2), st, epochAttempt(toyShape.in(2), back)), false)
}

// TestTheTwelfthElementIsFedForward guards the final addition. Without it, anyone could invert the
// permutation and open any commitment.
func TestTheTwelfthElementIsFedForward(t *testing.T) {
	s := State{N: 1, All: Moments{N: 1, S1: 800, S2: 640_000}}
	elements, x, one := s.elements(), s.All.element(), fr.One()
	out := append(elements[:], *one.Add(&one, &x))
	must.OK(t, poseidon.Permutation(out))
	must.Equal(t, s.commitment(), *out[0].Add(&out[0], &x))
}

func TestRealIntervalsMeetEveryMargin(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 * level.Seeds(5) {
		var intervals []uint64
		width, onlyExtremes := 1+r.Uint64N(maxDiff+1), r.IntN(4) == 0
		for total, n := uint64(0), 1+r.IntN(MaxBeats); total < 290_000 && len(intervals) < n; {
			rr := MinRR + r.Uint64N(width)
			if onlyExtremes {
				rr = MinRR + maxDiff*r.Uint64N(2)
			}
			intervals, total = append(intervals, rr), total+rr
		}
		must.Equal(t, applied(t, State{}, filteredEpoch(State{}, someEpoch, intervals)).All, momentsOf(intervals))
	}
}

func TestApplyRefusesImpossibleAddedSums(t *testing.T) {
	for name, in := range map[string]EpochInput{
		"sums that are not counted": {Rejected: 1, Added: Moments{N: 1, S1: 800, S2: 640_000}},
		"no rejected beat":          {All: true, Added: Moments{N: 1, S1: 800, S2: 640_000}},
		"only a pause":              {All: true, Rhythm: true, Rejected: 1, Pauses: 1, Added: Moments{N: 1, S1: 800, S2: 640_000}},
		"time without intervals":    {All: true, Added: Moments{S1: 1}},
		"a negative count":          {All: true, Rejected: 1, Added: Moments{}.minus(Moments{N: 1})},
		"negative differences":      {All: true, Rejected: 1, Added: Moments{M: 1}.minus(Moments{D2: 1})},
	} {
		in.Epoch = 1
		if _, err := (State{}).Apply(in); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// TestAllIntervalsCannotCarry shows why a statement bounds patients × epochs. Three patients have
// 100 intervals of 3 s in every epoch of the longest window, so their squares exceed 48 bits. The
// circuit alone would let them carry into the number of pairs.
func TestAllIntervalsCannotCarry(t *testing.T) {
	const n = 100 * MaxWindow
	s := newSampler(toyShape, 5)
	st, w := s.someAnswer(t, 3, 1|selAll)
	var told Moments
	for i := range w.End {
		added := Moments{N: n, S1: n * MaxRR, S2: n * MaxRR * MaxRR}
		w.End[i].All, told = w.Start[i].All.plus(added), told.plus(added)
		st.End[i] = w.End[i].Commit()
	}
	_, err := Plaintext(st.Sel, w.Start, w.End)
	must.Is(t, err, ErrTooLarge)
	told.S2, told.M = told.S2%(1<<momentSlot), told.S2>>momentSlot
	for i, v := range told.list() {
		putLimbs(w.M[momentsAt+valueLimbs*i:][:valueLimbs], v)
	}
	reencrypt(t, s, &st, w)
	c0, c1 := st.remainders(w.U, w.M)
	a := newAnswerCircuit(toyShape, st.slots())
	a.assign(st, w, w.M, c0, c1)
	must.Equal(t, accepts(t, toyShape, st, a.complete(assigner{}, st.Sel)), true)

	must.Equal(t, maxAllPatientEpochs, 164_511)
	must.Equal(t, stat.MaxAllEpochs*MaxPatients <= maxAllPatientEpochs, true) // every window that the ledger allows
	st.To = st.From + maxAllPatientEpochs/3
	must.OK(t, st.check(toyShape))
	st.To++
	must.Is(t, st.check(toyShape), ErrStatement)
}
