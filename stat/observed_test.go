package stat_test

import (
	"math"
	"slices"
	"testing"

	"statnet/stat"
	"statnet/test/must"
)

// segmentsOf returns n segments, each of which has the given intervals in ms.
func segmentsOf(n int, intervals ...int32) (s stat.Segments) {
	for range n {
		s.Put(0)
		for _, rr := range intervals {
			s.Put(rr)
		}
	}
	return s
}

// steady returns n intervals of a second.
func steady(n int) []int32 { return slices.Repeat([]int32{1000}, n) }

func TestRateOfSegments(t *testing.T) {
	for name, tt := range map[string]struct {
		segments stat.Segments
		want     float64
	}{
		"no interval":                   {segmentsOf(3), 0},
		"gaps in a steady rhythm":       {segmentsOf(10, steady(4)...), 60},
		"one segment of bigeminy":       {segmentsOf(1, 500, 1500), 60},
		"two segments of bigeminy":      {segmentsOf(2, 500, 1500), 53.3}, // 1 s + 0.25 s² × 2 / 4 s
		"the longest pause":             {segmentsOf(1, 10_000, stat.MaxPause), 3},
		"a longer one is a lost signal": {segmentsOf(1, 10_000, stat.MaxPause+1), 6},
	} {
		if got := math.Round(10*tt.segments.HeartRate()) / 10; got != tt.want {
			t.Errorf("%s: got %v/min, want %v", name, got, tt.want)
		}
	}
}

func TestObservedSecondsOfSegments(t *testing.T) {
	for name, tt := range map[string]struct {
		segments     stat.Segments
		signal, want uint64
	}{
		"one segment keeps its ends":          {segmentsOf(1, steady(200)...), 202, 202},
		"two segments lose theirs":            {segmentsOf(2, steady(100)...), 202, 200},
		"no interval":                         {segmentsOf(5), 200, 200},
		"two intervals beside each gap":       {segmentsOf(10, steady(20)...), 220, 200},
		"a standstill beside a gap stays":     {segmentsOf(10, steady(20)...), 221, 201},
		"151 s of intervals":                  {segmentsOf(151, 1000), 250, 151},
		"149 s of intervals are still judged": {segmentsOf(149, 1000), 250, 150},
		"a short epoch stays as it is":        {segmentsOf(10, steady(10)...), 110, 110},
		"long intervals are lost more often":  {segmentsOf(80, 500, 1500), 250, 180},
		"a list has no time for them":         {segmentsOf(80, 500, 1500), 160, 160},
		"a patch's fractions of a second":     {segmentsOf(20, 2500, 2500, 2500), 140, 150},
		"at most a second for each segment":   {segmentsOf(2, steady(100)...), 190, 192},
		"at most an epoch":                    {segmentsOf(2, steady(151)...), 299, 300},
	} {
		if got := tt.segments.Observed(stat.Totals{OBS: tt.signal}); got != tt.want {
			t.Errorf("%s: got %d s, want %d", name, got, tt.want)
		}
	}
}

func TestGapsAreNotCorrectedTwice(t *testing.T) {
	for name, tt := range map[string]struct {
		rejected int32 // an interval in every fourth segment, ms
		want     uint64
	}{
		"early beats":                          {600, 184},
		"a little less than twice an interval": {1800, 191},
		"twice an interval":                    {2000, 210}, // with the time of the 17 beats that the querier adds
		"pauses":                               {4000, 229},
	} {
		t.Run(name, func(t *testing.T) {
			var s stat.Segments
			sums := stat.Totals{N: 180, S1: 180_000, M: 156, REJ: 6, OBS: 230}
			for i := range 24 {
				s.Put(0)
				for _, rr := range steady(7 + i%2) {
					s.Put(rr)
				}
				if i%4 == 0 {
					s.Put(tt.rejected)
				}
			}
			sums.OBS = s.Observed(sums)
			got, _ := stat.TrendOf("", "", []stat.Epoch{{Totals: sums}}).HeartRate.Float()
			must.Equal(t, math.Abs(got-s.HeartRate()) < 0.2, true)
			must.Equal(t, sums.OBS, tt.want)
		})
	}
}

func TestEpochsToWhichAQuerierAddsNoBeats(t *testing.T) {
	for name, sums := range map[string]stat.Totals{
		"no interval is rejected": {N: 160, S1: 160_000, M: 80, OBS: 250},
		"none is accepted":        {REJ: 160, OBS: 250},
	} {
		if got := segmentsOf(80, 920, 1080).Observed(sums); got != 161 {
			t.Errorf("%s: got %d s, want 161", name, got)
		}
	}
}
