package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestContentDecides: a record goes by any of its names, and lists beside it are
// read for themselves.
func TestContentDecides(t *testing.T) {
	dir := t.TempDir()
	rec, err := wfdb.NewRecord(wfdb.OneSignal("a", 250_000, 200, "II"), [][]int32{make([]int32, 1000)})
	if err == nil {
		err = rec.Write(dir)
	}
	must.OK(t, err)
	for name, text := range map[string]string{
		"a.txt": "812\n820\n831\n", "a.rr": "0.812\n0.820\n0.831\n", "rr": "time,rr\n2026-01-02T10:00:01Z,812\n2026-01-02T10:00:01.820Z,820\n", "b.csv": "time_s,ecg\n0,0.1\n0.004,0.2\n0.008,0.25\n",
		"words.txt": "nothing\n", "huge.csv": "", "lone.dat": "\x00\x01\x02\x03",
	} {
		testkit.Write(t, filepath.Join(dir, name), text)
	}
	for name, want := range map[string]struct {
		says    string
		samples int64 // of an ECG
		beats   int
		dated   bool
	}{
		"a": {"signal 0 (II) of 1, 250 Hz", 1000, 0, false}, "a.hea": {"signal 0 (II) of 1, 250 Hz", 1000, 0, false}, "a.dat": {"signal 0 (II) of 1, 250 Hz", 1000, 0, false},
		"a.txt": {"in milliseconds", 0, 4, false}, "a.rr": {"in seconds", 0, 4, false}, "rr": {"times of the beats", 0, 3, true}, "b.csv": {"millivolts, 250 Hz", 3, 0, false},
	} {
		r, err := Open(filepath.Join(dir, name), Options{})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		samples, beats := int64(0), 0
		if r.ECG != nil {
			samples = r.ECG.Samples
		} else if err := r.Beats(0, func(ecg.Beat) error { beats++; return nil }); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if samples != want.samples || beats != want.beats || r.Dated != want.dated || !strings.Contains(r.Says, want.says) {
			t.Errorf("%s: %q, %d samples, %d beats, dated: %t; want %+v", name, r.Says, samples, beats, r.Dated, want)
		}
	}
	must.OK(t, os.Truncate(filepath.Join(dir, "huge.csv"), 17<<30))
	for name, want := range map[string]string{"huge.csv": "larger than 16 GB", "absent": "absent.hea", "words.txt": "no column of numbers", "lone.dat": "binary data", ".": "is a folder"} {
		if _, err := Open(filepath.Join(dir, name), Options{}); err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, fs.ErrNotExist) != (name == "absent") {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}
