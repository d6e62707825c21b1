package ecg

import (
	"math/bits"
	"testing"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/file"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/rhythm/evaluate"
)

// eventGates are the least that the analysis must reach on the development set. The tables of
// ecg/rhythm were fitted on these records; docs/accuracy.md has the cross-validated figures.
var eventGates = []struct {
	figure string
	of     func(evaluate.Figure) float64
	least  float64
	most   float64
}{
	{"ventricular_beats_se", evaluate.Figure.Value, 90, 100},
	{"ventricular_beats_ppv", evaluate.Figure.Value, 96, 100},
	{"ventricular_beats_in_noise_se", evaluate.Figure.Value, 75, 100},
	{"ventricular_beats_in_noise_ppv", evaluate.Figure.Value, 95, 100},
	{"sustained_named_ventricular", counted, 37, 39},
	{"ventricular_runs_se", counted, 9, 15},
	{"ventricular_runs_ppv", wrong, 0, 2},
	{"pauses_se", counted, 33, 34},
	{"pauses_ppv", wrong, 0, 6},
	{"asystole_se", counted, 6, 8},
	{"asystole_not_silent", counted, 8, 8},
	{"false_urgent_quiet", evaluate.Figure.Value, 0, 0.15},
	{"false_urgent_noise", evaluate.Figure.Value, 0, 0.5},
	{"false_grave_quiet", counted, 0, 0},
	{"false_grave_noise", counted, 0, 0},
	{"unread_mitdb", evaluate.Figure.Value, 0, 0.5},
}

func counted(f evaluate.Figure) float64 { return f.Count }
func wrong(f evaluate.Figure) float64   { return f.Of - f.Count }

// scoreEvents runs the detector of `ecg events` on a labelled record, at the record's own rate if
// hz is 0.
func scoreEvents(t *testing.T, path string, hz int) evaluate.Counts {
	t.Helper()
	r, labels, err := evaluate.OpenLabelled(path, hz)
	must.OK(t, err)
	a := newAnalysis()
	a.keepBeats = true
	_, err = detect(&file.Recording{ECG: r}, ecg.DefaultTuning(), func(detectedBeat) error { return nil }, a)
	must.OK(t, err)
	var f evaluate.Findings
	for _, e := range a.finish().Events {
		f.Events = append(f.Events, event.Event{Kind: e.Kind, From: e.From.UnixMicro(), To: e.To.UnixMicro(), Rate: e.HeartRate})
	}
	f.VentricularBeats = a.ventricular
	return labels.Count(f)
}

func TestEventGates(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of ECG")
	}
	if bits.UintSize == 32 {
		t.Skip("too slow on 32 bit; TestEventsOfKnownCases runs there")
	}
	paths := append(ecgtest.Records(t, "events/*db"), ecgtest.Records(t, "ecg/mitdb")...)
	// The monitors count only towards the gates on pauses, so the test goes on if this part is skipped.
	t.Run("with the monitors", func(t *testing.T) { paths = append(paths, ecgtest.Monitors(t)...) })
	for name, hz := range map[string]int{"own rate": 0, "130 Hz": 130} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var counts []evaluate.Counts
			for _, path := range paths {
				counts = append(counts, scoreEvents(t, path, hz))
			}
			figures := evaluate.EventFigures(counts)
			t.Logf("\n%v", figures)
			for _, g := range eventGates {
				if f := figures.Get(g.figure); !(f.Of > 0 && g.of(f) >= g.least && g.of(f) <= g.most) {
					t.Errorf("%v: got %.2f, want %g to %g", f, g.of(f), g.least, g.most)
				}
			}
		})
	}
}
