package zk

import (
	"slices"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// provenPlaintext returns the plaintext of the windows, once the circuit has accepted it.
func provenPlaintext(t *testing.T, sel uint64, start, end []State) []uint16 {
	t.Helper()
	s := newSampler(toyShape, 7)
	st, w := s.someAnswer(t, len(start), sel)
	w.Start, w.End = start, end
	restate(t, s, &st, &w)
	a, err := answerAttempt(toyShape, st, w)
	must.OK(t, err)
	wantSolved(t, toyShape, st, a)
	return w.M
}

// numbersIn reads numbers of so many limbs each from the start of m.
func numbersIn(m []uint16, limbs ...int) (numbers []uint64) {
	for _, count := range limbs {
		var v uint64
		for k, limb := range m[:count] {
			v += uint64(limb) << (12 * k)
		}
		numbers, m = append(numbers, v), m[count:]
	}
	return numbers
}

func figuresIn(m []uint16) []uint64 { return numbersIn(m[77:], 2, 3, 2, 3, 2, 3, 2, 3, 1, 1, 1, 1) }

func TestFiguresOfOnePatient(t *testing.T) {
	level.SkipIfQuick(t)
	after := func(times int, pattern ...uint64) State {
		return applied(t, State{}, filteredEpoch(State{}, 100, slices.Repeat(pattern, times)))
	}
	changed := func(s State, change func(*State)) State { change(&s); return s }
	regular := after(180, 780, 820) // 288 s
	for name, tt := range map[string]struct {
		end                                     State
		rate, rejected, sdnn, rmssd             uint64
		observed, paused, analysable, irregular uint64
	}{
		"regular":                {regular, 750, 0, 200, 400, 1, 0, 1, 0},
		"bigeminy":               {after(180, 560, 1040), 750, 9972, 0, 0, 1, 0, 0, 0},
		"eight seconds":          {after(10, 800), 750, 0, 0, 0, 1, 0, 0, 0},
		"less than a second":     {after(1, 800), 0, 0, 0, 0, 0, 0, 0, 0},
		"no data":                {State{}, 0, 0, 0, 0, 0, 0, 0, 0},
		"seconds without a beat": {State{OBS: 300}, 0, 0, 0, 0, 0, 0, 0, 0},
		"two pauses":             {changed(regular, func(s *State) { s.REJ, s.Pauses = 2, 2 }), 754, 55, 200, 400, 1, 1, 1, 0},
		"a declared 5,000/min":   {changed(regular, func(s *State) { s.REJ = 23_640 }), 3000, 9850, 200, 400, 1, 0, 1, 0},
		"1 irregular of 10":      {changed(regular, func(s *State) { s.Analysable, s.Irregular = 10, 1 }), 750, 0, 200, 400, 1, 0, 1, 1},
		"1 irregular of 11":      {changed(regular, func(s *State) { s.Analysable, s.Irregular = 11, 1 }), 750, 0, 200, 400, 1, 0, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			m := provenPlaintext(t, someFigures, []State{{}}, []State{tt.end})
			must.Equal(t, figuresIn(m), []uint64{tt.rate, tt.rate * tt.rate, tt.rejected, tt.rejected * tt.rejected,
				tt.sdnn, tt.sdnn * tt.sdnn, tt.rmssd, tt.rmssd * tt.rmssd, tt.observed, tt.paused, tt.analysable, tt.irregular})
		})
	}
}

// TestLargestFiguresFit gives 16 patients the longest window, with the widest intervals that an
// epoch can hold and every declared count at its limit.
func TestLargestFiguresFit(t *testing.T) {
	level.SkipIfQuick(t)
	in := fits(State{}, 100, 0, slices.Repeat([]Beat{{RR: MaxRR}, {RR: MinRR}}, 94)...)
	in.Rhythm, in.Observed, in.Rejected, in.Pauses = true, MaxObserved, MaxRejected, MaxPauses
	end := applied(t, State{}, in)
	sums := end.sums()
	for _, sum := range append(sums[:], end.appendix(rhythmVersion)...) {
		*sum *= MaxWindow
	}
	m := provenPlaintext(t, someFigures, make([]State, MaxPatients), slices.Repeat([]State{end}, MaxPatients))
	must.Equal(t, figuresIn(m), []uint64{16 * 3000, 16 * 3000 * 3000, 16 * 9158, 16 * 9158 * 9158,
		16 * 14_000, 16 * 14_000 * 14_000, 16 * 28_000, 16 * 28_000 * 28_000, 16, 16, 16, 0})
}

func TestFiguresCountEachPatientOnceAndAlone(t *testing.T) {
	st, _ := newSampler(toyShape, 7).someAnswer(t, 2, someFigures)
	must.OK(t, st.check(toyShape))
	must.Equal(t, st.circuit(), Answer16)
	for bit := 1; bit < 64; bit++ {
		beside := st
		if beside.Sel |= 1 << bit; beside.Sel != st.Sel {
			must.Is(t, beside.check(toyShape), ErrStatement)
		}
	}
	st.Pseudonyms[1] = st.Pseudonyms[0]
	must.Is(t, st.check(toyShape), ErrStatement)
}

// TestDeclaredSecondsDecideTheHeartRate shows a limit that docs/security.md states: the same 64 intervals
// of 800 ms give any rate, in tenths of a beat a minute, because they do not bound the observed seconds.
func TestDeclaredSecondsDecideTheHeartRate(t *testing.T) {
	level.SkipIfQuick(t)
	const epoch = 5984434
	for observed, want := range map[uint16]uint64{51: 752, 13: 2953, 300: 128} {
		in := EpochInput{Epoch: epoch, Observed: observed, Rhythm: true, All: true, Beats: slices.Repeat([]Beat{{RR: 800}}, 64)}
		in.Beats[0].Gap = epoch * epochMillis
		end, err := State{}.Apply(in)
		must.OK(t, err)
		st := EpochStatement{ComOld: GenesisCommitment(), ComNew: end.Commit(), Epoch: epoch}
		wantSolved(t, toyShape, st, epochAttempt(toyShape, EpochWitness{Input: in}))
		must.Equal(t, figuresIn(provenPlaintext(t, someFigures, []State{{}}, []State{end}))[0], want)
	}
}
