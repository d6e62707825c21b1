package ishne

import (
	"encoding/binary"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/ecg/wfdb"
	"statnet/test/testkit"
)

// lead is one of a file's, as a test describes it.
type lead struct{ name, nanovolts int }

// file writes a header from the specification, not from the reader, and samples.
func file(rate, samples, variable int, leads []lead, data []int16) []byte {
	b := append([]byte("ISHNE1.0\x00\x00"), make([]byte, 512+variable)...)
	put := func(at, v int) { binary.LittleEndian.PutUint16(b[at:], uint16(v)) }
	binary.LittleEndian.PutUint32(b[10:], uint32(variable))
	binary.LittleEndian.PutUint32(b[14:], uint32(samples))
	binary.LittleEndian.PutUint32(b[18:], 522)
	binary.LittleEndian.PutUint32(b[22:], uint32(522+variable))
	copy(b[28:], "secret")
	put(156, len(leads))
	for i, l := range leads {
		put(158+2*i, l.name)
		put(206+2*i, l.nanovolts)
	}
	put(272, rate)
	for _, v := range data {
		b = binary.LittleEndian.AppendUint16(b, uint16(v))
	}
	return b
}

// TestFiles checks the samples of a lead and their gain.
func TestFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.ecg")
	for name, tt := range map[string]struct {
		bytes    []byte
		signal   int
		want     []int32
		lead     string
		gain     float64
		warnings int
	}{
		"one lead":              {file(200, 4, 0, []lead{{6, 2500}}, []int16{1, -2, 3, -4}), 0, []int32{1, -2, 3, -4}, "II", 400, 0},
		"three, and a comment":  {file(1000, 2, 33, []lead{{2, 1000}, {3, 1000}, {0, 500}}, []int16{1, 2, 3, 4, 5, 6}), 2, []int32{3, 6}, "?", 2000, 0},
		"cut off":               {file(250, 9, 0, []lead{{11, 1000}, {12, 1000}}, []int16{1, 2, 3, 4}), 1, []int32{2, 4}, "V2", 1000, 1},
		"all leads are counted": {file(250, 4, 0, []lead{{11, 1000}, {12, 1000}}, []int16{1, 2, 3, 4}), 1, []int32{2, 4}, "V2", 1000, 0},
	} {
		testkit.Write(t, path, tt.bytes)
		r, err := OpenIn(wfdb.Disk, path)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		s := r.Signals[tt.signal]
		if got, err := r.Counts(tt.signal); err != nil || !slices.Equal(got, tt.want) || s.Name != tt.lead || s.Gain != tt.gain || len(r.Warnings()) != tt.warnings {
			t.Errorf("%s: %v, %v, %+v, warnings %q", name, got, err, s, r.Warnings())
		}
	}
	for name, b := range map[string][]byte{"no leads": file(250, 4, 0, nil, nil), "no rate": file(0, 4, 0, []lead{{5, 1000}}, nil), "half a header": file(250, 4, 0, nil, nil)[:300]} {
		testkit.Write(t, path, b)
		if _, err := OpenIn(wfdb.Disk, path); err == nil || !strings.Contains(err.Error(), "header") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzOpen: a file that is accepted delivers as many samples as it says, in every lead.
func FuzzOpen(f *testing.F) {
	f.Add(file(250, 2, 7, []lead{{5, 1000}, {6, 0}}, []int16{1, 2, 3, 4}))
	path := filepath.Join(f.TempDir(), "x.ecg")
	f.Fuzz(func(t *testing.T, b []byte) {
		testkit.Write(t, path, b)
		r, err := OpenIn(wfdb.Disk, path)
		if err != nil {
			return
		}
		for i, s := range r.Signals {
			got, err := r.Counts(i)
			if err != nil || int64(len(got)) != r.Samples || !(s.Gain > 0) || s.Offset < header || r.RateMilliHz < 1 {
				t.Errorf("signal %+v at %d mHz: %d of %d samples, %v", s, r.RateMilliHz, len(got), r.Samples, err)
			}
		}
	})
}
