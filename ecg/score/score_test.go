package score

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/internal/bom"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func annotations(codes map[int64]uint8, at ...int64) (out []wfdb.Annotation) {
	for _, t := range at {
		code := uint8(1)
		if c, ok := codes[t]; ok {
			code = c
		}
		out = append(out, wfdb.Annotation{Sample: t, Code: code})
	}
	return out
}

func TestMatching(t *testing.T) {
	flutter := map[int64]uint8{1000: wfdb.CodeVFOn, 1500: wfdb.CodeVFOff}
	for _, tt := range []struct {
		name       string
		ref        []wfdb.Annotation
		det        []float64
		tp, fn, fp int
	}{
		{"exactly 150 ms late", annotations(nil, 400), []float64{454}, 1, 0, 0},
		{"a sample later", annotations(nil, 400), []float64{455}, 0, 1, 1},
		{"exactly 150 ms early", annotations(nil, 400), []float64{346}, 1, 0, 0},
		{"the nearer of two wins", annotations(nil, 400), []float64{380, 405}, 1, 0, 1},
		{"one detection, two beats", annotations(nil, 400, 440), []float64{430}, 1, 1, 0},
		{"nothing found", annotations(nil, 400, 800), nil, 0, 2, 0},
		{"nothing there", nil, []float64{400}, 0, 0, 1},
		{"flutter is not scored", annotations(flutter, 400, 1000, 1200, 1500, 1900), []float64{400, 1100, 1300, 1900}, 2, 0, 0},
		{"a flutter wave is no beat", annotations(map[int64]uint8{400: 31}, 400), nil, 0, 0, 0},
	} {
		v := NewView(NewReference(tt.ref), tt.det, 360, 5000, 150, 0)
		if v.TP != tt.tp || v.FN != tt.fn || v.FP != tt.fp {
			t.Errorf("%s: TP %d FN %d FP %d, want %d %d %d", tt.name, v.TP, v.FN, v.FP, tt.tp, tt.fn, tt.fp)
		}
	}
}

func TestFiguresOfNothingAreNaN(t *testing.T) {
	s := View{}.Summary()
	for _, x := range []Number{s.Se, s.PPV, s.F1, s.DER, s.Off, s.Jit, s.RRe, s.RR95} {
		if !math.IsNaN(float64(x)) {
			t.Errorf("figure of an empty view = %v, want NaN", x)
		}
	}
	if b, _ := s.Se.MarshalJSON(); string(b) != "null" {
		t.Errorf("NaN in JSON = %s, want null", b)
	}
}

func TestAnnotationsAgainstThemselves(t *testing.T) {
	dir := filepath.Join(ecgtest.Dir(t), "mitdb")
	for _, name := range ecgtest.Names {
		ann, err := wfdb.ReadAnnotations(filepath.Join(dir, name+".atr"))
		must.OK(t, err)
		r := Score(name, ann, NewReference(ann).times(), 360, 650_000, Default())
		for _, s := range []Summary{r.EC57.Summary(), r.Full.Summary()} {
			if s.FN+s.FP != 0 || s.Off != 0 || s.Jit != 0 || s.RRe != 0 {
				t.Errorf("%s against itself: %+v", name, s)
			}
		}
	}
}

// found holds the detector's output for the shared records, as text. Several tests read it.
var found = map[string][]byte{}

// writeDetections stores the detections of all records but without's.
func writeDetections(t *testing.T, refDir, without string) (detDir string) {
	t.Helper()
	detDir = t.TempDir()
	for _, name := range ecgtest.Names {
		if found[name] == nil {
			found[name] = detect(t, filepath.Join(refDir, name))
		}
		if name != without {
			testkit.Write(t, filepath.Join(detDir, name+".txt"), found[name])
		}
	}
	return detDir
}

func detect(t *testing.T, record string) []byte {
	t.Helper()
	text := []byte("# made by a test\n")
	r, err := wfdb.Open(record)
	if err == nil {
		err = r.Beats(0, 0, ecg.DefaultTuning(), ecg.Sink{Beat: func(p ecg.Peak, _ ecg.Beat) error {
			text = fmt.Appendf(text, "%.2f trailing words\n", float64(p.Offset())/1024)
			return nil
		}})
	}
	must.OK(t, err)
	return text
}

// The reference script and this package print the same bytes. The script comes
// with the full collection of ECG records.
func TestEqualsReferenceScript(t *testing.T) {
	if testing.Short() {
		t.Skip("scores every record with two programs")
	}
	data := ecgtest.Dir(t)
	script := ecgtest.File(t, "..", "tools", "score.py")
	python := testkit.NeedProgram(t, "python3")
	refDir := filepath.Join(data, "mitdb")
	detDir := writeDetections(t, refDir, "232")
	recs, missing, err := Dir(refDir, detDir, nil, Default())
	if err != nil || len(missing) != 1 || missing[0] != "232" {
		t.Fatalf("Dir = %v, missing %v, want 232 missing", err, missing)
	}
	for _, full := range []bool{false, true} {
		sheet := filepath.Join(t.TempDir(), "out.csv")
		args := []string{script, refDir, detDir, "--allow-missing", "--csv", sheet}
		if full {
			args = append(args, "--full")
		}
		want, err := exec.Command(python, args...).Output()
		must.OK(t, err)
		_, want, _ = bytes.Cut(want, []byte("\n")) // the line with the directories
		var got bytes.Buffer
		must.OK(t, WriteTable(&got, recs, full, false))
		if got.String() != string(want) {
			t.Errorf("full %v: table differs, got\n%swant\n%s", full, got.String(), want)
		}
		wantCSV := testkit.Read(t, sheet)
		got.Reset()
		if err := csv.NewWriter(&got).WriteAll(Sheet(recs)); err != nil || got.String() != string(wantCSV) {
			t.Errorf("CSV differs: %v, got\n%swant\n%s", err, got.String(), wantCSV)
		}
	}
}

// The expected figures are the script's recorded output for the default detector. They guard the score
// on machines without python3.
func TestScoreOfTheDefaultDetector(t *testing.T) {
	level.SkipIfQuick(t)
	refDir := filepath.Join(ecgtest.Dir(t), "mitdb")
	detDir := writeDetections(t, refDir, "")
	recs, _, err := Dir(refDir, detDir, nil, Default())
	must.OK(t, err)
	g := NewReport(recs).Gross
	for view, want := range map[string][3]int{"ec57": {22636, 66, 25}, "ec57-nop": {20779, 66, 24}, "full": {27045, 73, 35}} {
		if got := [3]int{g[view].TP, g[view].FN, g[view].FP}; got != want {
			t.Errorf("%s: TP FN FP = %v, want %v", view, got, want)
		}
	}
}

// TestDetectionsOfOthers: one list, as detectors and spreadsheets write it.
func TestDetectionsOfOthers(t *testing.T) {
	ann, err := wfdb.AppendAnnotations(nil, []wfdb.Annotation{{Sample: 77, Code: 1}, {Sample: 370, Code: 1}, {Sample: 400, Code: 28}, {Sample: 662, Code: 5}})
	must.OK(t, err)
	for _, c := range []struct{ file, text string }{
		{"a.txt", "77\n370\n662\n"}, {"a.txt", "# found\r\n77.0 N\r\n370 N\r\n\r\n662 V"}, {"a.TXT", "sample,symbol\n77,N\n370,N\n662,V\n"},
		{"a.txt", "    0:00.214       77     N    0    0    0\n    0:01.028      370     N    0    0    0\n    0:01.839      662     V    0    0    0\n"},
		{"a.txt", "\xff\xfe7\x007\x00\n\x003\x007\x000\x00\n\x006\x006\x002\x00"}, {"a.qrs", string(ann)}, {"a.wqrs", string(ann)},
	} {
		dir := t.TempDir()
		testkit.Write(t, filepath.Join(dir, c.file), c.text)
		if det, err := findDetections(dir, "a"); err != nil || !slices.Equal(det, []float64{77, 370, 662}) {
			t.Errorf("%s %q: %v, %v", c.file, c.text, det, err)
		}
	}
}

func TestRefusedDetections(t *testing.T) {
	dir := t.TempDir()
	for _, text := range []string{"x\n", "1\nbirth 1950\n", "1\nNaN\n", "inf\n"} {
		path := testkit.Write(t, filepath.Join(dir, "a.txt"), text)
		if _, err := ReadDetections(path); err == nil {
			t.Errorf("detections %q are accepted", text)
		}
	}
	if _, _, err := Dir(dir, dir, nil, Default()); err == nil {
		t.Error("a directory without annotations is scored")
	}
	_, err := ReadDetections(testkit.Write(t, filepath.Join(dir, "utf-16"), "3\x007\x000\x00\n\x00"))
	must.Is(t, err, bom.ErrZeroBytes)
	if _, err := ReadDetections(filepath.Join(dir, "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing file: %v, want ErrNotExist", err)
	}
}
