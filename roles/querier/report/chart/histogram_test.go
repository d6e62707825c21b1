package chart

import (
	"testing"

	"statnet/test/must"
)

func TestTheAxisGrowsToHoldTheBeats(t *testing.T) {
	usual := Bin{From: 780, To: 800, Count: 990}
	for name, tt := range map[string]struct {
		bins []Bin
		want float64
	}{
		"no beats":              {nil, 1400},
		"1 % of slow beats":     {[]Bin{usual, {From: 1600, To: 1700, Count: 10}}, 1400},
		"more of them":          {[]Bin{usual, {From: 1600, To: 1700, Count: 11}}, 2000},
		"a bin across the edge": {[]Bin{usual, {From: 1200, To: 1600, Count: 100}}, 2000},
		"a heart at 220/min":    {[]Bin{{From: 250, To: 300, Count: 100}}, 2000},
		"a heart at 25/min":     {[]Bin{{From: 2250, To: 2500, Count: 100}}, 3000},
	} {
		t.Run(name, func(t *testing.T) { must.Equal(t, axisOf(tt.bins).longest, tt.want) })
	}
}
