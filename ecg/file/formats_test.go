package file

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestSameBeatsInEveryFormat: the first minutes of the shared records, written once more
// in every format that can hold them.
func TestSameBeatsInEveryFormat(t *testing.T) {
	if testing.Short() {
		t.Skip("converts every record into every format")
	}
	for _, name := range ecgtest.Names {
		original, err := Open(filepath.Join(ecgtest.Dir(t), "mitdb", name), Options{})
		must.OK(t, err)
		counts, err := original.ECG.First(original.Signal, 360*120)
		must.OK(t, err)
		s := original.ECG.Signals[original.Signal]
		dir := t.TempDir()
		var want []ecg.Beat
		for i, file := range append([]string{writeWFDB(t, dir, name, 16, s, counts)}, others(t, dir, name, s, counts)...) {
			r, err := Open(filepath.Join(dir, file), Options{})
			if err != nil {
				t.Errorf("%s: %v", file, err)
				continue
			}
			var got []ecg.Beat
			err = r.ECG.Beats(r.Signal, 0, ecg.DefaultTuning(), ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error { got = append(got, b); return nil }})
			if i == 0 {
				want = got
			}
			if err != nil || len(got) < 60 || !slices.Equal(got, want) {
				t.Errorf("%s (%s): %d beats, %v, want the %d of %s_16", file, r.Says, len(got), err, len(want), name)
			}
		}
	}
}

// others writes the samples in every other format and returns the files' names.
func others(t *testing.T, dir, name string, s wfdb.Signal, counts []int32) (files []string) {
	for _, format := range []int{24, 32, 61, 160} {
		files = append(files, writeWFDB(t, dir, name, format, s, counts))
	}
	var edf, bdf, micro, milli bytes.Buffer
	for i, head := range []string{"0       ", "\xffBIOSEMI"} {
		out := []*bytes.Buffer{&edf, &bdf}[i]
		low, high := float64(-int(s.Baseline))/s.Gain, float64(2047-int(s.Baseline))/s.Gain
		fmt.Fprintf(out, "%s%-80s%-80s02.03.2610.11.12%-8d%-44s%-8d%-8d%-4d", head, "", "", 512, "", len(counts)/360, 1, 1)
		fmt.Fprintf(out, "%-16s%-80s%-8s%-8g%-8g%-8d%-8d%-80s%-8d%-32s", "ECG", "", "mV", low, high, 0, 2047, "", 360, "")
	}
	micro.WriteString("EKG [uV]\r\n")
	milli.WriteString("t;mV\n")
	for i, c := range counts {
		edf.Write([]byte{byte(c), byte(c >> 8)})
		bdf.Write([]byte{byte(c), byte(c >> 8), byte(c >> 16)})
		uv := float64(c-s.Baseline) / s.Gain * 1000
		fmt.Fprintf(&micro, "%.0f\r\n", uv)
		fmt.Fprintf(&milli, "%.6f;%.3f\n", float64(i)/360, uv/1000)
	}
	for file, b := range map[string][]byte{".edf": edf.Bytes(), ".bdf": bdf.Bytes(), "_uv.csv": append([]byte("Sample Rate: 360 Hz\r\n"), micro.Bytes()...), "_mv.csv": milli.Bytes()} {
		testkit.Write(t, filepath.Join(dir, name+file), b)
		files = append(files, name+file)
	}
	return files
}

func writeWFDB(t *testing.T, dir, name string, format int, s wfdb.Signal, counts []int32) string {
	var b []byte
	for _, c := range counts {
		switch format {
		case 16:
			b = binary.LittleEndian.AppendUint16(b, uint16(c))
		case 24:
			b = append(b, byte(c), byte(c>>8), byte(c>>16))
		case 32:
			b = binary.LittleEndian.AppendUint32(b, uint32(c))
		case 61:
			b = binary.BigEndian.AppendUint16(b, uint16(c))
		case 160:
			b = binary.LittleEndian.AppendUint16(b, uint16(c+1<<15))
		}
	}
	file := fmt.Sprintf("%s_%d", name, format)
	header := fmt.Sprintf("%s 1 360 %d\n%s.dat %d %g(%d)/mV 11 1024 0 0 0 %s\n", file, len(counts), file, format, s.Gain, s.Baseline, s.Name)
	testkit.Write(t, filepath.Join(dir, file+".dat"), b)
	testkit.Write(t, filepath.Join(dir, file+".hea"), header)
	return file
}
