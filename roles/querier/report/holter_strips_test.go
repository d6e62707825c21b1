package report_test

import (
	"math"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/synth"
	"statnet/ecg/wfdb"
	"statnet/roles/querier/report"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/trends"
)

// recorded returns a shared record's 30 s strips, keyed by their start in seconds.
func recordedStrips(t *testing.T, name string) func(from float64) stat.ECG {
	t.Helper()
	rec, err := wfdb.Open(filepath.Join(ecgtest.Dir(t), "mitdb", name))
	must.OK(t, err)
	counts, err := rec.Counts(0)
	must.OK(t, err)
	return func(from float64) stat.ECG {
		e := stat.ECG{From: time.Unix(1_800_000_000, 0).Add(time.Duration(from * 1e9)), RateHz: float64(rec.Rate(0)) / 1000}
		for _, c := range counts[int(from*e.RateHz):int((from+30)*e.RateHz)] {
			e.Microvolts = append(e.Microvolts, int32(1000*float64(c-rec.Signals[0].Baseline)/rec.Signals[0].Gain))
		}
		return e
	}
}

// TestHeartbeatsOnAStrip checks, in records of many rhythms, that a strip's beat marks either match
// the reference annotations or are omitted.
func TestHeartbeatsOnAStrip(t *testing.T) {
	strips, shown, wrong, all := 0, 0, 0, 0
	for _, name := range ecgtest.Names {
		labels, err := wfdb.ReadAnnotations(filepath.Join(ecgtest.Dir(t), "mitdb", name+".atr"))
		must.OK(t, err)
		strip := recordedStrips(t, name)
		for from := 60.0; from < 1700; from += 300 {
			strips++
			beats := report.BeatsOf(strip(from), nil)
			if beats == nil {
				continue
			}
			shown++
			var want []float64
			for _, a := range labels {
				if at := float64(a.Sample)/360 - from; a.IsBeat() && at > 0 && at < 30 {
					want = append(want, at)
				}
			}
			near := func(x, y float64) bool { return math.Abs(x-y) < .15 }
			for _, at := range want {
				if all++; at > .5 && at < 29.5 && !slices.ContainsFunc(beats, func(b chart.Beat) bool { return near(b.At, at) }) {
					wrong++
				}
			}
			for _, b := range beats {
				if b.At > .5 && b.At < 29.5 && !slices.ContainsFunc(want, func(at float64) bool { return near(b.At, at) }) {
					wrong++
				}
			}
		}
	}
	t.Logf("%d of %d strips have heartbeats: of %d, %d are missing or none", shown, strips, all, wrong)
	if shown < strips*3/4 || 100*wrong > all {
		t.Errorf("%d of %d strips have heartbeats, %d of %d are wrong", shown, strips, wrong, all)
	}
}

// TestUnsureHeartbeats checks that no beat is marked in a pause or in a poor signal.
func TestUnsureHeartbeats(t *testing.T) {
	e := trends.ECG(time.Unix(1_800_000_000, 0), synth.Sinus, 70, 5873)
	pause := stat.Event{Kind: event.Pause, From: e.From.Add(12 * time.Second), To: e.From.Add(17873 * time.Millisecond)}
	beats := report.BeatsOf(e, []stat.Event{pause})
	if i := slices.IndexFunc(beats, func(b chart.Beat) bool { return b.RR > 3000 }); i < 0 || math.Abs(float64(beats[i].RR-5873)) > 30 {
		t.Fatalf("the pause is not found: %v", beats)
	}
	pause.From = pause.From.Add(-3 * time.Second)
	if beats := report.BeatsOf(e, []stat.Event{pause}); beats != nil {
		t.Errorf("heartbeats in a pause: %v", beats)
	}
	pause.Kind = event.VentricularFibrillation
	beats = report.BeatsOf(e, []stat.Event{pause})
	if len(beats) == 0 || slices.ContainsFunc(beats, func(b chart.Beat) bool { return b.At > 9.1 && b.At < 18 }) {
		t.Errorf("with fibrillation from second 9 to 18, the beats are %v", beats)
	}
	for _, broken := range []stat.ECG{{}, {RateHz: 20, Microvolts: e.Microvolts}, {RateHz: math.NaN(), Microvolts: e.Microvolts}} {
		if beats := report.BeatsOf(broken, nil); beats != nil {
			t.Errorf("%g Hz: %v", broken.RateHz, beats)
		}
	}
}

func TestTheOnlyFiveMinutesWithARateAreNoExtreme(t *testing.T) {
	to := time.Unix(1_800_000_000, 0)
	c := trends.Case("healthy", "p-0001", to)
	c.ECG = []stat.ECG{trends.ECG(c.Slowest.From, synth.Sinus, 70, 0)}
	title := func() string { return report.HolterOf(c, to.Add(-24*time.Hour), to).Page("p").Panes[0].Title }
	must.HasPrefix(t, title(), "Slowest five minutes")
	c.Fastest = c.Slowest
	must.HasPrefix(t, title(), "ECG at")
}
