// Package rhythm finds the events of a Holter report in one ECG lead, epoch by epoch, with bounded
// memory and in integers, so that every platform finds the same. It is no alarm system and makes no
// diagnosis. DESIGN.md has the method and its limits, and docs/accuracy.md its accuracy.
//
//	samples, beats ▸ measure.Stream ▸ measure.Window ▸ Classifier ▸ event.Epoch
package rhythm

import (
	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm/measure"
)

// Analyzer analyses one patient's ECG. One goroutine may use it. Times are Unix microseconds.
//
// It analyses an epoch as soon as it has seen 15 s beyond its end, so the results do not depend on
// when Take is called, unless Take asks for an epoch earlier than that.
type Analyzer struct {
	stream     *measure.Stream
	classifier Classifier
	done       finished
}

// NewAnalyzer returns an analyser for samples of about the given rate. state is what State returned
// before a restart, or nil; unusable state is ignored.
func NewAnalyzer(rateMilliHz int64, state []byte) *Analyzer {
	a := &Analyzer{}
	a.stream = measure.NewStream(rateMilliHz, func(w *measure.Window) {
		a.done = append(a.done, a.classifier.Classify(w))
		w.Release()
	})
	if dominant, err := measure.DecodeTemplate(state); err == nil {
		a.stream.Dominant = dominant
	}
	return a
}

// NewReadabilityAnalyzer returns an analyser that reports only the events that show whether a lead
// is readable: artefact, lost signal, pauses, asystole and ventricular rhythms. They are those that
// [NewAnalyzer] finds.
func NewReadabilityAnalyzer(rateMilliHz int64) *Analyzer {
	a := NewAnalyzer(rateMilliHz, nil)
	a.classifier.readabilityOnly = true
	return a
}

// Put takes the next sample. It drops one that is not later than the last.
func (a *Analyzer) Put(at int64, microvolts int32) { a.stream.Put(at, microvolts) }

// PutAll takes the next samples, as Put would one by one.
func (a *Analyzer) PutAll(at []int64, microvolts []int32) { a.stream.PutAll(at, microvolts) }

// Break says that samples are missing before the next one.
func (a *Analyzer) Break() { a.stream.Break() }

// Beat takes the next beat that the detector found in the samples so far.
func (a *Analyzer) Beat(b ecg.Beat) { a.stream.Beat(b) }

// Take returns, once, every epoch that had a sample and ended at or before until. The caller promises
// that no earlier beat follows. Time of such an epoch without samples is signal_lost.
func (a *Analyzer) Take(until int64) []event.Epoch {
	a.stream.Flush(until)
	return a.done.take(until)
}

// finished holds the analysed epochs that have not been taken yet.
type finished []event.Epoch

func (f *finished) take(until int64) []event.Epoch {
	all, n := *f, 0
	for n < len(all) && (all[n].Number+1)*epochUs <= until {
		n++
	}
	if n == 0 {
		return nil
	}
	*f = append(finished(nil), all[n:]...)
	return all[:n:n]
}

// State returns the patient's dominant beat, about 180 bytes to keep across restarts; nil if none is
// known yet. It is ECG, and changes only when an epoch is analysed.
func (a *Analyzer) State() []byte { return a.stream.Dominant.Encode() }
