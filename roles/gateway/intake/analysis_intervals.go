package intake

import (
	"cmp"

	"statnet/ecg"
	"statnet/ecg/rhythm"
	"statnet/ecg/strip"
)

// intervalAnalysis detects AF in one run of a source without ECG. Its methods are those of
// [analysis], and its traces have findings only.
type intervalAnalysis struct {
	analyzer    *rhythm.IntervalAnalyzer
	first, last int64 // times of beats
	end         int64 // set by finish: the end of the last epoch
}

func newIntervalAnalysis() *intervalAnalysis {
	return &intervalAnalysis{analyzer: rhythm.NewIntervalAnalyzer()}
}

func (a *intervalAnalysis) putBeat(b ecg.Beat) {
	a.first, a.last = cmp.Or(a.first, b.At), b.At
	a.analyzer.Beat(b)
}

func (a *intervalAnalysis) takeTraces(until int64) (traces []strip.Trace) {
	for _, found := range a.analyzer.Take(max(until, a.end)) {
		traces = append(traces, strip.Trace{Epoch: found.Number, Found: &found, Since: a.first})
	}
	return traces
}

func (a *intervalAnalysis) finish() { a.end = closingMark(a.last + 1) }
