package intake

import (
	"encoding/json"

	"statnet/ecg"
	"statnet/ecg/rhythm"
	"statnet/ecg/strip"
)

// analysis searches the ECG of one run of a source for events, and keeps the strips that show them.
// It belongs to the source's goroutine.
//
//	samples, beats ─┬─▶ rhythm.Analyzer ──events──┐
//	                └─▶ strip.Tape ◀──────────────┘ ──▶ a trace an epoch
type analysis struct {
	analyzer *rhythm.Analyzer
	tape     *strip.Tape
	last     int64            // time of the newest sample
	end      int64            // set by finish: the end of the last epoch
	saved    *json.RawMessage // the analyzer's state after the last trace, for sourceState.Resume
}

// savedAnalysis is what an analysis keeps across restarts.
type savedAnalysis struct {
	DominantBeat []byte `json:"dominant_beat"`
}

// newAnalysis continues from a saved state. With nil, or with what an earlier build has stored under
// the same key, it learns the patient's dominant beat again.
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

func (a *analysis) putSample(at int64, microvolts int32) {
	a.last = at
	a.analyzer.Put(at, microvolts)
	a.tape.Put(at, microvolts)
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

// takeTraces returns the traces of the epochs that ended until then.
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
