package chart

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

func TestLogTicks(t *testing.T) {
	for _, tt := range []struct {
		low, high float64
		want      string
	}{
		{10, 1000, "10 20 50 100 200 500 1000"}, {0.5, 20, "0.5 1 2 5 10 20"}, {0.02, 0.1, "0.02 0.05 0.1"}, {1, 1e6, "1 10 100 1000 10000 100000 1000000"},
		{0, 10, ""}, {-1, 10, ""}, {10, 10, ""},
	} {
		var got []string
		for _, x := range ticks(Range{Low: tt.low, High: tt.high, Log: true}) {
			got = append(got, x.label)
		}
		if got := strings.Join(got, " "); got != tt.want {
			t.Errorf("ticks from %g to %g: %s, want %s", tt.low, tt.high, got, tt.want)
		}
	}
}

func TestAround(t *testing.T) {
	for _, tt := range []struct {
		values    []float64
		low, high float64
	}{
		{[]float64{10, 1000}, 10, 1000}, {[]float64{11, 999}, 10, 1000}, {[]float64{0, 3, 70}, 2, 100}, {[]float64{0.057}, 0.05, 0.1}, {[]float64{100}, 50, 200},
		{[]float64{9.99}, 5, 10}, {nil, 0, 0}, {[]float64{0, -1}, 0, 0}, {[]float64{math.Inf(1)}, 0, 0},
	} {
		if got := Around(tt.values...); math.Abs(got.Low-tt.low) > 1e-9 || math.Abs(got.High-tt.high) > 1e-9 {
			t.Errorf("Around(%v) = %g to %g, want %g to %g", tt.values, got.Low, got.High, tt.low, tt.high)
		}
	}
}

// TestCurvesSheet checks that the axes are logarithmic, that quoted figures have no line, and that
// the file is well-formed XML for any curve name.
func TestCurvesSheet(t *testing.T) {
	x, y := Range{Low: 1, High: 100, Log: true}, Range{Low: 1, High: 100, Log: true}
	svg := CurvesSheet([]string{"a < b"}, Curves{Plot{X: x, Y: y}, []Curve{
		{Name: "<total>", Points: []Point{{1, 1}, {10, 10}, {100, 100}}}, {Name: "others", Points: []Point{{10, 20}}, Quoted: true}}},
		Curves{Title: "nothing", Curves: []Curve{{Name: "a", Points: []Point{{1, 1}}}}})
	shapes(t, svg)
	line := svg[strings.LastIndex(svg, "points="):] // the curve, after its key
	var p [3]Point
	if _, err := fmt.Sscanf(line, `points="%f,%f %f,%f %f,%f"`, &p[0].X, &p[0].Y, &p[1].X, &p[1].Y, &p[2].X, &p[2].Y); err != nil {
		t.Fatalf("line %q: %v", line, err)
	}
	if a, b := p[1].X-p[0].X, p[2].X-p[1].X; math.Abs(a-b) > 0.2 || a <= 0 {
		t.Errorf("from 1 to 10 are %g, from 10 to 100 %g, want the same", a, b)
	}
	if strings.Count(svg, "<polyline") != 2 || strings.Contains(svg, "<total") || strings.Contains(svg, "NaN") || strings.Contains(svg, "Inf") {
		t.Errorf("drawn is %s", svg)
	}
}

func TestTicksAreRoundAndFew(t *testing.T) {
	for _, tt := range []struct {
		low, high   float64
		first, last string
		n           int
	}{
		{0, 10, "0", "10", 11}, {-0.61, 0.96, "-0.6", "0.8", 8}, {520, 1130, "600", "1100", 6},
		{0, 30.1, "0", "30", 7}, {0, 1440, "0", "1400", 8}, {0.0012, 0.0019, "0.0012", "0.0019", 8},
	} {
		got := ticks(Range{Low: tt.low, High: tt.high})
		if len(got) != tt.n || got[0].label != tt.first || got[len(got)-1].label != tt.last {
			t.Errorf("ticks from %g to %g: %d, %v, want %d from %s to %s", tt.low, tt.high, len(got), got, tt.n, tt.first, tt.last)
		}
	}
	for _, bad := range []Range{{Low: 1, High: 1}, {Low: 2, High: 1}, {Low: math.NaN(), High: 1}, {Low: math.Inf(1), High: math.Inf(-1)}, {High: math.Inf(1)}} {
		if got := ticks(bad); got != nil {
			t.Errorf("ticks of %v = %v, want none", bad, got)
		}
	}
}
