package intake

import (
	"cmp"
	"encoding/json"

	"statnet/ecg"
	"statnet/ecg/rhythm"
	"statnet/ecg/strip"
)

// analysis detects events in the ECG of one run of a source and keeps the strips that show them.
// Only the source's goroutine may use it.
//
//	samples, beats ─┬─▶ rhythm.Analyzer ──events──┐
//	                └─▶ strip.Tape ◀──────────────┘ ──▶ one trace per epoch
type analysis struct {
	analyzer *rhythm.Analyzer
	tape     *strip.Tape
	last     int64            // time of the newest sample
	end      int64            // set by finish: the end of the last epoch
	saved    *json.RawMessage // the analyzer's state after the last trace, for sourceState.Resume
}

// savedAnalysis is the part of an analysis that survives restarts.
type savedAnalysis struct {
	DominantBeat []byte `json:"dominant_beat"`
}

// newAnalysis resumes from a saved state. If saved is nil, or holds an earlier release's data
// under the same key, the analysis learns the patient's dominant beat again.
func newAnalysis(rateMilliHz int64, saved *json.RawMessage) *analysis {
	var s savedAnalysis
	if saved != nil && json.Unmarshal(*saved, &s) != nil {
		s = savedAnalysis{}
	}
	a := &analysis{analyzer: rhythm.NewAnalyzer(rateMilliHz, s.DominantBeat), tape: strip.NewTape(rateMilliHz)}
	a.tape.Findings = a.analyzer.Take
	a.save()
	return a
}

// putSamples takes one or more samples. That the analyzer is ahead of the tape changes no trace,
// because the tape asks only for epochs that the same sample has already completed in the analyzer.
func (a *analysis) putSamples(at []int64, microvolts []int32) {
	a.last = at[len(at)-1]
	a.analyzer.PutAll(at, microvolts)
	a.tape.PutAll(at, microvolts)
}

func (a *analysis) putBeat(b ecg.Beat) {
	a.analyzer.Beat(b)
	a.tape.Beat(b)
}

// markGap records that samples are missing before the next one.
func (a *analysis) markGap() {
	a.analyzer.Break()
	a.tape.Break()
}

// takeTraces returns the traces of the epochs that have ended by until.
func (a *analysis) takeTraces(until int64) []strip.Trace {
	traces := a.tape.Take(max(until, a.end))
	if len(traces) > 0 {
		a.save()
	}
	return traces
}

// finish makes takeTraces return all remaining traces; no sample may follow. The rest of the last
// epoch is lost signal until a later run adds to it: see [strip.Resume].
func (a *analysis) finish() {
	a.markGap()
	a.end = closingMark(a.last + 1)
}

func (a *analysis) save() {
	a.saved = nil
	if state := a.analyzer.State(); len(state) > 0 {
		b, _ := json.Marshal(savedAnalysis{state}) // bytes always encode
		a.saved = (*json.RawMessage)(&b)
	}
}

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
