//go:build e2e

package harness

// Totals are the sums of some intervals, computed here a second time.
type Totals struct {
	Count, Sum, SumSquares             int64
	Pairs, SumSquaredDifferences, NN50 int64

	prev int64 // of the last beat, if accepted
}

// Accept adds an accepted interval, in milliseconds.
func (s *Totals) Accept(rr int64) {
	s.Count++
	s.Sum += rr
	s.SumSquares += rr * rr
	if s.prev > 0 {
		d := rr - s.prev
		s.Pairs++
		s.SumSquaredDifferences += d * d
		if d > 50 || d < -50 {
			s.NN50++
		}
	}
	s.prev = rr
}

// Mean returns the mean interval.
func (s Totals) Mean() float64 { return float64(s.Sum) / float64(s.Count) }

// Variance returns the sample variance of the intervals.
func (s Totals) Variance() float64 {
	return (float64(s.SumSquares) - s.Mean()*float64(s.Sum)) / float64(s.Count-1)
}
