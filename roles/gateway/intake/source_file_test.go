package intake

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/file"
	"statnet/ecg/wfdb"
	"statnet/stat"
	"statnet/store"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

const patient = "p-0001"

// listStart is where test lists begin: some days before the test ledger's now.
var listStart = time.Date(2026, 11, 10, 0, 0, 0, 0, time.UTC)

func openStore(t testing.TB) *store.Store {
	t.Helper()
	st, err := store.Open(filepath.Join(t.TempDir(), "gateway.db"), store.Options{})
	must.OK(t, err)
	t.Cleanup(func() { _ = st.Close() })
	return st
}

// collect runs one source until it ends, into st.
func collect(t testing.TB, st *store.Store, src config.Source, keepsECG ...func(string) bool) *Collector {
	t.Helper()
	c, err := New(Config{Patches: []config.Patch{{ID: "patch-1", Patient: patient, Source: src}}, Store: st,
		Buffer: store.NewBuffer(st, time.Minute), Clock: testClock{}, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	for _, keeps := range keepsECG {
		c.cfg.KeepsECG = keeps
	}
	stop := testkit.Go(t, c.Run)
	<-c.CaughtUp()
	if err := stop(); err != nil && !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	return c
}

func stored(t testing.TB, st *store.Store) (beats []ecg.Beat) {
	t.Helper()
	err := st.Beats(patient, 0, 1<<62, func(b ecg.Beat) error { beats = append(beats, b); return nil })
	must.OK(t, err)
	return beats
}

// window returns the sums of all closed epochs.
func window(t testing.TB, st *store.Store) stat.Totals {
	t.Helper()
	closed, err := st.ClosedThrough(patient)
	must.OK(t, err)
	sums, err := st.Window(patient, max(closed-stat.MaxEpochs, 0), closed)
	must.OK(t, err)
	return sums
}

func wfdbSourceOf(t testing.TB, name string) config.Source {
	return config.Source{Kind: config.SourceWFDB, File: filepath.Join(ecgtest.Dir(t), "mitdb", name),
		Start: time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)}
}

func TestRecordGivesTheDetectorsBeats(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses a whole record")
	}
	for _, name := range []string{"100", "119", "208"} {
		t.Run(name, func(t *testing.T) {
			src := wfdbSourceOf(t, name)
			rec, err := wfdb.Open(src.File)
			must.OK(t, err)
			var want []ecg.Beat
			sink := ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error { want = append(want, b); return nil }}
			must.OK(t, rec.Beats(0, src.Start.UnixMicro(), ecg.DefaultTuning(), sink))
			st := openStore(t)
			collect(t, st, src)
			got := stored(t, st)
			if !slices.Equal(got, want) {
				t.Fatalf("stored %d beats, the detector finds %d, or others", len(got), len(want))
			}
			accepted, rejected := 0, 0
			for _, b := range want {
				switch {
				case b.Flags.Accepted():
					accepted++
				case b.Flags.Rejected():
					rejected++
				}
			}
			// Every beat lies in a closed epoch, the last ones too.
			if sums := window(t, st); sums.N != uint64(accepted) || sums.REJ != uint64(rejected) {
				t.Errorf("closed epochs hold N %d, REJ %d, want %d, %d", sums.N, sums.REJ, accepted, rejected)
			}
			if sums := window(t, st); sums.OBS < 1700 || sums.OBS > 1806 {
				t.Errorf("observed seconds = %d of a record of 1805 s", sums.OBS)
			}
		})
	}
}

// TestImportIsRecognised checks that an import is recognised by its content, not by its name.
func TestImportIsRecognised(t *testing.T) {
	list := rrSourceOf(rrFile(t, 100))
	state := batchesOf(t, replay(list), nil)[0].State
	for name, tt := range map[string]struct {
		src     config.Source
		batches int
	}{"the same list again": {list, 0}, "a copy": {rrSourceOf(rrFile(t, 100)), 0}, "another list": {rrSourceOf(rrFile(t, 101)), 1}} {
		if n := len(batchesOf(t, replay(tt.src), state)); n != tt.batches {
			t.Errorf("%s: %d batches, want %d", name, n, tt.batches)
		}
	}
}

// TestDigestOfARecord pins the digests of its samples and of its files. If one changed, updated
// gateways would import their files again.
func TestDigestOfARecord(t *testing.T) {
	dir := t.TempDir()
	var data []byte
	for i := range 2500 {
		data = binary.LittleEndian.AppendUint16(data, uint16(i%200*3-100))
	}
	testkit.Write(t, filepath.Join(dir, "r.dat"), data)
	testkit.Write(t, filepath.Join(dir, "r.hea"), "r 1 250 2500\nr.dat 16 200(3)/mV 12 0 -100\n")
	src := config.Source{Kind: config.SourceWFDB, File: filepath.Join(dir, "r"), Content: "ecg", Start: time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)}
	const want = `{"kind":"wfdb","digest":"a0a65145eb6ce094854e73628488a66d119a1a5014713424e628d8ae678f4074","done":true,"until":1795132810000000,` +
		`"bytes":"68a356c9f93e5c6d0dede6c0eb3090ae8b825d772a86b511e1ce025fa7ae2090"}`
	if got := batchesOf(t, replay(src), nil)[0].State; string(got) != want {
		t.Errorf("state = %s\nwant    %s", got, want)
	}
}

// rrFile writes a list of n intervals that vary, all accepted.
func rrFile(t testing.TB, n int) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("time_ms,rr_ms\n")
	at := int64(0)
	for i := range n {
		rr := int64(700 + 13*abs(i%58-29))
		at += rr
		fmt.Fprintf(&b, "%d,%d\n", at, rr)
	}
	return testkit.Write(t, filepath.Join(t.TempDir(), "beats.csv"), b.String())
}

func abs(x int) int { return max(x, -x) }

func replay(src config.Source) *fileSource {
	return &fileSource{cfg: src, log: slog.New(slog.DiscardHandler)}
}

// batchesOf are those that a source delivers until it ends, from a state on.
func batchesOf(t *testing.T, src source, state []byte) (all []store.PatientBatch) {
	t.Helper()
	must.OK(t, src.Run(t.Context(), state, func(b store.PatientBatch) error { all = append(all, b); return nil }))
	return all
}

func rrSourceOf(file string) config.Source {
	return config.Source{Kind: config.SourceRR, File: file, Start: listStart}
}

// sumsOf adds a list by the rules of package stat alone.
func sumsOf(t testing.TB, src config.Source) (want stat.Totals) {
	t.Helper()
	prev := int32(0)
	list, err := file.Open(src.File, file.Options{})
	must.OK(t, err)
	err = list.Beats(src.Start.UnixMicro(), func(b ecg.Beat) error {
		switch {
		case b.Flags.Accepted():
			want.Accept(b.RR, prev)
			prev = b.RR
			return nil
		case b.Flags.Rejected():
			want.Reject()
		}
		prev = 0
		return nil
	})
	must.OK(t, err)
	return want
}

func TestListIsStoredExactly(t *testing.T) {
	st, src := openStore(t), rrSourceOf(rrFile(t, 5000))
	collect(t, st, src)
	got, want := window(t, st), sumsOf(t, src)
	if got.OBS, got.Analysable, got.All = 0, 0, want.All; got != want {
		t.Errorf("sums = %+v, want %+v", got, want)
	}
	if want.N != 5000 {
		t.Errorf("N = %d of 5000 rows, want all", want.N)
	}
}

// TestCutOffImportGoesOn covers a process that dies after the first batch of a long list. Its
// successor must end with the same store as an uninterrupted import.
func TestCutOffImportGoesOn(t *testing.T) {
	if testing.Short() {
		t.Skip("imports a long list twice")
	}
	src := rrSourceOf(rrFile(t, bulkBeats+5000))
	whole, cut := openStore(t), openStore(t)
	collect(t, whole, src)

	killed := errors.New("killed")
	n := 0
	err := (replay(src)).Run(t.Context(), nil, func(b store.PatientBatch) error {
		if n++; n > 1 {
			return killed
		}
		_, err := cut.Append(store.Batch{patient: b})
		return err
	})
	if !errors.Is(err, killed) {
		t.Fatalf("Run = %v, want %v", err, killed)
	}
	if closed, _ := cut.ClosedThrough(patient); closed != 0 {
		t.Errorf("epochs closed through %d in the middle of an import, want none", closed)
	}
	collect(t, cut, src)
	if got, want := stored(t, cut), stored(t, whole); !slices.Equal(got, want) {
		t.Errorf("stored %d beats, want %d", len(got), len(want))
	}
	if got, want := window(t, cut), window(t, whole); got != want {
		t.Errorf("sums = %+v, want %+v", got, want)
	}
}

func TestAnImpossibleNumberDoesNotFailThePatch(t *testing.T) {
	file := testkit.Write(t, filepath.Join(t.TempDir(), "beats.csv"), "time_ms,rr_ms\n900,800\n1700,-987\n2500,810\n3300,790\n4100,800\n")
	db := openStore(t)
	collect(t, db, rrSourceOf(file))
	var intervals []int32
	for _, b := range stored(t, db) {
		intervals = append(intervals, b.RR)
	}
	must.Equal(t, intervals, []int32{0, 800, 0, 810, 790, 800}) // 0 begins a segment
}

// TestBadListFailsThePatchOnly checks that the error names the line but does not quote it, because
// it is a heartbeat and errors are logged.
func TestBadListFailsThePatchOnly(t *testing.T) {
	for _, line := range []string{"98765,812,7", "98765,a987", "0,98765"} {
		file := testkit.Write(t, filepath.Join(t.TempDir(), "beats.csv"), "time_ms,rr_ms\n500,800\n"+line+"\n1300,800\n2100,800\n2900,800\n")
		src := rrSourceOf(file)
		c := collect(t, openStore(t), src)
		if got := c.State(patient); got != Failed {
			t.Errorf("%s: patch is %v, want failed", line, got)
		}
		err := (replay(src)).Run(t.Context(), nil, func(store.PatientBatch) error { return nil })
		if err == nil {
			t.Errorf("%s: read without an error", line)
			continue
		}
		// The folder's name has random digits, which may be the line's, too.
		said := strings.ReplaceAll(err.Error(), file, "FILE")
		if !strings.Contains(said, "line 3") || strings.Contains(said, "987") {
			t.Errorf("%s: error %v, want the line and not its text", line, err)
		}
	}
}

// TestRateOfAnEarlierBuild checks that a text file that was stored at another sampling rate is not
// stored a second time.
func TestRateOfAnEarlierBuild(t *testing.T) {
	path := testkit.Write(t, filepath.Join(t.TempDir(), "ecg.csv"), "uV\n"+strings.Repeat("-10\n1000\n-5\n", 1234))
	at := func(rate int) source {
		return replay(config.Source{Kind: config.SourceWFDB, File: path, Start: listStart, RateHz: rate, Content: "ecg"})
	}
	before := batchesOf(t, at(502), nil)[0].State
	if again := batchesOf(t, at(512), before); again != nil {
		t.Errorf("read again: %s after %s", again[0].State, before)
	}
	testkit.Write(t, path, "uV\n"+strings.Repeat("-10\n1000\n-6\n", 1234))
	if batchesOf(t, at(512), before) == nil {
		t.Error("another signal is taken for the one before")
	}
}
