//go:build e2e

package harness

import (
	"encoding/csv"
	"strconv"
	"strings"
	"testing"

	"statnet/test/must"
)

// Totals are the sums of some beats, computed here a second time, from the text
// that `statnet ecg detect` prints or from an RR list.
type Totals struct {
	Count, Sum, SumSquares             int64
	Pairs, SumSquaredDifferences, NN50 int64
	Rejected                           int64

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

// AddDetected adds the beats of one record.
func (s *Totals) AddDetected(t *testing.T, record string) {
	t.Helper()
	out, _ := Succeeds(t, "ecg", "detect", record, "--output", "csv")
	rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	must.OK(t, err)
	s.prev = 0
	for _, row := range rows[1:] {
		flags := "+" + row[3] + "+"
		switch {
		case strings.Contains(flags, "+first+"):
			s.prev = 0
		case strings.Contains(flags, "+range+"), strings.Contains(flags, "+jump+"), strings.Contains(flags, "+quality+"):
			s.Rejected++
			s.prev = 0
		default:
			rr, err := strconv.ParseInt(row[2], 10, 32)
			must.OK(t, err)
			s.Accept(rr)
		}
	}
}

// Mean returns the mean interval.
func (s Totals) Mean() float64 { return float64(s.Sum) / float64(s.Count) }

// Variance returns the sample variance of the intervals.
func (s Totals) Variance() float64 {
	return (float64(s.SumSquares) - s.Mean()*float64(s.Sum)) / float64(s.Count-1)
}
