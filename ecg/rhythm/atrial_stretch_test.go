package rhythm

import "testing"

// Two intervals of 1 s and 1.2 s are disordered, and fill a quarter of 8.8 s, or 1,100 samples.
func TestIntervalsMustFillAQuarterOfAStretch(t *testing.T) {
	for name, c := range map[string]struct {
		length int  // samples
		noisy  bool // one second between the intervals
		want   bool
	}{
		"a quarter":                      {1100, false, true},
		"less":                           {1101, false, false},
		"a quarter of the readable time": {1100 + hz, true, true},
		"less of the readable time":      {1101 + hz, true, false},
	} {
		var a analysis
		a.noisy[3] = c.noisy
		stretch := []interval{
			{From: 0, To: 125, ms: 1000},
			{From: c.length - 150, To: c.length, ms: 1200},
		}
		if got := a.isConfirmedAF(stretch, []int32{0, 0}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
