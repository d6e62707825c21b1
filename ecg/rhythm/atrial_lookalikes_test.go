package rhythm

import (
	"slices"
	"testing"

	"statnet/test/must"
)

func stretchOf(parts ...[]int32) (stretch []interval) {
	for _, ms := range slices.Concat(parts...) {
		stretch = append(stretch, interval{ms: ms})
	}
	return stretch
}

func TestStrapNoiseHasShortIntervalsAndLeaps(t *testing.T) {
	for name, tt := range map[string]struct {
		shorts, leaps int // per cent
		short, long   int32
		want          bool
	}{
		"at all limits":    {8, 14, 329, 721, true},
		"fewer short ones": {7, 14, 329, 721, false},
		"fewer leaps":      {8, 12, 329, 721, false},
		"330 ms":           {8, 14, 330, 721, false},
		"steps of 80 %":    {8, 14, 329, 720, false},
	} {
		t.Run(name, func(t *testing.T) {
			stretch := stretchOf(slices.Repeat([]int32{400}, 101-tt.shorts-tt.leaps), slices.Repeat([]int32{tt.long, 400}, tt.leaps/2), slices.Repeat([]int32{tt.short}, tt.shorts))
			must.Equal(t, isStrapNoise(stretch), tt.want)
		})
	}
}

func TestSinusArrhythmiaHasSmallStepsAtRest(t *testing.T) {
	for name, tt := range map[string]struct {
		a, b int32
		want bool
	}{
		"steps under 12 %": {941, 1059, true},
		"steps of 12 %":    {940, 1060, false},
		"80/min":           {720, 780, true},
		"faster":           {719, 779, false},
	} {
		t.Run(name, func(t *testing.T) {
			must.Equal(t, isSinusArrhythmia(stretchOf([]int32{tt.b}, slices.Repeat([]int32{tt.a, tt.b}, 50))), tt.want)
		})
	}
}
