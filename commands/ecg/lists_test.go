package ecg

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/ecg/file"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestListOfIntervals checks the figures computed from a list of intervals, the note on how the
// file was interpreted, and that detect refuses the file.
func TestListOfIntervals(t *testing.T) {
	file := written(t, "rr.txt", "0.800\n0.850\n0.900\n0.850\n")
	out, notes, err := execute("hrv", file, "--output", "json")
	must.OK(t, err)
	var got hrvResult
	if err := json.Unmarshal([]byte(out), &got); err != nil || got.From != "list" || got.Sums.N != 4 || got.Sums.S1 != 3400 || got.Sums.M != 3 {
		t.Errorf("hrv = %s, %v", out, err)
	}
	if want := file + ": RR intervals in seconds, no times, 4 rows: their intervals are between 0.2 and 3 s   (if that is wrong: --unit, --content or --column)\n"; notes != want {
		t.Errorf("standard error = %q, want %q", notes, want)
	}
	if _, err := run("detect", file); err == nil || !strings.Contains(err.Error(), "holds a list of heartbeats, not an ECG") {
		t.Errorf("detect = %v", err)
	}
}

// TestTenDaysOfIntervals checks that the figures are computed without holding every interval in
// memory.
func TestTenDaysOfIntervals(t *testing.T) {
	if testing.Short() {
		t.Skip("reads ten days of intervals")
	}
	const n = 240 * 3600 * 10 / 8
	file := written(t, "rr.txt", strings.Repeat("780\n820\n800\n", n/3))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got := hrvOf(t, file).Sums
	runtime.ReadMemStats(&after)
	if mb := (after.TotalAlloc - before.TotalAlloc) >> 20; got.N != n || got.S1 != 800*n || mb > 16 {
		t.Errorf("%d intervals of %d ms, %d MB allocated; want %d of %d", got.N, got.S1, mb, n, 800*n)
	}
}

// TestNoBeatsHaveAReason checks that a reason is given for a signal without beats and for one that
// is not an ECG.
func TestNoBeatsHaveAReason(t *testing.T) {
	for name, tt := range map[string]struct {
		sample  func(i int) int
		seconds int
		want    string
	}{
		"short": {func(i int) int { return i % 250 }, 1, "it lasts 1 s"},
		"flat":  {func(int) int { return -7 }, 30, "the signal is flat"},
		"slow":  {func(i int) int { return i % 2500 }, 30, "perhaps the signal is not an ECG"},
	} {
		var text strings.Builder
		for i := range tt.seconds * 250 {
			fmt.Fprintln(&text, tt.sample(i)-1)
		}
		file := written(t, name+".csv", text.String())
		if _, notes, err := execute("detect", file, "--rate", "250", "--unit", "uV"); err != nil || !strings.Contains(notes, "warning: "+file+": no heartbeats found") || !strings.Contains(notes, tt.want) {
			t.Errorf("%s: %v, standard error = %q, want %q", name, err, notes, tt.want)
		}
	}
}

// TestLabels covers annotations of a record without signals, with their own time resolution, and in
// another file.
func TestLabels(t *testing.T) {
	dir := t.TempDir()
	base := filepath.Join(dir, "r")
	beats := []wfdb.Annotation{{Code: wfdb.CodeNote, Aux: "## time resolution: 1000"}, {Sample: 500, Code: wfdb.CodeNormal}, {Sample: 1300, Code: wfdb.CodeNormal}, {Sample: 2150, Code: wfdb.CodeNormal}}
	err := os.WriteFile(base+".hea", []byte("r 0 250 0\n"), 0o600)
	for name, ann := range map[string][]wfdb.Annotation{".atr": {{Sample: 3, Code: 28, Aux: "(N"}}, ".qrs": beats} {
		b, bad := wfdb.AppendAnnotations(nil, ann)
		err = errors.Join(err, bad, os.WriteFile(base+name, b, 0o600))
	}
	must.OK(t, err)
	if got := hrvOf(t, base, "--from", "atr", "--annotator", "qrs").Sums; got.N != 2 || got.S1 != 1650 {
		t.Errorf("labels of r.qrs: %+v, want intervals of 800 and 850 ms", got)
	}
	if _, err := run("hrv", base, "--from", "atr"); err == nil || !strings.Contains(err.Error(), "r.atr labels no heartbeats") || !strings.Contains(err.Error(), "heartbeats are in qrs") {
		t.Errorf("labels of r.atr: %v", err)
	}
	if _, err := run("hrv", base); err == nil || !strings.Contains(err.Error(), "no signals, only labels") {
		t.Errorf("signals of r: %v", err)
	}
}

// TestSignalForcesTheChoice checks that --signal selects any signal that is a voltage, including
// signal 0.
func TestSignalForcesTheChoice(t *testing.T) {
	for _, tt := range []struct{ first, flags, want string }{
		{"200/mV 16 0 0 0 0 RESP", "", "signal 1 (II)"},
		{"200/mV 16 0 0 0 0 RESP", "--signal 0", "signal 0 (RESP)"},
		{"200/mmHg 16 0 0 0 0 ABP", "--signal 0", "signal 1 (II)"},
		{"200/mV 16 0 0 0 0 V5", "--signal 1", "signal 1 (II)"},
	} {
		header := written(t, "x.hea", "x 2 250 2\nx.dat 16 "+tt.first+"\nx.dat 16 200/mV 16 0 0 0 0 II\n")
		testkit.Write(t, filepath.Join(filepath.Dir(header), "x.dat"), make([]byte, 8))
		if _, notes, err := execute(append([]string{"hrv", header}, strings.Fields(tt.flags)...)...); err != nil || !strings.Contains(notes, tt.want) {
			t.Errorf("%s with %q: %v, standard error = %q, want %q", tt.first, tt.flags, err, notes, tt.want)
		}
	}
}

// TestAdviceInventsNoRate checks that the advice suggests no sampling rate, because a user would
// follow it whatever the recorder's rate is.
func TestAdviceInventsNoRate(t *testing.T) {
	for _, text := range []string{"3.5\n-17.25\n4.5\n2.25\n", "81\n493\n937\n1378\n1786\n", "peak;x\n81;N\n493;N\n937;N\n1378;N\n"} {
		_, err := run("hrv", written(t, "x.txt", text))
		var e *cli.Error
		if !errors.As(err, &e) || !strings.Contains(e.Next, "--rate") || strings.ContainsAny(e.Next+e.Cause, "0123456789") {
			t.Errorf("%q: %+v, want advice to add the rate, without a number", text, err)
		}
	}
}

// TestDoubtIsSaid about heartbeats that do not fit the length of the recording.
func TestDoubtIsSaid(t *testing.T) {
	var kinds, sparse, slow strings.Builder
	for i, at := 0, 0; i < 90; i++ {
		rr := 800 + i*37%60
		at += rr
		fmt.Fprintf(&kinds, "%d;%d\n", at, rr)
		if i%5 == 0 {
			fmt.Fprintf(&kinds, "%d;299\n", at+100)
		}
		fmt.Fprintf(&sparse, "%d\t%d\n", at+i/30*600_000, rr)
	}
	for i := range 42_000 {
		fmt.Fprintf(&slow, "%d\n", 1000*min(max(i%1320-1310, 0), 1)-20+i%7)
	}
	for name, tt := range map[string]struct {
		text, want string
		flags      []string
	}{
		"several kinds":     {"time_ms;value\n" + kinds.String(), "do not follow the one before", []string{"--unit", "ms"}},
		"hours are missing": {"time_ms\trr_ms\n" + sparse.String(), "most heartbeats are missing", nil},
		"a wrong rate":      {slow.String(), "/min: the sampling rate may be wrong", []string{"--rate", "300", "--unit", "uV"}},
	} {
		if _, notes, err := execute(append([]string{"hrv", written(t, "x.txt", tt.text)}, tt.flags...)...); err != nil || !strings.Contains(notes, tt.want) {
			t.Errorf("%s: %v, standard error = %q, want %q", name, err, notes, tt.want)
		}
	}
}

func TestEveryBeatHasItsMark(t *testing.T) {
	for _, tt := range []struct {
		flags ecg.Flags
		want  mark
	}{
		{0, markUsed}, {ecg.SearchBack, markUsed}, {ecg.Jump, markUnused},
		{ecg.First, markFirst}, {ecg.First | ecg.Quality, markFirst},
	} {
		if got := markOf(tt.flags); got != tt.want {
			t.Errorf("mark of flags %v = %q, want %q", tt.flags, got, tt.want)
		}
	}
}

// TestPlotsOfNearlyNothing checks that input without beats, intervals or samples is still plotted.
func TestPlotsOfNearlyNothing(t *testing.T) {
	hole := slices.Repeat([]int32{wfdb.Missing}, 2000)
	for name, counts := range map[string][]int32{"nothing": {}, "one sample": {7}, "a flat line": make([]int32, 2000), "only missing samples": hole} {
		rec := recordOf(t, wfdb.OneSignal("x", 250_000, 800, "ECG"), counts)
		d, err := detect(&file.Recording{ECG: rec}, ecg.DefaultTuning(), nil, nil)
		must.OK(t, err)
		path := filepath.Join(t.TempDir(), "x.svg")
		if err := plotDetection(path, d); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if b, err := os.ReadFile(path); err != nil || !bytes.Contains(b, []byte("</svg>")) || bytes.Contains(b, []byte("NaN")) {
			t.Errorf("%s: plot has %d bytes, %v; want a whole one without NaN", name, len(b), err)
		}
	}
}

// A gap without times has no length, but the result must not claim that everything was read.
func TestAListWithImpossibleNumbers(t *testing.T) {
	fileCase{args: "rr_garbage.txt", intervals: 248, meanMS: 800.4, says: "1 gap,"}.check(t, "hrv")
	out := mustRun(t, "events", testFile("rr_garbage.txt"))
	if !strings.HasPrefix(out, "CAUTION: 4 numbers are impossible") || !strings.Contains(out, "Not read: 1 gap") {
		t.Errorf("want a caution and the gap:\n%s", out)
	}
}
