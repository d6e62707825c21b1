package ecg

import (
	"fmt"
	"math"
	"slices"
	"time"

	"statnet/ecg"
	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
)

// plottedInterval is an interval, and whether the figures or the queries use it.
type plottedInterval struct {
	interval
	used bool
}

func (x plottedInterval) mark() mark {
	if x.used {
		return markUsed
	}
	return markUnused
}

// isOnAxis reports whether the axes have room for the interval. A longer one would flatten all others.
func (x plottedInterval) isOnAxis() bool { return x.rr <= ecg.MaxRR }

// addIntervals adds the tachogram with its legend, the Poincaré plot and the histogram. pauses
// holds the times at which the pauses end, in microseconds.
func (s *sheet) addIntervals(name string, list []plottedInterval, pauses []int64, legend []legendEntry) {
	s.addRow(tachogram(name, list, pauses))
	s.addLegend(legend)
	s.addPair(poincarePlot(list), histogram(list))
}

// intervalAxis returns an axis that holds the intervals with a margin, or all accepted lengths if
// none is on the axis.
func intervalAxis(label string, list []plottedInterval) axis {
	low, high := math.Inf(1), math.Inf(-1)
	for _, x := range list {
		if x.isOnAxis() {
			low, high = min(low, float64(x.rr)), max(high, float64(x.rr))
		}
	}
	if low > high {
		return axis{label: label, low: ecg.MinRR, high: ecg.MaxRR}
	}
	margin := max(20, (high-low)/20)
	return axis{label: label, low: max(low-margin, 0), high: high + margin}
}

// timeScales lists the units of a time axis with the steps that a clock suggests for them.
var timeScales = []struct {
	name  string
	unit  time.Duration
	steps []float64
}{
	{"s", time.Second, []float64{1, 2, 5, 10}},
	{"min", time.Minute, []float64{0.5, 1, 2, 5, 10, 15}},
	{"h", time.Hour, []float64{0.5, 1, 2, 3, 6}},
	{"days", 24 * time.Hour, []float64{0.5, 1}},
}

// timeAxis returns an axis from the recording's start to a time, and its unit. Both times are in
// microseconds.
func timeAxis(end int64) (a axis, unit float64) {
	const maxTicks = 13 // a day that runs a little over keeps its step of 2 h
	for _, scale := range timeScales {
		unit = float64(scale.unit.Microseconds())
		a = axis{label: "time since the start, " + scale.name, high: float64(end) / unit}
		if i := slices.IndexFunc(scale.steps, func(step float64) bool { return a.high < maxTicks*step }); i >= 0 {
			a.step = scale.steps[i]
			break
		}
	}
	return a, unit
}

// tachogram plots every interval over time. Pauses and very long intervals stand at its upper edge.
func tachogram(name string, list []plottedInterval, pauses []int64) panel {
	var end int64
	for _, x := range list {
		end = max(end, x.us)
	}
	for _, us := range pauses {
		end = max(end, us)
	}
	times, unit := timeAxis(end)
	p := panel{title: name + ": tachogram", x: times, y: intervalAxis("RR, ms", list), marks: map[mark][]chart.Point{}}
	long := map[mark][]chart.Point{}
	for _, x := range list {
		marks := long
		if x.isOnAxis() {
			marks = p.marks
		}
		marks[x.mark()] = append(marks[x.mark()], chart.Point{X: float64(x.us) / unit, Y: float64(x.rr)})
	}
	if len(long) > 0 {
		p.lanes = append(p.lanes, lane{fmt.Sprintf("> %d", ecg.MaxRR), long})
	}
	var ends []chart.Point
	for _, us := range pauses {
		ends = append(ends, chart.Point{X: float64(us) / unit})
	}
	if len(ends) > 0 {
		p.lanes = append(p.lanes, lane{"pauses", map[mark][]chart.Point{markPause: ends}})
	}
	return p
}

// poincarePlot plots each interval against the one before. A pair is used if both its intervals
// are, as in RMSSD.
func poincarePlot(list []plottedInterval) panel {
	p := panel{title: "Poincaré plot", x: intervalAxis("RR, ms", list), y: intervalAxis("next RR, ms", list),
		marks: map[mark][]chart.Point{}, diagonal: true}
	for i := 1; i < len(list); i++ {
		before, x := list[i-1], list[i]
		if x.joined && before.isOnAxis() && x.isOnAxis() {
			x.used = x.used && before.used
			p.marks[x.mark()] = append(p.marks[x.mark()], chart.Point{X: float64(before.rr), Y: float64(x.rr)})
		}
	}
	return p
}

// histogram counts the used intervals in bins of a round width.
func histogram(list []plottedInterval) panel {
	const maxBins, minWidth = 80, 10 // a narrower bin would show the sampling rate
	used := slices.DeleteFunc(slices.Clone(list), func(x plottedInterval) bool { return !x.used })
	p := panel{title: "Histogram of " + cli.Count(len(used), "interval"), x: intervalAxis("", used), y: axis{label: "intervals"}}
	width := max(roundUp((p.x.high-p.x.low)/maxBins), minWidth)
	p.x.label = fmt.Sprintf("RR, in bins of %g ms", width)
	p.x.low, p.x.high = width*math.Floor(p.x.low/width), width*math.Ceil(p.x.high/width)
	counts, long := make([]float64, int((p.x.high-p.x.low)/width)), 0
	for _, x := range used {
		if x.isOnAxis() {
			counts[int((float64(x.rr)-p.x.low)/width)]++
		} else {
			long++
		}
	}
	if long > 0 {
		p.title += fmt.Sprintf(", %d of them over %d ms", long, ecg.MaxRR)
	}
	for i, n := range counts {
		if from := p.x.low + float64(i)*width; n > 0 {
			p.bars = append(p.bars, chart.Bin{From: from, To: from + width, Count: n})
		}
	}
	most := slices.Max(counts)
	p.y.step = roundUp(max(most/10, 1))
	p.y.high = p.y.step * math.Ceil(most/p.y.step)
	return p
}
