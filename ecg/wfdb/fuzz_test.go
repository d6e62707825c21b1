package wfdb

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"statnet/ecg"
	"statnet/test/testkit"
)

func FuzzHeader(f *testing.F) {
	f.Add("100 2 360 650000\n100.dat 212 200 11 1024 995 -22131 0 MLII\n100.dat 212 200 11 1024 1011 20052 0 V5\n# 69 M\n")
	f.Add("x 1 250.5/1(2) 0 12:00 1/1/2000\nx.dat 16x1:0+0 200(3)/uV\n")
	f.Fuzz(func(t *testing.T, text string) {
		h, err := ParseHeader([]byte(text))
		if err != nil {
			return
		}
		for _, s := range h.Signals {
			if s.Gain == 0 || s.File == "" || strings.ContainsAny(s.File, `/\`) || s.perFrame() > maxPerFrame || h.RateMilliHz < 1 || h.Samples < 0 {
				t.Errorf("signal %+v at %d mHz", s, h.RateMilliHz)
			}
		}
	})
}

// FuzzRecord checks that an accepted record delivers as many samples as it announces, regardless of
// the length of its signal file, and that its text is safe for a terminal.
func FuzzRecord(f *testing.F) {
	f.Add("x 1 250 3\nx.dat 16 200/mv 16 0 1 6 0 II\n", []byte{1, 0, 2, 0, 3, 0, 4, 0})
	f.Add("x 2 2048 9\nx.dat 212x2 200/uV 12 0 0 0 0 \x1b[2J\nx.dat 212 1/a.u.\n", []byte("012345678"))
	f.Add("x/3 1 250\ny 4\n~ 900000\ny 4\n", []byte{1, 0, 2, 0, 3, 0})
	f.Fuzz(func(t *testing.T, header string, data []byte) {
		r, err := OpenIn(fstest.MapFS{"x.hea": {Data: []byte(header)}, "y.hea": {Data: []byte("y 1 250 4\nx.dat 16\n")}, "x.dat": {Data: data}}, "x")
		if err != nil {
			return
		}
		for i, s := range r.Signals {
			got := int64(0)
			err := r.Scan(i, func(int32) error { got++; return nil }, func(n int64) error { got += n; return nil })
			if want := r.Samples * int64(s.perFrame()); err == nil && got != want {
				t.Errorf("signal %+v: %d samples, want %d", s, got, want)
			}
			if err := r.Beats(i, 0, ecg.DefaultTuning(), ecg.Sink{}); err != nil && strings.Contains(err.Error(), "\x1b") {
				t.Errorf("signal %d: %q", i, err)
			}
		}
	})
}

func FuzzAnnotations(f *testing.F) {
	f.Add([]byte{0x12, 0x70, 3, 0xfc, 0x28, 0x4e, 0, 0, 0x3b, 4, 0x25, 5, 0, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		ann, err := ParseAnnotations(b)
		if err != nil {
			return
		}
		out, err := AppendAnnotations(nil, ann)
		if err != nil {
			return // times that fall and code 0 are not written
		}
		if back, err := ParseAnnotations(out); err != nil || !slices.Equal(back, ann) {
			t.Errorf("round trip of %v = %v, %v", ann, back, err)
		}
	})
}

func FuzzSignal(f *testing.F) {
	f.Add([]byte{0xe3, 0x33, 0xf3}, true)
	f.Add([]byte("00"), true) // one sample, and the last word cut off
	f.Fuzz(func(t *testing.T, data []byte, packed bool) {
		format := 16
		if packed {
			format = 212
		}
		got, err := readBack(t, fmt.Sprintf("x 1 250\nx.dat %d\n", format), data)
		if err != nil || len(got) == 0 {
			return
		}
		stored := slices.Clone(got)
		for i, v := range got {
			if v == Missing {
				stored[i] = formats[format].missing
			}
		}
		if again, err := readBack(t, fmt.Sprintf("x 1 250 %d\nx.dat %d\n", len(got), format), pack(format, stored)); err != nil || !slices.Equal(again, got) {
			t.Errorf("round trip of %v = %v, %v", got, again, err)
		}
	})
}

// readBack reads signal 0 of a record with one signal file.
func readBack(t testing.TB, header string, data []byte) ([]int32, error) {
	t.Helper()
	r, err := Open(writeRecord(t, t.TempDir(), "x", header, data))
	if err != nil {
		return nil, err
	}
	return r.Counts(0)
}

// writeRecord writes a record's two files and returns the path of its header.
func writeRecord(t testing.TB, dir, name, header string, data []byte) string {
	t.Helper()
	testkit.Write(t, filepath.Join(dir, name+".dat"), data)
	return testkit.Write(t, filepath.Join(dir, name+".hea"), header)
}
