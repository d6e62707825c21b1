package strip_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"statnet/ecg/event"
	"statnet/ecg/strip"
)

// traceOf plays a signal without beats from 60 s before the first epoch until a time in it or after
// it, and returns the trace of that epoch if the analysis finds the given events.
func traceOf(t *testing.T, hz, seconds int64, signal func() int32, events ...event.Event) strip.Trace {
	t.Helper()
	return traceOfEpoch(t, hz, seconds, signal, event.Epoch{Number: firstEpoch, Scope: event.WholeECG, Events: events})
}

func traceOfEpoch(t *testing.T, hz, seconds int64, signal func() int32, epoch event.Epoch) strip.Trace {
	t.Helper()
	tape, found := strip.NewTape(hz*1000), []event.Epoch{epoch}
	tape.Findings = func(until int64) (out []event.Epoch) {
		if until >= start+epochUs {
			out, found = found, nil
		}
		return out
	}
	for i := -60 * hz; i < seconds*hz; i++ {
		tape.Put(start+i*1_000_000/hz, signal())
	}
	traces := tape.Take(start + 2*epochUs)
	if len(traces) != 1 || traces[0].Found == nil {
		t.Fatalf("%d traces, want 1 with findings", len(traces))
	}
	return traces[0]
}

func TestTheStripShowsTheMostUrgentEvent(t *testing.T) {
	vf, lost := event.VentricularFibrillation, event.SignalLost
	for name, tt := range map[string]struct {
		seconds int64 // of signal
		events  []event.Event
		from    float64
	}{
		"an onset":                           {400, []event.Event{piece(event.Pause, 20, 25), piece(vf, 100, 200), piece(event.Asystole, 200, 300)}, 90},
		"an onset at the epoch's start":      {400, []event.Event{piece(vf, 2, 200)}, -8},
		"an onset at its end":                {400, []event.Event{piece(event.Pause, 298, 300)}, 285},
		"the middle of one that goes on":     {400, []event.Event{piece(vf, 0, 100)}, 35},
		"fibrillation that ends in asystole": {400, []event.Event{piece(vf, 0, 100), piece(event.Asystole, 102, 300)}, 92},
		"asystole long after fibrillation":   {400, []event.Event{piece(vf, 0, 100), piece(event.Asystole, 200, 300)}, 35},
		"the end of the signal":              {120, []event.Event{piece(lost, 120, 300)}, 90},
		"a signal that turns flat":           {400, []event.Event{piece(lost, 120, 300)}, 100},
		"a run, not a short piece of a rate": {400, []event.Event{piece(event.VentricularTachycardia, 50, 53), piece(event.Bradycardia, 290, 300)}, 40},
		"not a short artefact or dropout":    {400, []event.Event{piece(event.Artefact, 100, 110), piece(lost, 200, 210)}, 0},
		"an epoch that is mostly artefact":   {400, []event.Event{piece(event.Artefact, 100, 280)}, 90},
		"the onset of SVT":                   {400, []event.Event{piece(svt, 50, 53), piece(svt, 100, 110)}, 90},
		"AF, not its longer second piece":    {400, []event.Event{piece(af, 50, 60), piece(event.Artefact, 60, 100), piece(af, 100, 300)}, 40},
		"AF that the next epoch continues":   {400, []event.Event{piece(svt, 50, 53), piece(af, 280, 300)}, 270},
		"not AF that is too short":           {400, []event.Event{piece(svt, 50, 53), piece(af, 100, 129)}, 40},
		"an onset of AF, not an end":         {400, []event.Event{piece(af, 0, 200), piece(af, 230, 270)}, 220},
		"the end of AF":                      {400, []event.Event{piece(af, 0, 200)}, 180},
		"permanent AF where it is clearest":  {400, []event.Event{piece(af, 0, 140), piece(event.Artefact, 140, 160), piece(af, 160, 300)}, 0},
	} {
		_, from, to := shown(t, traceOf(t, 125, tt.seconds, func() int32 { return 0 }, tt.events...))
		if math.Abs(from-tt.from) > 0.2 || math.Abs(to-from-30) > 0.1 {
			t.Errorf("%s: strip from %.1f to %.1f s, want 30 s from %.0f", name, from, to, tt.from)
		}
	}
}

// TestADismissedEpisodeGetsTheStrip also checks that the notes and the strip's start tell when it has.
func TestADismissedEpisodeGetsTheStrip(t *testing.T) {
	artefact := func(from, to float64) []event.Event { return []event.Event{piece(event.Artefact, from, to)} }
	for name, tt := range map[string]struct {
		events, dismissed []event.Event
		from              float64
		shown             bool
	}{
		"alone":                      {artefact(99, 126), artefact(100, 125), 95, true},
		"the longer of two":          {append(artefact(19, 31), artefact(99, 126)...), append(artefact(20, 30), artefact(100, 125)...), 95, true},
		"most of the epoch":          {artefact(99, 281), artefact(100, 280), 95, true},
		"the rest of an earlier one": {artefact(0, 300), artefact(0, 300), -5, true},
		"before the signal ends":     {append(artefact(99, 126), piece(event.SignalLost, 200, 300)), artefact(100, 125), 95, true},
		"beside a pause":             {append(artefact(99, 126), piece(event.Pause, 200, 204)), artefact(100, 125), 190, false},
		"other short artefact":       {artefact(99, 126), nil, 0, false},
		"other long artefact":        {artefact(100, 280), nil, 90, false},
	} {
		found := event.Epoch{Number: firstEpoch, Scope: event.WholeECG, Events: tt.events}
		notes := strip.Summarise(found)
		found.Dismissed = tt.dismissed
		trace := traceOfEpoch(t, 125, 400, func() int32 { return 0 }, found)
		if _, from, _ := shown(t, trace); math.Abs(from-tt.from) > 0.2 {
			t.Errorf("%s: strip from %.1f s, want %.0f", name, from, tt.from)
		}
		if diff := cmp.Diff(notes, strip.Summarise(*trace.Found)); diff != "" {
			t.Errorf("%s: the notes have changed:\n%s", name, diff)
		}
		if _, got := strip.DismissedIn(notes.Events, strip.Start(trace.Strip)); got != tt.shown {
			t.Errorf("%s: the strip counts as that of a dismissed episode: %t", name, got)
		}
	}
}

// TestAStripThatPacksBadlyIsShortened around its onset, so that a trend has room for it.
func TestAStripThatPacksBadlyIsShortened(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	trace := traceOf(t, 249, 320, func() int32 { return random.Int32N(600_000) - 300_000 }, piece(event.VentricularFibrillation, 100, 200))
	if _, from, to := shown(t, trace); len(trace.Strip) > strip.MaxKept || from > 97 || to < 106 {
		t.Errorf("%d bytes from %.1f to %.1f s, want at most %d around 100 s", len(trace.Strip), from, to, strip.MaxKept)
	}
}

func TestResume(t *testing.T) {
	vt, lost := event.VentricularTachycardia, event.SignalLost
	run := func(since int64, id byte, beat int64, events ...event.Event) strip.Trace {
		return strip.Trace{Epoch: firstEpoch, Since: start + since*1e6, Strip: []byte{id},
			Notes: strip.Notes{Strip: [32]byte{id}, Pauses: []strip.Pause{{End: uint32(beat) * 1000}}},
			Found: &event.Epoch{Number: firstEpoch, Events: events, VentricularBeats: []int64{start + beat*1e6}}}
	}
	earlier := run(-900, 1, 50, piece(vt, 50, 55), piece(lost, 100, 300))
	for name, tt := range map[string]struct {
		later  strip.Trace
		events []event.Event
		strip  byte
		runs   int // that have a beat and a pause in the result
	}{
		"the time between is lost":   {run(130, 2, 200, piece(lost, 0, 130)), []event.Event{piece(vt, 50, 55), piece(lost, 100, 130)}, 1, 2},
		"no time between":            {run(100, 2, 200, piece(lost, 0, 100)), []event.Event{piece(vt, 50, 55)}, 1, 2},
		"a flat signal after it":     {run(130, 2, 200, piece(lost, 0, 300)), []event.Event{piece(vt, 50, 55), piece(lost, 100, 300)}, 1, 2},
		"a more urgent event later":  {run(100, 2, 200, piece(lost, 0, 100), piece(vt, 200, 300)), []event.Event{piece(vt, 50, 55), piece(vt, 200, 300)}, 2, 2},
		"an import that is repeated": {run(-900, 2, 50, piece(vt, 50, 56)), []event.Event{piece(vt, 50, 56)}, 2, 1},
	} {
		got := strip.Resume(earlier, tt.later)
		if diff := cmp.Diff(tt.events, got.Found.Events); diff != "" {
			t.Errorf("%s: events (-want +got):\n%s", name, diff)
		}
		if got.Notes.Strip != [32]byte{tt.strip} || (got.Strip == nil) != (tt.strip == 1) {
			t.Errorf("%s: got strip %d of %d bytes, want strip %d", name, got.Notes.Strip[0], len(got.Strip), tt.strip)
		}
		if len(got.Found.VentricularBeats) != tt.runs || len(got.Notes.Pauses) != tt.runs {
			t.Errorf("%s: beats %v and pauses %v, want %d each", name, got.Found.VentricularBeats, got.Notes.Pauses, tt.runs)
		}
		if diff := cmp.Diff(got, strip.Resume(got, tt.later)); diff != "" {
			t.Errorf("%s: resuming again changed the trace (-first +second):\n%s", name, diff)
		}
	}
}
