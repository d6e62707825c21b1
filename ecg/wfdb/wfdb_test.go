package wfdb

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/internal/bom"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestSharedRecordsMatchTheirChecksums(t *testing.T) {
	for _, tt := range []struct {
		path        string
		signals     int
		first       []int32
		sums        []int16
		samples, hz int64
	}{
		{"mitdb/100", 2, []int32{995, 1011}, []int16{-22131, 20052}, 650_000, 360},
		{"mitdb/104", 2, nil, []int16{-14371, 17572}, 650_000, 360},
		{"mitdb130/100_130", 1, []int32{-116}, []int16{23917}, 234_723, 130},
	} {
		t.Run(tt.path, func(t *testing.T) {
			r, err := Open(ecgtest.File(t, "ecg", tt.path+".hea"))
			must.OK(t, err)
			if len(r.Signals) != tt.signals || r.Samples != tt.samples || r.RateMilliHz != 1000*tt.hz {
				t.Errorf("%s: %d signals, %d samples, %d mHz", tt.path, len(r.Signals), r.Samples, r.RateMilliHz)
			}
			for i, want := range tt.sums {
				c, err := r.Counts(i)
				if got := r.Signals[i].Checksum; err != nil || got != want || len(r.Warnings()) > 0 { // the sum was compared
					t.Errorf("%s: checksum of signal %d = %d, %v, %q, want %d", tt.path, i, got, err, r.Warnings(), want)
				}
				if tt.first != nil && c[0] != tt.first[i] {
					t.Errorf("%s: first sample of signal %d = %d, want %d", tt.path, i, c[0], tt.first[i])
				}
			}
		})
	}
}

func TestSharedAnnotations(t *testing.T) {
	dir := filepath.Join(ecgtest.Dir(t), "mitdb")
	raw := testkit.Read(t, dir, "100.atr")
	if want := []byte{0x12, 0x70, 3, 0xfc, 0x28, 0x4e, 0, 0, 0x3b, 4, 0x25, 5}; !bytes.HasPrefix(raw, want) {
		t.Fatalf("100.atr starts % x, want % x", raw[:12], want)
	}
	ann, err := ParseAnnotations(raw)
	must.OK(t, err)
	if a := ann[0]; a.Sample != 18 || a.Code != 28 || a.Aux != "(N\x00" {
		t.Errorf("first annotation = %+v, want rhythm at 18 with (N", a)
	}
	if ann[1].Sample != 77 || ann[2].Sample != 370 || !ann[1].IsNormal() || len(ann) != 2274 {
		t.Errorf("%d annotations, beats at %d and %d, want 2274, 77, 370", len(ann), ann[1].Sample, ann[2].Sample)
	}
	for _, name := range ecgtest.Names {
		raw := testkit.Read(t, dir, name+".atr")
		ann, err := ParseAnnotations(raw)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		back, err := AppendAnnotations(nil, ann)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		again, err := ParseAnnotations(back)
		if err != nil || !slices.Equal(again, ann) {
			t.Errorf("%s: annotations change on a round trip: %v", name, err)
		}
	}
}

func header(t *testing.T, text string) Header {
	t.Helper()
	h, err := ParseHeader([]byte(text))
	must.OK(t, err)
	return h
}

// record opens one that is sound.
func record(t *testing.T, path ...string) *Record {
	t.Helper()
	r, err := Open(filepath.Join(path...))
	must.OK(t, err)
	return r
}

func TestHeaderDefaults(t *testing.T) {
	h := header(t, "x 2\r\n# note\r\nx.dat 16\r\nx.dat 16 0(3)/uV 12 7 -1 65535 0 lead II\r\n")
	if h.RateMilliHz != 250_000 || h.Samples != 0 || h.Comments[0] != " note" {
		t.Errorf("header = %+v, want 250 Hz and unknown length", h)
	}
	if s := h.Signals[0]; s.Gain != 200 || s.Units != "mV" || s.Baseline != 0 || s.HasSum {
		t.Errorf("signal 0 = %+v, want gain 200 per mV", s)
	}
	lead := h.Signals[1]
	must.Equal(t, lead.Gain, 200)
	must.Equal(t, lead.Units, "uV")
	must.Equal(t, lead.Baseline, 3)
	must.Equal(t, lead.ADCZero, 7)
	must.Equal(t, lead.Checksum, -1)
	must.Equal(t, lead.Name, "lead II")
	if h = header(t, "x 1 0 10\nx.dat 16\n"); h.RateMilliHz != 250_000 {
		t.Errorf("rate 0 = %d mHz, want the format's default of 250 Hz", h.RateMilliHz)
	}
	s := header(t, "x 1 360 10\nx.dat 212 200 11 1024 5\n").Signals[0]
	if low, high := s.rails(); s.Baseline != 1024 || low != -1024 || high != 1023 {
		t.Errorf("baseline %d, rails %d and %d; want that of ADCZERO, 1024, and -1024, 1023", s.Baseline, low, high)
	}
}

// TestHeadersAsSaved: one header, as editors and old discs keep it.
func TestHeadersAsSaved(t *testing.T) {
	header := "a 1 250 4\na.dat 16 200 12 0 0 0 0 II\n"
	wide := func(s string) string { return strings.ReplaceAll(s, "", "\x00")[1:] }
	for _, text := range []string{header, strings.ReplaceAll(header, "\n", "\r"), strings.ReplaceAll(header, "\n", "\r\n"), "\ufeff" + header, "\xff\xfe" + wide(header)} {
		dir := t.TempDir()
		testkit.Write(t, filepath.Join(dir, "A.HEA"), text)
		testkit.Write(t, filepath.Join(dir, "A.DAT"), make([]byte, 8))
		for _, name := range []string{"a", "A.HEA", "a.hea"} {
			r, err := Open(filepath.Join(dir, name))
			if err != nil {
				t.Errorf("%q as %s: %v", text, name, err)
				continue
			}
			samples := 0
			if err := r.Read(0, func(int32) error { samples++; return nil }); err != nil || r.Signals[0].Name != "II" || samples != 4 {
				t.Errorf("%q as %s: signal %q, %d samples, %v", text, name, r.Signals[0].Name, samples, err)
			}
		}
	}
	_, err := ParseHeader([]byte(wide(header)))
	must.Is(t, err, bom.ErrZeroBytes)
}

func TestRefusedHeaders(t *testing.T) {
	for name, text := range map[string]string{
		"empty":                   "",
		"257 signals":             "x 257 360 10\n" + strings.Repeat("x.dat 16\n", 257),
		"a signal line only":      "x.dat 212\n",
		"a segment too few":       "x/3 1 360 10\na 5\nb 5\n",
		"no segments":             "x/0 1 360 10\n",
		"a segment elsewhere":     "x/1 1 360 10\n../a 10\n",
		"a frame of 10,001":       "x 1 360 10\nx.dat 16x10001\n",
		"a signal too few":        "x 2 360 10\nx.dat 16\n",
		"rate not a number":       "x 1 NaN 10\nx.dat 16\n",
		"negative length":         "x 1 360 -1\nx.dat 16\n",
		"absurd length":           "x 1 360 999999999999999\nx.dat 16\n",
		"path in the file name":   "x 1 360 10\n../x.dat 16\n",
		"backslash in the name":   "x 1 360 10\n..\\x.dat 16\n",
		"dot dot":                 "x 1 360 10\n.. 16\n",
		"standard input":          "x 1 360 10\n- 16\n",
		"record name with a dot":  "../x 1 360 10\nx.dat 16\n",
		"no format":               "x 1 360 10\nx.dat\n",
		"gain not a number":       "x 1 360 10\nx.dat 16 1e1e1\n",
		"infinite gain":           "x 1 360 10\nx.dat 16 1e999\n",
		"baseline beyond 32 bits": "x 1 360 10\nx.dat 16 200(99999999999)\n",
		"checksum of 17 bits":     "x 1 360 10\nx.dat 16 200 11 0 0 65536\n",
		"two formats in one file": "x 2 360 10\nx.dat 16\nx.dat 212\n",
		"a file in two places":    "x 3 360 10\nx.dat 16\ny.dat 16\nx.dat 16\n",
	} {
		if _, err := ParseHeader([]byte(text)); err == nil {
			t.Errorf("%s: header is accepted", name)
		}
	}
}

// TestALeadThatWasTurnedRound: its gain is negative, and the detector gets the
// voltage the right way up.
func TestALeadThatWasTurnedRound(t *testing.T) {
	h := header(t, "x 1 360 10\nx.dat 16 -200(24) 11 1024\n")
	s := h.Signals[0]
	low, high := s.rails()
	must.Equal(t, s.Gain, -200)
	must.Equal(t, s.upright(-176), 200)
	must.Equal(t, low, -2023)
	must.Equal(t, high, 24)
	r := Record{Header: h}
	if cfg, err := r.Config(0, ecg.Tuning{}); err != nil || cfg.NanovoltPerCount != 5000 {
		t.Errorf("Config = %+v, %v, want 5000 nV a count", cfg, err)
	}
}

// small are the signals of a record with a gap.
var small = [][]int32{{1, 2, Missing, -4, 5}, {-1, 7, 8, -32_767, 32_767}}

func writeSmall(t *testing.T) (dir string, r *Record) {
	t.Helper()
	dir = t.TempDir()
	h := OneSignal("small", 360_000, 200, "II")
	h.Signals, h.Comments = append(h.Signals, h.Signals[0]), []string{" made by a test"}
	r, err := NewRecord(h, small)
	if err == nil {
		err = r.Write(dir)
	}
	must.OK(t, err)
	return dir, r
}

// TestWrittenRecordsAreReadBack: from files as from memory.
func TestWrittenRecordsAreReadBack(t *testing.T) {
	dir, memory := writeSmall(t)
	files := record(t, dir, "small.hea")
	for _, r := range []*Record{memory, files} {
		for i, want := range small {
			if got, err := r.Counts(i); err != nil || !slices.Equal(got, want) || len(r.Warnings()) > 0 {
				t.Errorf("signal %d = %v, %v, %q, want %v", i, got, err, r.Warnings(), want)
			}
		}
		cfg, err := r.Config(0, ecg.Tuning{})
		must.OK(t, err)
		must.Equal(t, cfg.RateMilliHz, 360_000)
		must.Equal(t, cfg.NanovoltPerCount, 5000)
		must.Equal(t, cfg.RailLow, -32_768)
		must.Equal(t, cfg.RailHigh, 32_767)
		must.Equal(t, r.Comments[0], " made by a test")
	}
}

// Unreadable input gives an error that names the file or the signal, never an empty result.
func TestErrorsNameWhatWasRead(t *testing.T) {
	dir, r := writeSmall(t)
	bad := testkit.Write(t, filepath.Join(dir, "bad"), "time_ms,rr_ms\nx")
	_, annotations := ReadAnnotations(bad)
	_, head := ReadHeader(bad)
	_, below := r.Counts(-1)
	_, above := r.Counts(2)
	for _, tt := range []struct {
		name string
		err  error
		want string
	}{
		{"damaged annotations", annotations, bad},
		{"damaged header", head, bad},
		{"signal -1", below, "no signal -1"},
		{"signal 2 of 2", above, "no signal 2"},
		{"beats of signal 2", r.Beats(2, 0, ecg.Tuning{}, ecg.Sink{}), "no signal 2"},
	} {
		if tt.err == nil || !strings.Contains(tt.err.Error(), tt.want) {
			t.Errorf("%s: error %v, want one that names %q", tt.name, tt.err, tt.want)
		}
	}
}

func TestDamagedRecordsAreRefused(t *testing.T) {
	for name, damage := range map[string]func(dat, hea string){
		"an empty file": func(dat, _ string) { testkit.Write(t, dat, "") },
		"longer, and other samples": func(dat, _ string) {
			testkit.Edit(t, dat, func(b []byte) []byte { return append([]byte{1, 2, 3, 4}, b...) })
		},
		"no data": func(dat, _ string) { os.Remove(dat) },
		"a huge announced length": func(_, hea string) {
			testkit.Edit(t, hea, func(b []byte) []byte { return bytes.Replace(b, []byte(" 5\n"), []byte(" 200000000000\n"), 1) })
		},
	} {
		dir, _ := writeSmall(t)
		damage(filepath.Join(dir, "small.dat"), filepath.Join(dir, "small.hea"))
		if _, err := Open(filepath.Join(dir, "small")); err == nil {
			t.Errorf("%s: record is accepted", name)
		}
	}
}

func TestRefusedAnnotations(t *testing.T) {
	for name, b := range map[string][]byte{
		"no end mark":       {0x4d, 4},
		"half a word":       {0x4d},
		"AUX before any":    {0x02, 0xfc, 'h', 'i', 0, 0},
		"AUX past the end":  {0x4d, 4, 0xff, 0xff, 'x', 0, 0},
		"SKIP past the end": {0, 0xec, 0, 0},
		"negative time":     {0, 0xec, 0xff, 0xff, 0xff, 0xff, 0, 4, 0, 0},
		"time beyond 2^40":  append(bytes.Repeat([]byte{0, 0xec, 0xff, 0x7f, 0xff, 0xff}, 600), 0, 4, 0, 0),
	} {
		if _, err := ParseAnnotations(b); err == nil {
			t.Errorf("%s: annotations are accepted", name)
		}
	}
	for name, a := range map[string]Annotation{
		"code 59": {Code: 59}, "aux of 1024 bytes": {Code: 1, Aux: strings.Repeat("x", 1024)}, "negative time": {Code: 1, Sample: -1}, "an end mark": {},
	} {
		if _, err := AppendAnnotations(nil, []Annotation{a}); err == nil {
			t.Errorf("%s: it is written", name)
		}
	}
}

func TestAnnotationFields(t *testing.T) {
	want := []Annotation{
		{Sample: 0, Code: 22, Aux: "## time resolution: 1000"}, {Sample: 5, Code: 1}, {Sample: 1028, Code: 5, Aux: "odd"}, {Sample: 2052, Code: 1}, {Sample: 1 << 39, Code: 28, Aux: "(AFIB"},
	}
	b, err := AppendAnnotations(nil, want)
	must.OK(t, err)
	b = append([]byte{0, 0xf0, 1, 0xf4, 2, 0xf8}, b...) // NUM, SUB and CHN are passed over
	got, err := ParseAnnotations(b)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("round trip = %+v, %v, want %+v", got, err, want)
	}
	if r := Ticks(got); r != "1000" {
		t.Errorf("Ticks = %q, want 1000", r)
	}
}

// A missing sample is a gap: no interval reaches over it.
func TestMissingSamplesAreGaps(t *testing.T) {
	counts := make([]int32, 40*250)
	for i := range counts {
		d := i%200 - 100
		if d > -8 && d < 8 {
			counts[i] = int32(1000 - 15*d*d)
		}
		counts[i] += int32(i % 7 * 3)
	}
	counts[5003] = Missing
	r := microvolts("gap", 250_000, counts)
	var gaps, firsts int
	err := r.Beats(0, 0, ecg.DefaultTuning(), ecg.Sink{
		Beat: func(_ ecg.Peak, b ecg.Beat) error {
			if b.Flags&ecg.First != 0 {
				firsts++
			}
			return nil
		},
		Gap: func(from, to int64) error {
			if from != 5003*4000 || to != 5004*4000 {
				t.Errorf("gap from %d to %d us, want one sample at 20.012 s", from, to)
			}
			gaps++
			return nil
		},
	})
	if err != nil || gaps != 1 || firsts != 2 {
		t.Errorf("Beats = %v with %d gaps and %d first beats, want 1 and 2", err, gaps, firsts)
	}
}

// TestSamplesThatDoNotFit are refused before a file is written.
func TestSamplesThatDoNotFit(t *testing.T) {
	for _, counts := range [][][]int32{{{1, 40_000}}, {{-1 << 15}}, {{1}, {2}}} {
		if _, err := NewRecord(OneSignal("wide", 250_000, 200, "II"), counts); err == nil || !strings.Contains(err.Error(), "build record wide") {
			t.Errorf("%v: %v, want an error that names the record", counts, err)
		}
	}
}

// microvolts is a record of samples in memory.
func microvolts(name string, rateMilliHz int64, uv []int32) *Record {
	return Microvolts(name, rateMilliHz, int64(len(uv)), func(sink func(int32) error) error {
		for _, v := range uv {
			if err := sink(v); err != nil {
				return err
			}
		}
		return nil
	})
}
