package evaluate

import (
	"math"
	"path/filepath"
	"testing"

	"statnet/ecg/event"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/must"
)

func reported(k event.Kind, from, to float64, rate int) event.Event {
	return event.Event{Kind: k, From: int64(from * 1e6), To: int64(to * 1e6), Rate: rate}
}

// TestLabelsScoreThemselvesPerfectly also pins how many labels the development set has.
func TestLabelsScoreThemselvesPerfectly(t *testing.T) {
	ecgtest.Monitors(t) // the part of the set that is not downloaded
	paths, err := DevelopmentSet(filepath.Dir(ecgtest.Dir(t)))
	must.OK(t, err)
	var all []Counts
	for _, path := range paths {
		l, err := ReadLabels(path, 0)
		must.OK(t, err)
		var f Findings
		for kind, spans := range map[event.Kind]Spans{event.VentricularTachycardia: append(l.Runs, l.Sustained...).Merge(0), event.Pause: l.Pauses, event.Asystole: l.Asystole} {
			for _, s := range spans {
				f.Events = append(f.Events, reported(kind, s.From, s.To, 0))
			}
		}
		for _, b := range l.Beats {
			if b.Class == Ventricular {
				f.VentricularBeats = append(f.VentricularBeats, int64(b.At*1e6))
			}
		}
		all = append(all, l.Count(f))
	}
	figures := EventFigures(all)
	for name, want := range map[string]float64{"ventricular_beats_se": 4637, "ventricular_beats_ppv": 4637, "ventricular_beats_in_noise_se": 904,
		"ventricular_runs_se": 15, "ventricular_runs_ppv": 15, "sustained_named_ventricular": 39, "pauses_se": 34, "pauses_ppv": 34, "asystole_se": 8} {
		if got := figures.Get(name); got.Count != want || got.Of != want {
			t.Errorf("%v, want %g of %g", got, want, want)
		}
	}
}

func TestWrongFindingsAreCounted(t *testing.T) {
	l := &Labels{Name: "100", Database: Arrhythmia, Seconds: 200, Beats: []LabelledBeat{{1, Other}, {2, Ventricular}, {3, Fusion}, {4, Other},
		{6.9, Ventricular}, {7.4, Ventricular}, {7.9, Ventricular}, {8.4, Ventricular}, {9, Other}, {13, Other}, {14, Other}}}
	l.deriveFromBeats()
	got := l.Count(Findings{
		VentricularBeats: []int64{1e6, 2e6, 2.1e6, 3e6, 7.04e6, 7.56e6}, // false, true, twice, neither, true, too late
		Events: []event.Event{
			reported(event.VentricularTachycardia, 7, 7.5, 120), reported(event.VentricularTachycardia, 7.9, 8.4, 120), // one run
			reported(event.VentricularTachycardia, 20, 22, 120), reported(event.VentricularFibrillation, 30, 40, 0),
			reported(event.Pause, 4, 6.9, 0), reported(event.Pause, 9, 13, 0), reported(event.Pause, 50, 54, 0),
			reported(event.Tachycardia, 60, 100, 150), reported(event.Tachycardia, 100, 140, 149), reported(event.Artefact, 190, 210, 0),
		}})
	want := Counts{Database: Arrhythmia, Seconds: 200, Unread: 10, Beats: Tally{5, 2, 2, 3}, Runs: Tally{1, 1, 1, 2}, Pauses: Tally{1, 1, 1, 1}, FalseUrgent: 4, FalseGrave: 1}
	if got != want {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestResampleKeepsTheBandAndRemovesAliases(t *testing.T) {
	sine := func(hz, at float64) float64 { return math.Sin(2 * math.Pi * hz * at) }
	counts := make([]int32, 3600)
	for i := range counts {
		counts[i] = int32(math.Round(500 + 1000*sine(10, float64(i)/360) + 1000*sine(120, float64(i)/360)))
	}
	r, err := wfdb.NewRecord(wfdb.OneSignal("x", 360_000, 1000, "ECG"), [][]int32{counts})
	if err == nil {
		r, err = Resample(r, 0, 130)
	}
	must.OK(t, err)
	got, _ := r.Counts(0)
	if len(got) != 1300 {
		t.Fatalf("%d samples, want 1300", len(got))
	}
	for i := 20; i < 1280; i++ {
		if want := 800 * sine(10, float64(i)/130); math.Abs(float64(got[i])-want) > 2 {
			t.Fatalf("sample %d = %d, want %.0f", i, got[i], want)
		}
	}
}
