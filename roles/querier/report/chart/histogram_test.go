package chart

import (
	"testing"

	"statnet/test/must"
)

func TestTheAxisGrowsToHoldTheBeats(t *testing.T) {
	usual := Bin{780, 800, 990}
	for name, tt := range map[string]struct {
		bins []Bin
		want float64
	}{
		"no beats":              {nil, 1400},
		"1 % of slow beats":     {[]Bin{usual, {1600, 1700, 10}}, 1400},
		"more of them":          {[]Bin{usual, {1600, 1700, 11}}, 2000},
		"a bin across the edge": {[]Bin{usual, {1200, 1600, 100}}, 2000},
		"a heart at 220/min":    {[]Bin{{250, 300, 100}}, 2000},
		"a heart at 25/min":     {[]Bin{{2250, 2500, 100}}, 3000},
	} {
		t.Run(name, func(t *testing.T) { must.Equal(t, axisOf(tt.bins).longest, tt.want) })
	}
}
