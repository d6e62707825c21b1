package ecg

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/ecg/score"
	"statnet/ecg/screen"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// execute runs `ecg ARGS` and returns standard output and standard error.
func execute(args ...string) (string, string, error) {
	return wardtest.Type(context.Background(), Command(), args...)
}

// run returns the output of `ecg ARGS`.
func run(args ...string) (string, error) {
	out, _, err := execute(args...)
	return out, err
}

// written is a new file with a text.
func written(t *testing.T, name, text string) string {
	t.Helper()
	return testkit.Write(t, filepath.Join(t.TempDir(), name), text)
}

func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	out, err := run(args...)
	if err != nil {
		t.Fatalf("ecg %s: %v", strings.Join(args, " "), err)
	}
	return out
}

// The sums that a few lines compute from the printed CSV are those that the
// gateway adds up from the same record.
func TestPrintedBeatsGiveTheGatewaysSums(t *testing.T) {
	path := filepath.Join(ecgtest.Dir(t), "mitdb", "119")
	rows, err := csv.NewReader(strings.NewReader(mustRun(t, "detect", path, "--output", "csv"))).ReadAll()
	must.OK(t, err)
	if got := strings.Join(rows[0], ","); got != "sample,time_s,rr_ms,flags" {
		t.Fatalf("header = %q", got)
	}
	var got, want stat.Totals
	prev, named := int32(0), map[string]ecg.Flags{}
	for f := range ecg.Flags(1 << 7) {
		named[f.String()] = f
	}
	for _, r := range rows[1:] {
		flags, known := named[r[3]]
		rr, _ := strconv.Atoi(r[2])
		if prev = add(&got, flags, int32(rr), prev); !known {
			t.Errorf("flags %q", r[3])
		}
	}
	rec, err := wfdb.Open(path)
	must.OK(t, err)
	prev = 0
	err = rec.Beats(0, 1_800_000_000_000_000, ecg.DefaultTuning(), ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error {
		prev = add(&want, b.Flags, b.RR, prev)
		return nil
	}})
	if err != nil || got != want || got.N == 0 {
		t.Errorf("sums from the CSV = %+v, from the gateway's call = %+v, %v", got, want, err)
	}
}

func add(t *stat.Totals, f ecg.Flags, rr, prev int32) int32 {
	switch {
	case f.Accepted():
		t.Accept(rr, prev)
		return rr
	case f.Rejected():
		t.Reject()
	}
	return 0
}

func TestDetectFormats(t *testing.T) {
	dir := t.TempDir()
	base := filepath.Join(dir, "s")
	mustRun(t, "synth", "--out", base, "--seconds", "90", "--rhythm", "drop", "--seed", "3")
	table := mustRun(t, "detect", base, "--output", "table")
	if !strings.Contains(table, "accepted") {
		t.Errorf("table = %q", table)
	}
	var value []recordValue
	must.OK(t, json.Unmarshal([]byte(mustRun(t, "detect", base, "--output", "json")), &value))
	c := value[0].Counts
	if c.Detected != c.Accepted+c.Rejected+c.First || c.First != 2 || value[0].Beats[0].RR != nil {
		t.Errorf("counts = %+v, want two first beats without an interval", c)
	}
	rr := mustRun(t, "detect", base, "--output", "rr")
	if strings.Count(rr, "\n") != c.Detected-1 || strings.Count(rr, "# gap\n") != 1 {
		t.Errorf("RR list has %d lines for %d beats, %d gaps", strings.Count(rr, "\n"), c.Detected, strings.Count(rr, "# gap"))
	}
	ann, err := wfdb.ParseAnnotations([]byte(mustRun(t, "detect", base, "--output", "atr")))
	if err != nil || len(ann) != c.Detected {
		t.Errorf("%d annotations, %v, want %d", len(ann), err, c.Detected)
	}
	truth, err := wfdb.ReadAnnotations(base + ".atr")
	must.OK(t, err)
	for _, a := range ann {
		if !slices.ContainsFunc(truth, func(b wfdb.Annotation) bool { return a.Sample-b.Sample <= 2 && b.Sample-a.Sample <= 2 }) {
			t.Errorf("beat at %d is not in the truth", a.Sample)
		}
	}
}

func TestSamplesRoundHalfUp(t *testing.T) {
	for _, tt := range []struct {
		x        int64
		decimals int
		want     string
	}{{0, 0, "0"}, {511, 0, "0"}, {512, 0, "1"}, {1023, 2, "1.00"}, {1024 + 5, 2, "1.00"}, {1024 + 6, 2, "1.01"}, {1024*1000 + 256, 3, "1000.250"}} {
		if got := string(appendFixed(nil, tt.x, 1024, tt.decimals)); got != tt.want {
			t.Errorf("%d/1024 with %d decimals = %s, want %s", tt.x, tt.decimals, got, tt.want)
		}
	}
}

func TestDetectThenScore(t *testing.T) {
	ref := filepath.Join(ecgtest.Dir(t), "mitdb")
	det := t.TempDir()
	mustRun(t, "detect", filepath.Join(ref, "100"), filepath.Join(ref, "104.hea"), "--samples-only", "--decimals", "2", "--out-dir", det)
	out := mustRun(t, "score", ref, det, "--records", "100,104")
	if !strings.HasPrefix(out, "# "+det+" vs "+ref+"  window 150 ms  per-record view: ec57\n") || !strings.Contains(out, "G:full") {
		t.Errorf("score prints\n%s", out)
	}
	_, err := run("score", ref, det)
	if cli.CodeOf(err) != cli.Partial {
		t.Errorf("score with missing records = %v, exit %d, want %d", err, cli.CodeOf(err), cli.Partial)
	}
	jsonFile := filepath.Join(det, "out.json")
	mustRun(t, "score", ref, det, "--allow-missing", "--json", jsonFile)
	var report score.Report
	err = json.Unmarshal(testkit.Read(t, jsonFile), &report)
	if err != nil || len(report.Records) != 2 || report.Gross["full"].TP == 0 {
		t.Errorf("JSON report = %+v, %v", report, err)
	}
}

// reference is a row of hrv_reference.json.
type reference map[string]json.Number

func TestHRVEqualsReference(t *testing.T) {
	dir := ecgtest.Dir(t)
	var rows map[string]map[string]json.RawMessage
	must.OK(t, json.Unmarshal(testkit.Read(t, ecgtest.File(t, "ecg", "hrv_reference.json")), &rows))
	for _, name := range ecgtest.Names {
		var nn, all reference
		must.OK(t, errors.Join(json.Unmarshal(rows[name]["nn"], &nn), json.Unmarshal(rows[name]["all"], &all)))
		nn["mean_hr_bpm"] = all["mean_hr_bpm"] // whatever else is of a selection
		for beats, want := range map[string]reference{"nn": nn, "all": all} {
			compare(t, name+" "+beats, want, hrvOf(t, filepath.Join(dir, "mitdb", name), "--from", "atr", "--beats", beats))
		}
	}
}

func hrvOf(t *testing.T, args ...string) hrvResult {
	t.Helper()
	var r hrvResult
	must.OK(t, json.Unmarshal([]byte(mustRun(t, append([]string{"hrv", "--output", "json"}, args...)...)), &r))
	return r
}

// compare checks every figure to the last printed digit.
func compare(t *testing.T, name string, want reference, got hrvResult) {
	t.Helper()
	s, d := got.Sums, got.Derived
	for key, v := range map[string]uint64{"n": s.N, "sum": s.S1, "sumsq": s.S2, "m": s.M, "sumdsq": s.D2, "nn50": s.NN50} {
		if string(want[key]) != strconv.FormatUint(v, 10) {
			t.Errorf("%s: %s = %d, want %s", name, key, v, want[key])
		}
	}
	for key, v := range map[string]*float64{"mean_rr_ms": d.MeanRR, "mean_hr_bpm": d.MeanHR, "var_ms2": d.Variance, "sdnn_ms": d.SDNN,
		"rmssd_ms": d.RMSSD, "pnn50": d.PNN50, "cv": d.CV, "nrmssd": d.NRMSSD} {
		w, err := want[key].Float64()
		if err != nil || v == nil || math.Round(*v*1e6) != math.Round(w*1e6) {
			t.Errorf("%s: %s = %v, want %s", name, key, v, want[key])
		}
	}
}

// The vectors of the design for the rules of beats, on the labelled beats.
func TestCleanedAndScreenedVectors(t *testing.T) {
	dir := filepath.Join(ecgtest.Dir(t), "mitdb")
	for _, tt := range []struct {
		name     string
		rejected int
		sums     screen.Sums
		h1       uint64
		screen   screen.Counts
	}{
		{"100", 70, screen.Sums{N: 2202, S1: 1750261, S2: 1394073461, M: 2166, D2: 1644194, NN50: 116}, 1665656, screen.Counts{Windows: 17, Largest: 24}},
		{"119", 1158, screen.Sums{N: 828, S1: 743165, S2: 668472353, M: 672, D2: 714770, NN50: 87}, 554870, screen.Counts{Windows: 15, Irregular: 9, Largest: 106}},
		{"203", 1857, screen.Sums{N: 1122, S1: 665307, S2: 431497601, M: 451, D2: 2034344, NN50: 207}, 1260360, screen.Counts{Windows: 23, Irregular: 23, Largest: 116, Tachycardia: 1429}},
		{"207", 207, screen.Sums{N: 1646, S1: 1451210, S2: 1314754264, M: 1623, D2: 1747876, NN50: 169}, 1159397, screen.Counts{Windows: 12, Irregular: 1, Largest: 91, Tachycardia: 99, Bradycardia: 2}},
		{"208", 1495, screen.Sums{N: 1459, S1: 814996, S2: 460312916, M: 941, D2: 2636611, NN50: 316}, 1584638, screen.Counts{Windows: 22, Irregular: 20, Largest: 127, Tachycardia: 1144, Pauses: 1}},
		{"232", 627, screen.Sums{N: 1152, S1: 894587, S2: 753430417, M: 854, D2: 423888, NN50: 10}, 918674, screen.Counts{Windows: 6, Irregular: 3, Largest: 89, Bradycardia: 63, Pauses: 31}},
	} {
		got := hrvOf(t, filepath.Join(dir, tt.name), "--from", "atr", "--beats", "clean")
		if got.Counts.Rejected != tt.rejected || got.Sums != tt.sums || got.Screening != tt.screen {
			t.Errorf("%s: %d rejected, %+v, %+v\nwant %d, %+v, %+v", tt.name, got.Counts.Rejected, got.Sums, got.Screening, tt.rejected, tt.sums, tt.screen)
		}
		var totals stat.Totals
		prev := int32(0)
		_, err := (&hrvOptions{annotator: "atr"}).readAnnotatedBeats(filepath.Join(dir, tt.name), func(b detectedBeat) error {
			prev = add(&totals, b.Flags, b.RR, prev)
			return nil
		})
		must.OK(t, err)
		if totals.H1 != tt.h1 || totals.D2 != tt.sums.D2 || totals.REJ != uint64(tt.rejected) {
			t.Errorf("%s: stat has H1 %d, D2 %d, REJ %d, want %d, %d, %d", tt.name, totals.H1, totals.D2, totals.REJ, tt.h1, tt.sums.D2, tt.rejected)
		}
	}
	for name, want := range map[string][2]uint64{"104": {0, 17}, "108": {0, 13}, "113": {0, 14}, "116": {0, 18}, "200": {20, 20}, "222": {17, 19}} {
		got := hrvOf(t, filepath.Join(dir, name), "--from", "atr", "--beats", "clean").Screening
		if got.Irregular != want[0] || got.Windows != want[1] {
			t.Errorf("%s: %d of %d windows irregular, want %d of %d", name, got.Irregular, got.Windows, want[0], want[1])
		}
	}
	for _, tt := range []struct {
		name, beats string
		want        screen.Sums
	}{
		{"208", "all", screen.Sums{N: 2953, S1: 1802133, S2: 1147439151, M: 2951, D2: 122555627, NN50: 2191}},
		{"232", "nn", screen.Sums{N: 117, S1: 189741, S2: 343229729, M: 27, D2: 29971121, NN50: 22}},
		{"232", "all", screen.Sums{N: 1748, S1: 1683548, S2: 2060191484, M: 1716, D2: 783541438, NN50: 760}},
	} {
		if got := hrvOf(t, filepath.Join(dir, tt.name), "--from", "atr", "--beats", tt.beats, "--limits", "200-3000").Sums; got != tt.want {
			t.Errorf("%s %s within 200-3000 ms = %+v, want %+v", tt.name, tt.beats, got, tt.want)
		}
	}
}

func TestHRVOfDetectedBeats(t *testing.T) {
	dir := filepath.Join(ecgtest.Dir(t), "mitdb")
	for _, tt := range []struct {
		name string
		err  float64 // of mean RR against the labels, cleaned; ms
	}{{"100", 0.2}, {"113", 0.5}, {"208", 5}, {"232", 5}} {
		want := hrvOf(t, filepath.Join(dir, tt.name), "--from", "atr", "--beats", "clean").Derived
		got := hrvOf(t, filepath.Join(dir, tt.name)).Derived
		if d := math.Abs(*got.MeanRR - *want.MeanRR); d > tt.err {
			t.Errorf("%s: mean RR %.3f ms, labels give %.3f", tt.name, *got.MeanRR, *want.MeanRR)
		}
		if d := math.Abs(*got.MeanHR - *want.MeanHR); d > 0.5 {
			t.Errorf("%s: heart rate %.1f /min, labels give %.1f", tt.name, *got.MeanHR, *want.MeanHR)
		}
	}
}

// TestPausesNeedAGoodSignal checks that a pause needs a good signal between two beats that are a
// plausible time apart.
func TestPausesNeedAGoodSignal(t *testing.T) {
	for _, tt := range []struct {
		name          string
		rr            int32
		before, after ecg.Flags
		want          uint64
	}{
		{"3 s", 3000, 0, 0, 0},
		{"longer", 3001, 0, ecg.Range, 1},
		{"after the first beat", 3001, ecg.First, ecg.Range, 1},
		{"after a beat in noise", 3001, ecg.Quality, ecg.Range, 0},
		{"before one", 3001, 0, ecg.Range | ecg.Quality, 0},
		{"30 s", 30_000, 0, ecg.Range, 1},
		{"a lost signal", 30_001, 0, ecg.Range, 0},
	} {
		beats := []detectedBeat{{Flags: tt.before, RR: 800}, {Flags: tt.after, RR: tt.rr}}
		if got := uint64(len(figuresOf(t, "clean", beats).pauseEnds)); got != tt.want {
			t.Errorf("%s: %d pauses, want %d", tt.name, got, tt.want)
		}
	}
}

func TestWhatIsAPauseMayBeSaid(t *testing.T) {
	list := written(t, "rr.txt", strings.Repeat("800\n820\n790\n", 9)+"1001\n3001\n")
	for ms, want := range map[string]uint64{"0": 1, "1000": 2, "60000": 0} {
		if got := hrvOf(t, list, "--pause-ms", ms).Screening.Pauses; got != want {
			t.Errorf("--pause-ms %s: %d pauses, want %d", ms, got, want)
		}
	}
}

func TestAFlatRecordHasNoHeartRate(t *testing.T) {
	path := written(t, "flat.csv", strings.Repeat("0\n", 2500))
	got := hrvOf(t, path, "--rate", "250")
	if got.Counts.Detected != 0 || got.Derived.MeanHR != nil || got.Rejected != nil {
		t.Errorf("flat line: %+v", got)
	}
	if out := mustRun(t, "hrv", path, "--rate", "250"); !strings.Contains(out, "absent") {
		t.Errorf("table does not say that the heart rate is absent:\n%s", out)
	}
}

func TestSynthWithNoise(t *testing.T) {
	level.SkipIfQuick(t)
	dir := t.TempDir()
	base, noisy := filepath.Join(dir, "clean"), filepath.Join(dir, "noisy")
	mustRun(t, "synth", "--out", base, "--seconds", "480", "--rate", "130", "--seed", "2")
	mustRun(t, "synth", "--record", base, "--noise", "ma:12", "--seed", "2", "--out", noisy)
	got, want := hrvOf(t, noisy, "--from", "detect").Counts, hrvOf(t, base, "--from", "atr", "--beats", "all").Counts
	if d := got.Detected - want.Detected; d < -2 || d > 2 {
		t.Errorf("%d beats detected in noise, truth has %d", got.Detected, want.Detected)
	}
	truth, err := os.ReadFile(base + ".csv")
	if err != nil || !strings.HasPrefix(string(truth), "time_ns,kind\n") || strings.Count(string(truth), "\n") != want.Detected+1 {
		t.Errorf("truth has %d lines, %v, want %d", strings.Count(string(truth), "\n"), err, want.Detected+1)
	}
}

func TestUsageErrorsNameFlagValueAndExample(t *testing.T) {
	dir := t.TempDir()
	base := filepath.Join(dir, "s")
	mustRun(t, "synth", "--out", base, "--seconds", "5")
	tuning, unknown := written(t, "t.yaml", "threshold_v: 500\n"), written(t, "u.yaml", "treshold_v: 50\n")
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"detect"}, "needs a record"},
		{[]string{"detect", base + "x"}, "sx.hea"},
		{[]string{"detect", base, "--signal", "1"}, "no signal 1"},
		{[]string{"detect", base, "--output", "xml"}, "--output xml: must be one of"},
		{[]string{"detect", base, base}, "add --out-dir"},
		{[]string{"detect", base, "--decimals", "4"}, "--decimals 4: must be 0 to 3"},
		{[]string{"detect", base, "--tuning", tuning}, "threshold_v: 500 is outside"},
		{[]string{"detect", base, "--tuning", unknown}, "treshold_v"},
		{[]string{"detect", base + ".csv"}, "holds a list of heartbeats, not an ECG"},
		{[]string{"hrv", base, "--limits", "3000-200"}, "--limits 3000-200: must be LOW-HIGH"},
		{[]string{"hrv", base, "--from", "x"}, "--from x: must be atr or detect"},
		{[]string{"hrv", base, "--beats", "nn"}, "--beats nn: needs beat labels"},
		{[]string{"hrv", base, "--pause-ms", "999"}, "screening limits: pause_ms: 999 is outside [1000, 60000]; try 3000"},
		{[]string{"hrv", base, "--pause-ms", "60001"}, "pause_ms: 60001 is outside"},
		{[]string{"synth"}, "--out: required"},
		{[]string{"synth", "--out", base, "--rate", "50"}, "--rate 50: must be 100 to 1000"},
		{[]string{"synth", "--out", base, "--rhythm", "waltz"}, "--rhythm waltz: must be one of"},
		{[]string{"synth", "--out", base, "--noise", "em:0"}, "needs --record"},
		{[]string{"synth", "--out", base, "--record", base, "--noise", "em"}, "--noise em: must be KIND:DECIBEL"},
		{[]string{"score", dir, dir, "--window-ms", "0"}, "--window-ms 0: must be above 0"},
		{[]string{"score", dir}, "REFDIR and DETDIR: 1 given, 2 expected"},
	} {
		_, err := run(tt.args...)
		if err == nil || !strings.Contains(err.Error(), tt.want) || cli.CodeOf(err) != cli.Usage {
			t.Errorf("ecg %v: %v (exit %d), want %q and exit 2", tt.args, err, cli.CodeOf(err), tt.want)
		}
	}
}
