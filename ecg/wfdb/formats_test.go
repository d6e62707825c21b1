package wfdb

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/test/must"
	"statnet/test/testkit"
)

// pack is the formats once more, written from signal(5) and not from the reader.
func pack(format int, values []int32) (out []byte) {
	le := binary.LittleEndian
	at := func(i int) uint32 {
		if i < len(values) {
			return uint32(values[i])
		}
		return 0
	}
	switch format {
	case 310:
		for i := 0; i < len(values); i += 3 {
			third := at(i+2) & 0x3ff
			out = le.AppendUint16(out, uint16(at(i)&0x3ff<<1|third&31<<11))
			out = le.AppendUint16(out, uint16(at(i+1)&0x3ff<<1|third>>5<<11))
		}
	case 311:
		for i := 0; i < len(values); i += 3 {
			out = le.AppendUint32(out, at(i)&0x3ff|at(i+1)&0x3ff<<10|at(i+2)&0x3ff<<20)
		}
	case 212:
		for i := 0; i < len(values); i += 2 {
			out = append(out, byte(at(i)), byte(at(i)>>8&15|at(i+1)>>8&15<<4), byte(at(i+1)))
		}
	default:
		for _, v := range values {
			switch format {
			case 16:
				out = le.AppendUint16(out, uint16(v))
			case 24:
				out = append(out, byte(v), byte(v>>8), byte(v>>16))
			case 32:
				out = le.AppendUint32(out, uint32(v))
			case 61:
				out = binary.BigEndian.AppendUint16(out, uint16(v))
			case 80:
				out = append(out, byte(v+128))
			case 160:
				out = le.AppendUint16(out, uint16(v+1<<15))
			}
		}
	}
	return out
}

// TestFormats: the same samples, however they are packed, also behind other bytes
// and beside a signal with another rate.
func TestFormats(t *testing.T) {
	for format, header := range map[int]string{16: "16", 24: "24", 32: "32", 61: "61", 80: "80", 160: "160", 212: "212", 310: "310", 311: "311"} {
		want := []int32{0, 1, -1, 127, -127, 100, -100, 5}
		if got, err := readBack(t, "x 1 250 8\nx.dat "+header+"\n", pack(format, want)); err != nil || !slices.Equal(got, want) {
			t.Errorf("format %d = %v, %v, want %v", format, got, err, want)
		}
		absent := formats[format].missing
		if got, err := readBack(t, "x 1 250 2\nx.dat "+header+"+24\n", append(make([]byte, 24), pack(format, []int32{7, absent})...)); err != nil || !slices.Equal(got, []int32{7, Missing}) {
			t.Errorf("format %d behind 24 bytes = %v, %v, want 7 and a missing one", format, got, err)
		}
		// Two samples of the first signal in each frame, one of the other.
		if got, err := readBack(t, "x 2 125 2\nx.dat "+header+"x2\nx.dat "+header+"\n", pack(format, []int32{1, 2, 50, 3, 4, 51})); err != nil || !slices.Equal(got, []int32{1, 2, 3, 4}) {
			t.Errorf("format %d, two samples a frame = %v, %v, want 1 to 4", format, got, err)
		}
	}
	// Pairs of 12 bits, of which the last may be cut off behind its first half.
	if got, err := readBack(t, "x 1 250\nx.dat 212\n", []byte{0xe3, 0x33, 0xf3}); err != nil || !slices.Equal(got, []int32{995, 1011}) {
		t.Errorf("e3 33 f3 = %v, %v, want 995 and 1011", got, err)
	}
	odd := []int32{-2047, 2047, -1}
	for _, n := range []int{5, 6} {
		if got, err := readBack(t, "x 1 250 3\nx.dat 212\n", pack(212, odd)[:n]); err != nil || !slices.Equal(got, odd) {
			t.Errorf("%d bytes = %v, %v, want %v", n, got, err, odd)
		}
	}
}

// TestRules of header(5) that records rely on.
func TestRules(t *testing.T) {
	data := pack(16, []int32{1, 2, 3})
	for name, header := range map[string]string{
		"no length, so no checksum":     "x 1 360\nx.dat 16 200 12 0 0 0 0 ECG\n",
		"more signals than announced":   "x 1 360 3\nx.dat 16\ny.dat 16\n",
		"an unused block size and skew": "x 1 360 3\nx.dat 16:4 200 12 0 1 6 512 ECG\n",
		"other units beside":            "x 2 360 3\nx.dat 16 200/mV\n~ 0 10/mmHg\n",
	} {
		if got, err := readBack(t, header, data); err != nil || !slices.Equal(got, []int32{1, 2, 3}) {
			t.Errorf("%s: %v, %v, want 1 2 3", name, got, err)
		}
	}
	dir, _ := writeSmall(t)
	testkit.Edit(t, filepath.Join(dir, "small.dat"), func(b []byte) []byte { b[4] ^= 1; return b })
	r := record(t, dir, "small")
	for _, signal := range []int{1, 0, 0} { // the bit is in signal 0
		if _, err := r.Counts(signal); err != nil || len(r.Warnings()) != 1-signal {
			t.Errorf("signal %d: %q, %v, want a warning about signal 0 alone", signal, r.Warnings(), err)
		}
	}
}

// TestLead: by unit and name, and as asked.
func TestLead(t *testing.T) {
	for _, tt := range []struct {
		header      string
		asked, want int // -1: refused
	}{
		{"x 2 250\nx.dat 16 1000/mV 0 0 0 0 0 RESP\nx.dat 16 1000/mV 0 0 0 0 0 ECG\n", 0, 1},
		{"x 2 250\nx.dat 16 1000/mmHg 0 0 0 0 0 ABP\nx.dat 16 1000/mV 0 0 0 0 0 II\n", 0, 1},
		{"x 2 250\nx.dat 16 200 0 0 0 0 0 MLII\nx.dat 16 200 0 0 0 0 0 V5\n", 0, 0},
		{"x 2 250\nx.dat 16 200 0 0 0 0 0 MLII\nx.dat 16 200 0 0 0 0 0 V5\n", 1, 1},
		{"x 2 250\nx.dat 16 200 0 0 0 0 0 MLII\nx.dat 16 200 0 0 0 0 0 V5\n", 2, -1},
		{"x 1 250\nx.dat 16 1000/mV 0 0 0 0 0 PLETH\n", 0, -1},
		{"x 0 250\n", 0, -1},
	} {
		h := header(t, tt.header)
		got, err := (&Record{Header: h}).Lead(tt.asked, false)
		if (err != nil) != (tt.want < 0) || err == nil && got != tt.want {
			t.Errorf("%q, %d asked: %d, %v, want %d", tt.header, tt.asked, got, err, tt.want)
		}
	}
}

// TestSegments: parts with other gains, signals that come and go, and nothing in between.
func TestSegments(t *testing.T) {
	dir := t.TempDir()
	writeRecord(t, dir, "x", "x/5 2 250 9\nx_layout 0\nx_1 2\n~ 3\nx_2 2\nx_3 2\n", nil)
	writeRecord(t, dir, "x_layout", "x_layout 2 250 0\n~ 0 100/mV 0 0 0 0 0 II\n~ 0 100/mV 0 0 0 0 0 V\n", nil)
	writeRecord(t, dir, "x_1", "x_1 1 250 2\nx_1.dat 16 100/mV 0 0 0 0 0 II\n", pack(16, []int32{1, 2}))
	writeRecord(t, dir, "x_2", "x_2 2 250 2\nx_2.dat 16 200(10)/mV 0 0 0 0 0 V\nx_2.dat 16 200(10)/mV 0 0 0 0 0 II\n", pack(16, []int32{9, 30, 9, 50}))
	writeRecord(t, dir, "x_3", "x_3 1 250 2\nx_3.dat 16 100/mV 0 0 0 0 0 V\n", pack(16, []int32{5, 6}))
	r := record(t, dir, "x")
	if got, err := r.Counts(0); err != nil || !slices.Equal(got, []int32{1, 2, Missing, Missing, Missing, 10, 20, Missing, Missing}) {
		t.Errorf("signal II = %v, %v", got, err)
	}
	if cfg, err := r.Config(0, ecg.Tuning{}); err != nil || cfg.NanovoltPerCount != 10_000 {
		t.Errorf("Config = %+v, %v, want 10,000 nV a count", cfg, err)
	}
	must.OK(t, os.Remove(filepath.Join(dir, "x_2.dat")))
	if _, err := r.Counts(0); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a segment that is gone: %v", err)
	}
}

// TestABrokenSignalMatters only if it is read.
func TestABrokenSignalMatters(t *testing.T) {
	dir := t.TempDir()
	testkit.Write(t, filepath.Join(dir, "x.dat"), pack(16, []int32{1, 2, 3}))
	for name, other := range map[string]string{"a file that is gone": "y.dat 16 200 16 0 0 0 0 ECG", "a packed one": "y.dat 516 200 16 0 0 0 0 ECG", "one that is too short": "x.hea 16 200 16 0 0 0 0 ECG"} {
		testkit.Write(t, filepath.Join(dir, "x.hea"), "x 2 250 3\n"+other+"\nx.dat 16 200 16 0 0 0 0 V5\n")
		r, err := Open(filepath.Join(dir, "x"))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		lead, err := r.Lead(0, false)
		got, bad := r.Counts(lead)
		if _, broken := r.Lead(-1, false); err != nil || bad != nil || lead != 1 || !slices.Equal(got, []int32{1, 2, 3}) || len(r.Warnings()) != 1 || broken == nil {
			t.Errorf("%s: signal %d, %v, %v, %v, warnings %q", name, lead, err, got, bad, r.Warnings())
		}
		if _, err := r.Counts(0); err == nil || !strings.Contains(err.Error(), "signal 0 cannot be read") {
			t.Errorf("%s is read: %v", name, err)
		}
	}
	for header, want := range map[string]string{"mitdb/100 1 360\n100.dat 212\n": "folder", "a/b 1 360\n100.dat 212\n": "folder", "x 1 360\ndat/100.dat 212\n": "folder", "x 1 250\nx.dat 8\n": "format 8"} {
		testkit.Write(t, filepath.Join(dir, "x.hea"), header)
		if _, err := Open(filepath.Join(dir, "x")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", header, err, want)
		}
	}
}

// TestAnnouncedForAges covers a header that announces a huge number of samples, which is possible
// because unrecorded samples need no file.
func TestAnnouncedForAges(t *testing.T) {
	dir := t.TempDir()
	for name, header := range map[string]string{"null": "null 1 0.001 274877906944\n~ 0x10000 200 0 0 0 0 0 ECG\n", "parts": "parts/2 1 250\n~ 274877906944\nnull 5\n"} {
		testkit.Write(t, filepath.Join(dir, name+".hea"), header)
		r, err := Open(filepath.Join(dir, name))
		if err == nil {
			if r.Length(0) <= 0 {
				t.Errorf("%s lasts %v", name, r.Length(0))
			}
			err = r.Read(0, func(int32) error { t.Fatal("a sample"); return nil })
		}
		if err == nil {
			t.Errorf("%s is read", name)
		}
	}
}
