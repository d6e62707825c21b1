package chart

import (
	"regexp"
	"strconv"
	"testing"
	"time"
)

var svgText = regexp.MustCompile(`<text x="([\d.]+)" y="([\d.]+)" text-anchor="(\w+)" class="\w*">([^<]*)</text>`)

// TestNoLabelOfTheClockOverprintsAnother takes a letter to be six units wide.
func TestNoLabelOfTheClockOverprintsAnother(t *testing.T) {
	for _, shape := range []struct{ cells, each int }{{6, 1}, {24, 1}, {24, 3}, {73, 1}, {168, 1}, {672, 1}} {
		for first := range 24 {
			hours := make([]Hour, shape.cells)
			for i := range hours {
				hours[i] = Hour{From: time.Date(2026, 12, 25, first+i*shape.each, 0, 0, 0, time.UTC), Mean: 70, Known: true}
			}
			drawings := regexp.MustCompile(`<svg.*?</svg>`).FindAllString(string(Profile(hours)), -1)
			for i, width := range []float64{Wide, Narrow} {
				free, dates := map[string]float64{}, 0
				for _, m := range svgText.FindAllStringSubmatch(drawings[i], -1) {
					left, _ := strconv.ParseFloat(m[1], 64)
					length := 6 * float64(len(m[4]))
					left -= length * map[string]float64{middle: 0.5, end: 1}[m[3]]
					if left < free[m[2]] || left+length > width {
						t.Errorf("%d cells from %d:00 at width %.0f: %q has no room", shape.cells, first, width, m[4])
					}
					free[m[2]] = left + length
					if _, err := time.Parse("Mon", m[4][:min(3, len(m[4]))]); err == nil {
						dates++
					}
				}
				if want := max(1, min(shape.cells*shape.each/24-1, 4)); dates < want {
					t.Errorf("%d cells from %d:00 at width %.0f: %d dates, want at least %d", shape.cells, first, width, dates, want)
				}
			}
		}
	}
}
