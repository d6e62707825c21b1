package report

import (
	"io"
	"runtime"
	"slices"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// heapWatcher is a writer that samples the live heap, at its first write and then whenever the output has doubled.
type heapWatcher struct {
	written, next int
	peak          int64
}

func (w *heapWatcher) Write(p []byte) (int, error) {
	if w.written += len(p); w.written >= w.next {
		w.peak, w.next = max(w.peak, testkit.LiveHeap()), max(2*w.written, 1<<16)
	}
	runtime.KeepAlive(p)
	return len(p), nil
}

// TestEveryFormatWritesOnePatientAtATime allows less for each further patient than her day takes, unpacked or in any format.
func TestEveryFormatWritesOnePatientAtATime(t *testing.T) {
	level.SkipIfQuick(t)
	const few, many, limit = 3, 15, 20_000
	in := dayResult(t, shortRuns().Trend("p-1"))
	one := TrendsOf(in.Output.Result)
	for name, write := range map[string]func(io.Writer) error{
		"JSON":    func(w io.Writer) error { return Print(w, cli.JSON, in.Output) },
		"YAML":    func(w io.Writer) error { return Print(w, cli.YAML, in.Output) },
		"CSV":     func(w io.Writer) error { return Print(w, cli.CSV, in.Output) },
		"receipt": func(w io.Writer) error { return PrintWithoutECG(w, in.Output) },
		"HTML":    func(w io.Writer) error { return in.WriteHTML(w) },
		"FHIR":    func(w io.Writer) error { return in.WriteFHIR(w, "") },
	} {
		peak := func(patients int) int64 {
			in.setResult(TrendResult(slices.Repeat(one, patients)))
			var w heapWatcher
			must.OK(t, write(&w))
			return w.peak
		}
		small := peak(few)
		if each := (peak(many) - small) / (many - few); each > limit {
			t.Errorf("%s holds %d bytes more for each patient, want at most %d", name, each, limit)
		}
	}
}

// TestAStoredTrendStaysReadable reads bytes that were packed when the format was new. Never write them again.
func TestAStoredTrendStaysReadable(t *testing.T) {
	c, err := ParseTrend(testkit.Read(t, "testdata/course.cbor.gz"), wholeDay)
	must.OK(t, err)
	at := time.Date(2026, 12, 22, 8, 0, 0, 0, time.UTC)
	want := stat.PatientTrend{Patient: "p-1", Pauses: []stat.Pause{},
		FiveMinutes: []stat.FiveMinutes{{From: at, HeartRate: "71.25", Beats: 356}},
		Events:      []stat.Event{{Kind: event.Asystole, From: at, To: at.Add(12_345_678 * time.Microsecond), Source: stat.FromECG}},
		ECG:         []stat.ECG{{From: at, RateHz: 130.5, Microvolts: []int32{-300, 0, 1200}}}}
	must.Equal(t, c.Unpack(), want)
}

func TestWhatCannotBeUnpackedIsNotPacked(t *testing.T) {
	for year, ok := range map[int]bool{9999: true, 10_000: false} {
		_, err := PackTrend(stat.PatientTrend{ECG: []stat.ECG{{From: time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)}}}, wholeDay)
		must.Equal(t, err == nil, ok)
	}
}
