package strip_test

import (
	"crypto/sha256"
	"path/filepath"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/rhythm/evaluate"
)

// start is when a test's first sample is taken: an epoch begins.
const start = int64(1_700_000_100_000_000)

// play records the first signal of a record, and returns each epoch's trace.
func play(t testing.TB, rec *wfdb.Record) (all []strip.Trace) {
	t.Helper()
	tape := strip.NewTape(rec.Rate(0))
	err := rec.Beats(0, start, ecg.DefaultTuning(), ecg.Sink{
		Samples: tape.PutAll,
		Beat:    func(_ ecg.Peak, b ecg.Beat) error { tape.Beat(b); return nil },
		Gap:     func(int64, int64) error { tape.Break(); return nil },
	})
	must.OK(t, err)
	return tape.Take(start + 1<<40)
}

// shared opens one of the recordings that all tests share.
func shared(t testing.TB, name string) *wfdb.Record {
	t.Helper()
	rec, err := wfdb.Open(filepath.Join(ecgtest.Dir(t), "mitdb", name))
	must.OK(t, err)
	return rec
}

// TestPausesOfRealHearts: in no pause does the ECG move as it does where an electrode moved. Which
// are true is known from the records' labels: no heartbeat lies in them.
func TestPausesOfRealHearts(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses whole records")
	}
	paused, lost := 0, 0
	for _, name := range ecgtest.Names {
		labels, err := wfdb.ReadAnnotations(filepath.Join(ecgtest.Dir(t), "mitdb", name+".atr"))
		must.OK(t, err)
		for _, trace := range play(t, shared(t, name)) {
			for _, p := range trace.Notes.Pauses {
				end := trace.Epoch*300_000 + int64(p.End) - start/1000
				missed := slices.ContainsFunc(labels, func(a wfdb.Annotation) bool {
					at := a.Sample * 1000 / 360
					return a.IsBeat() && at > end-int64(p.Ms)+150 && at < end-150
				})
				if missed {
					lost++
				} else {
					paused++
				}
				if p.Disturbed() != missed || !missed && p.Moves > 4 || missed && p.Moves < 20 {
					t.Errorf("record %s, %d ms: a pause of %d ms moves by %d; heartbeats in it: %v", name, end, p.Ms, p.Moves, missed)
				}
			}
		}
	}
	if paused != 31 || lost != 2 {
		t.Errorf("%d pauses, and %d that are none; want 31 and 2", paused, lost)
	}
}

// TestSizeOfStrips checks the storage that a day of real ECG takes at the sampling rate of patches.
func TestSizeOfStrips(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses whole records")
	}
	total, most, n := 0, 0, 0
	for _, name := range ecgtest.Names {
		rec, err := evaluate.Resample(shared(t, name), 0, 130)
		must.OK(t, err)
		for _, trace := range play(t, rec) {
			s, err := strip.Decode(trace.Strip)
			if err != nil || sha256.Sum256(trace.Strip) != trace.Notes.Strip {
				t.Fatalf("record %s: %v, or another digest", name, err)
			}
			if len(s.Microvolts) != 3900 && trace.Epoch != start/300_000_000+6 { // the last one has 5.6 s
				t.Errorf("record %s: a strip of %d samples, want 3900", name, len(s.Microvolts))
			}
			total, most, n = total+len(trace.Strip), max(most, len(trace.Strip)), n+1
		}
	}
	t.Logf("%d strips: %d bytes on average, %d at most; %.2f MB a day", n, total/n, most, 288*float64(total)/float64(n)/1e6)
	if total/n > 2200 {
		t.Errorf("a strip takes %d bytes, want 2200 at most", total/n)
	}
}
