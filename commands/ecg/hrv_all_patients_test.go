package ecg

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAllIntervalsOfModelPatients compares four generated lists with values from exact arithmetic.
func TestAllIntervalsOfModelPatients(t *testing.T) {
	level.SkipIfQuick(t)
	state := int64(1)
	draw := func(n int64) int {
		state = state * 48271 % 2147483647
		return int(state % n)
	}
	faults := map[int]int{200: 200, 400: 199, 600: 3000, 800: 3001, 1000: 1640, 1200: 6000, 1400: 45_000}
	for _, tt := range []struct {
		name            string
		n               int
		interval        func(i int) int
		sums            stat.Moments
		variance, rmssd string
	}{
		{"sinus", 2000, func(i int) int { return 620 + max(i-1000, 1000-i)/2 + draw(40) },
			stat.Moments{N: 2000, S1: 1778777, S2: 1623879527, M: 1999, D2: 555141}, "20938.33", "16.66"},
		{"af", 2600, func(int) int { return 380 + draw(280) + draw(280) },
			stat.Moments{N: 2600, S1: 1715964, S2: 1167636850, M: 2599, D2: 70404067}, "13514.57", "164.59"},
		{"bigeminy", 2100, func(i int) int { return 505 + i%2*660 + draw(30) },
			stat.Moments{N: 2100, S1: 1783655, S2: 1743931357, M: 2099, D2: 915140481}, "109083.85", "660.29"},
		{"faults", 2100, func(i int) int { return cmp.Or(faults[i], 800+draw(40)) },
			stat.Moments{N: 2096, S1: 1720014, S2: 1417560854, M: 2091, D2: 12184294}, "2905.73", "76.33"},
	} {
		var list strings.Builder
		for i := range tt.n {
			fmt.Fprintln(&list, tt.interval(i))
		}
		path := written(t, tt.name+".csv", "rr_ms\n"+list.String())
		got := hrvOf(t, path).All
		must.Equal(t, got, tt.sums.Figures())
		must.Equal(t, rounded(got.Variance, got.RMSSD), tt.variance+" "+tt.rmssd)
		must.Equal(t, hrvOf(t, path, "--limits", "700-900").All, got)
	}
}

func rounded(variance, rmssd stat.Decimal) string {
	return fmt.Sprintf("%.2f %.2f", *floatOf(variance), *floatOf(rmssd))
}

// TestAllIntervalsOfIrregularRhythms has the values of an independent program, for the detected beats.
func TestAllIntervalsOfIrregularRhythms(t *testing.T) {
	for record, want := range map[string]string{
		"113": "9828.52 102.91", "119": "65451.89 462.21", "203": "40432.08 267.38", "232": "250997.85 675.52",
	} {
		got := hrvOf(t, filepath.Join(ecgtest.Dir(t), "mitdb", record), "--from", "detect").All
		must.Equal(t, record+": "+rounded(got.Variance, got.RMSSD), record+": "+want)
	}
	got := hrvOf(t, ecgtest.File(t, "events", "polar", "h10.hea"), "--from", "detect").All
	must.Equal(t, rounded(got.Variance, got.RMSSD), "64861.97 439.36")
}
