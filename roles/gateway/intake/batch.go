package intake

import (
	"statnet/ecg"
	"statnet/store"
)

const (
	microsPerSecond = 1_000_000
	microsPerEpoch  = 300 * microsPerSecond

	// tolerance is how far, in microseconds, a second's start may lie from the end
	// of the one before and still continue it: starts are rounded singly.
	tolerance = microsPerSecond / 2
)

// batcher collects what a source delivered since its last batch. It belongs to
// one source's goroutine.
type batcher struct {
	beats    []ecg.Beat
	segments []store.Segment
	gaps     []store.Gap
	ecg      *analysis // nil for a source without ECG
}

// sink feeds b and its analysis from a detector. cause names the gaps.
func (b *batcher) sink(cause string) ecg.Sink {
	return ecg.Sink{
		Sample: b.ecg.putSample,
		Beat:   func(_ ecg.Peak, beat ecg.Beat) error { b.beat(beat); return nil },
		Second: func(startUs int64) error { b.second(startUs); return nil },
		Gap:    func(from, to int64) error { b.ecg.markGap(); b.gap(from, to, cause); return nil },
	}
}

func (b *batcher) beat(beat ecg.Beat) {
	b.beats = append(b.beats, beat)
	if b.ecg != nil {
		b.ecg.putBeat(beat)
	}
}

// second notes that the signal was observed for the second that begins at
// startUs. Whole seconds are counted from a segment's start, so a segment grows
// by exactly one each time, whatever the rounding of startUs.
func (b *batcher) second(startUs int64) {
	if n := len(b.segments); n > 0 {
		last := &b.segments[n-1]
		if d := startUs - last.To; d > -tolerance && d < tolerance {
			last.To += microsPerSecond
			return
		}
	}
	b.segments = append(b.segments, store.Segment{From: startUs, To: startUs + microsPerSecond})
}

// observed notes signal between exact times. Unlike second it does not count: the
// rate of a Bluetooth patch is not quite its nominal one.
func (b *batcher) observed(from, to int64) {
	if from = max(from, 1); to <= from {
		return
	}
	if n := len(b.segments); n > 0 {
		if last := &b.segments[n-1]; from <= last.To+tolerance && from >= last.From {
			last.To = max(last.To, to)
			return
		}
	}
	b.segments = append(b.segments, store.Segment{From: from, To: to})
}

// interval notes a beat of an RR list. A list has no signal of its own: what it
// observed is the time that its intervals cover.
func (b *batcher) interval(beat ecg.Beat) {
	b.beat(beat)
	n := len(b.segments)
	if n == 0 || beat.Flags&ecg.First != 0 {
		b.segments = append(b.segments, store.Segment{From: max(beat.At-int64(beat.RR)*1000, 1), To: beat.At})
		return
	}
	b.segments[n-1].To = beat.At
}

func (b *batcher) gap(from, to int64, cause string) {
	if from < to {
		b.gaps = append(b.gaps, store.Gap{From: from, To: to, Cause: cause})
	}
}

// stop ends the analysis of a run that is stopped, so that the next batch has what it found.
func (b *batcher) stop() {
	if b.ecg != nil {
		b.ecg.finish()
	}
}

// take empties b into a batch. until is the source's watermark and state what
// it resumes from. A segment that may still grow stays, so that its later
// report begins where this one did.
func (b *batcher) take(until int64, state sourceState, growing bool) store.PatientBatch {
	out := store.PatientBatch{Beats: b.beats, Segments: b.segments, Gaps: b.gaps, Until: until}
	if b.ecg != nil {
		out.Traces = b.ecg.takeTraces(until)
		state.Resume = b.ecg.saved
	}
	out.State = state.bytes()
	*b = batcher{ecg: b.ecg}
	if n := len(out.Segments); growing && n > 0 {
		b.segments = []store.Segment{out.Segments[n-1]}
	}
	return out
}
