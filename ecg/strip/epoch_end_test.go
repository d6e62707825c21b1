package strip_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/ecg/strip"
	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/must"
)

func TestAPauseAcrossTheEpochsEndCountsWhole(t *testing.T) {
	for name, tt := range map[string]struct {
		kind        event.Kind // of an event from 100 to 104 s
		until, from float64
	}{
		"longer":              {event.Pause, 308, 285},
		"longer once rounded": {event.Pause, 303.002, 285},
		"as long, but later":  {event.Pause, 303, 90},
		"longer, but milder":  {event.VentricularFibrillation, 308, 90},
	} {
		found := event.Epoch{Number: firstEpoch, Scope: event.WholeECG, StillUntil: start + int64(tt.until*1e6),
			Events: []event.Event{piece(tt.kind, 100, 104), piece(event.Pause, 299, 300)}}
		trace := traceOfEpoch(t, 125, 400, func() int32 { return 0 }, found)
		if _, from, _ := shown(t, trace); math.Abs(from-tt.from) > 0.2 {
			t.Errorf("%s: strip from %.1f s, want %.0f", name, from, tt.from)
		}

		later := trace
		later.Since = start + 200e6
		if got, want := strip.Resume(trace, later).Strip != nil, tt.from > 200; got != want {
			t.Errorf("%s: the strip after a restart at 200 s is kept: %t, want %t", name, got, want)
		}
	}
}

// The longest pause of this recording begins half a second before 13:00.
func TestTheLongestPauseOfARecordingHasAStrip(t *testing.T) {
	level.SkipIfQuick(t)
	const hz, seconds = 130, 25 * 60
	begin := time.Date(2027, 1, 2, 12, 40, 0, 0, time.UTC)
	heart, err := synth.New(synth.Config{RateMilliHz: hz * 1000, Rhythm: synth.Pause, Patient: &synth.Patient{Start: begin}})
	must.OK(t, err)
	line, err := ecg.NewLine(ecg.Config{RateMilliHz: hz * 1000, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, begin.UnixMicro())
	must.OK(t, err)
	tape, analyser := strip.NewTape(hz*1000), rhythm.NewAnalyzer(hz*1000, nil)
	tape.Findings = analyser.Take
	sink := ecg.Sink{
		Samples: func(at []int64, microvolts []int32) { analyser.PutAll(at, microvolts); tape.PutAll(at, microvolts) },
		Beat:    func(_ ecg.Peak, b ecg.Beat) error { analyser.Beat(b); tape.Beat(b); return nil },
	}
	for range hz * seconds {
		must.OK(t, line.Put(heart.Next(), sink))
	}
	var pieces []event.Event
	stripFrom := map[int64]int64{}
	for _, trace := range tape.Take(begin.Add(seconds * time.Second).UnixMicro()) {
		pieces = append(pieces, strip.Summarise(*trace.Found).Events...)
		stripFrom[trace.Epoch] = strip.Start(trace.Strip)
	}
	longest := slices.MinFunc(event.Join(pieces), event.ByUrgency)
	epoch := longest.From / epochUs
	must.Equal(t, longest.To/epochUs, epoch+1)
	must.Equal(t, stripFrom[epoch] < longest.From, true)
	must.Equal(t, stripFrom[epoch]+strip.Length.Microseconds() > longest.To, true)
}
