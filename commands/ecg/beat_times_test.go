package ecg

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
)

// beatTimes returns 1,600 heartbeats, which last over 1,000 s, each as row gives it.
func beatTimes(heading string, row func(i int, seconds float64) string) string {
	var b strings.Builder
	b.WriteString(heading)
	r := rand.New(rand.NewPCG(1, 2))
	for i, ms := 0, 0; i < 1600; i++ {
		ms += 800 + r.IntN(60)
		b.WriteString(row(i, float64(ms)/1000) + "\n")
	}
	return b.String()
}

func TestCoarseTimesOfBeatsAreDoubtful(t *testing.T) {
	level.SkipIfQuick(t)
	const unix = 1_709_632_800
	tenths := func(seconds float64) float64 { return math.Round(10*seconds) / 10 }
	clock := func(seconds float64, layout string) string {
		return time.UnixMilli(1000*unix + int64(math.Round(1000*seconds))).UTC().Format(layout)
	}
	for name, tt := range map[string]struct {
		row      func(seconds float64) string
		isCoarse bool
	}{
		"five digits":           {func(s float64) string { return fmt.Sprintf("%.5g", s) }, true},
		"five digits of ms":     {func(s float64) string { return fmt.Sprintf("%.5g", 1000*s) }, true},
		"Unix tenths":           {func(s float64) string { return fmt.Sprintf("%.1f", unix+s) }, true},
		"Unix nanoseconds":      {func(s float64) string { return fmt.Sprintf("%.0f00000000", 10*(unix+s)) }, true},
		"padded tenths":         {func(s float64) string { return fmt.Sprintf("%.3f", tenths(s)) }, true},
		"tenths of a clock":     {func(s float64) string { return clock(s, "15:04:05.0") }, true},
		"hundredths":            {func(s float64) string { return fmt.Sprintf("%.2f", s) }, false},
		"hundredths of a clock": {func(s float64) string { return clock(s, "15:04:05.00") }, false},
		"milliseconds":          {func(s float64) string { return fmt.Sprintf("%.0f", 1000*s) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			got := hrvOf(t, written(t, "list.csv", beatTimes("beat time\n", func(_ int, s float64) string { return tt.row(s) })), "--beats", "all")
			must.Equal(t, got.Sums.N, 1599)
			must.Equal(t, strings.Count(got.Doubt, "rounded to 0.1 s"), map[bool]int{true: 1}[tt.isCoarse])
		})
	}
}

func TestCoarseTimesBesideIntervalsAreNoDoubt(t *testing.T) {
	must.Equal(t, eventFigures(t, timedList("time,rr", "%.1f,%d", 1)).Doubt, "")
}

func TestLabelsOfAnnotationsCastADoubt(t *testing.T) {
	level.SkipIfQuick(t)
	for label, isBeat := range map[string]bool{"+": false, "~": false, "x": false, "!": false, "|": false, "V": true, "/": true} {
		text := beatTimes("      Time   Sample #  Type  Sub Chan  Num\n", func(i int, s float64) string {
			return fmt.Sprintf("%5d:%06.3f %8.0f %5s    0    0    0", int(s)/60, math.Mod(s, 60), 360*s, map[bool]string{false: "N", true: label}[i == 1500])
		})
		out, said, err := execute("events", written(t, "list.txt", text))
		must.OK(t, err)
		must.ContainsIf(t, out, "Reason: the labels of annotations are not read", !isBeat)
		must.ContainsIf(t, said, "microseconds", false)
	}
}

func TestAMarkBesideOtherLettersIsNoAnnotation(t *testing.T) {
	text := timedList("time,rr,group,marker", "%.3f,%d,A,", 1) + "421.000,830,A,x\n"
	must.ContainsIf(t, mustRun(t, "events", written(t, "list.csv", text)), "CAUTION", false)
}
