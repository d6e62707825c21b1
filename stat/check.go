package stat

import (
	"fmt"
	"math/bits"
	"slices"
)

// check refuses sums that contradict each other: relations that hold for every
// set of beats, so that an honest cohort never fails. Without zero-knowledge
// proofs it is the querier's only defence against careless invention, and no
// defence at all against careful invention.
func (s *Sums) check() error {
	const maxDiff = MaxRR - MinRR
	rules := []struct {
		text  string
		needs []int
		holds bool
	}{
		{"patients without beats", []int{valueN}, s.N >= s.Patients && (s.N == 0) == (s.Patients == 0)},
		{"sum outside count·[200, 3000]", []int{valueN, valueS1}, between(s.S1, s.N, MinRR, MaxRR)},
		{"sum of squares outside sum·[200, 3000]", []int{valueS1, valueS2}, between(s.S2, s.S1, MinRR, MaxRR)},
		{"squares below sum²/count", []int{valueN, valueS1, valueS2}, atMost(s.S1, s.S1, s.N, s.S2)},
		{"within-patient squares above all squares", []int{valueS2, valueWRR}, s.WRR <= s.S2},
		{"heart rates outside count·[200, 3000]", []int{valueN, valueH1}, between(s.H1, s.N, MinRR, maxRate)},
		{"squared heart rates outside sum·[200, 3000]", []int{valueH1, valueH2}, between(s.H2, s.H1, MinRR, maxRate)},
		{"squared heart rates below sum²/count", []int{valueN, valueH1, valueH2}, atMost(s.H1, s.H1, s.N, s.H2)},
		{"within-patient squares above all squared heart rates", []int{valueH2, valueWH}, s.WH <= s.H2},
		{"more pairs than beats", []int{valueN, valueM}, s.M <= s.N},
		{"squared differences above pairs·2800²", []int{valueM, valueD2}, atMost(s.D2, 1, s.M, maxDiff*maxDiff)},
		{"more NN50 than pairs", []int{valueM, valueNN50}, s.NN50 <= s.M},
		{"NN50 without differences", []int{valueD2, valueNN50}, atMost(s.NN50, 51*51, s.D2, 1)},
		{"more irregular pairs than pairs", []int{valueM, valueNIRR}, s.NIRR <= s.M},
		{"more irregular epochs than analysable ones", []int{valueAnalysable}, s.Irregular <= s.Analysable},
		{"more analysable time than observed", []int{valueAnalysable, valueOBS}, s.Analysable*MinRhythmSeconds <= s.OBS},
		{"more pauses than rejected beats", []int{valuePauses, valueREJ}, s.Pauses <= s.REJ},
	}
	closed := func(value int) bool { return !s.Sel.has(value) }
	for _, r := range rules {
		if !r.holds && !slices.ContainsFunc(r.needs, closed) {
			return fmt.Errorf("%s: %w", r.text, ErrImpossible)
		}
	}
	if s.Sel.Figures() {
		return s.Figures.check(s.Patients)
	}
	if s.Sel.AllIntervals() {
		if err := s.checkAll(); err != nil {
			return err
		}
	}
	return s.checkBins()
}

// checkAll refuses sums of all intervals that the epoch circuit would not allow. They must include
// the accepted ones, so a gateway that has not counted them cannot go unnoticed.
func (s *Sums) checkAll() error {
	const maxDiff = MaxRR - MinRR
	all := s.All
	if all.N < s.N || all.S1 < s.S1 || all.S2 < s.S2 {
		return fmt.Errorf("all intervals lack accepted ones: %w", ErrImpossible)
	}
	n, sum, squares := all.N-s.N, all.S1-s.S1, all.S2-s.S2
	for _, r := range []struct {
		text  string
		holds bool
	}{
		{"more added intervals than rejected beats", n <= s.REJ},
		{"sum of added intervals outside count·[200, 3000]", between(sum, n, MinRR, MaxRR)},
		{"squares of added intervals outside sum·[200, 3000]", between(squares, sum, MinRR, MaxRR)},
		{"squares of all intervals below sum²/count", atMost(all.S1, all.S1, all.N, all.S2)},
		{"more pairs than all intervals", all.M <= all.N},
		{"squared differences of all intervals above pairs·2800²", atMost(all.D2, 1, all.M, maxDiff*maxDiff)},
	} {
		if !r.holds {
			return fmt.Errorf("%s: %w", r.text, ErrImpossible)
		}
	}
	return nil
}

func (s *Sums) checkBins() error {
	if !s.Sel.Histogram() || !s.Sel.has(valueN) {
		return nil
	}
	var n uint64 // 64 bins of at most 2^40 cannot wrap
	for _, b := range s.Bins {
		n += b
	}
	if n != s.N {
		return fmt.Errorf("histogram does not add up to the count: %w", ErrImpossible)
	}
	return nil
}

// atMost reports whether a·b <= c·d, without wrapping.
func atMost(a, b, c, d uint64) bool {
	abHi, abLo := bits.Mul64(a, b)
	cdHi, cdLo := bits.Mul64(c, d)
	return abHi < cdHi || abHi == cdHi && abLo <= cdLo
}

// between reports whether n·lo <= sum <= n·hi.
func between(sum, n, lo, hi uint64) bool { return atMost(n, lo, sum, 1) && atMost(sum, 1, n, hi) }
