package score

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"statnet/ecg/wfdb"
	"statnet/internal/bom"
)

// Record is one record scored in both views.
type Record struct {
	Name       string
	FS         float64
	Detections int
	EC57, Full View
	Want, Got  Rhythm // annotated, detected
}

// IsPaced reports whether a record of the MIT-BIH Arrhythmia Database is one that EC57 leaves out of its summary.
func IsPaced(name string) bool { return slices.Contains([]string{"102", "104", "107", "217"}, name) }

// Score scores detections against a record's annotations. samples 0 means
// unknown.
func Score(name string, ann []wfdb.Annotation, det []float64, fs float64, samples int64, o Options) Record {
	ref := NewReference(ann)
	det = slices.Sorted(slices.Values(det))
	return Record{
		Name: name, FS: fs, Detections: len(det),
		EC57: NewView(ref, det, fs, samples, o.WindowMS, o.LearnS),
		Full: NewView(ref, det, fs, samples, o.WindowMS, 0),
		Want: NewRhythm(ref.times(), ref, fs), Got: NewRhythm(det, ref, fs),
	}
}

// Dir scores the detections of DETDIR against REFDIR/NAME.atr for every name, or for
// every .atr file if names is nil. Records without detections are returned by
// name.
func Dir(refDir, detDir string, names []string, o Options) (recs []Record, missing []string, err error) {
	if names == nil {
		atr, err := filepath.Glob(filepath.Join(refDir, "*.atr"))
		if err != nil {
			return nil, nil, fmt.Errorf("list annotations in %s: %w", refDir, err)
		}
		for _, p := range atr {
			names = append(names, strings.TrimSuffix(filepath.Base(p), ".atr"))
		}
		slices.Sort(names)
	}
	if len(names) == 0 {
		return nil, nil, fmt.Errorf("no .atr files in %s", refDir)
	}
	for _, name := range names {
		det, err := findDetections(detDir, name)
		if errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, name)
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		ann, err := wfdb.ReadAnnotations(filepath.Join(refDir, name+".atr"))
		if err != nil {
			return nil, nil, err
		}
		rate, samples, err := ReadRateAndLength(filepath.Join(refDir, name+".hea"))
		if err != nil {
			return nil, nil, err
		}
		recs = append(recs, Score(name, ann, det, rate, samples, o))
	}
	return recs, missing, nil
}

// ReadRateAndLength returns a record's sampling rate and length. Without a
// header it returns 360 Hz and 0 for an unknown length.
func ReadRateAndLength(path string) (rateHz float64, samples int64, err error) {
	h, err := wfdb.ReadHeader(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 360, 0, nil
	}
	if err != nil {
		return 0, 0, err
	}
	return float64(h.RateMilliHz) / 1000, h.Samples, nil
}

// findDetections reads a record's detections from dir/NAME.txt, or from an
// annotation file as WFDB's detectors write it.
func findDetections(dir, name string) ([]float64, error) {
	det, err := ReadDetections(wfdb.Find(filepath.Join(dir, name+".txt")))
	for _, annotator := range []string{"qrs", "wqrs", "gqrs", "sqrs"} {
		if !errors.Is(err, fs.ErrNotExist) {
			return det, err
		}
		var ann []wfdb.Annotation
		if ann, err = wfdb.ReadAnnotations(filepath.Join(dir, name+"."+annotator)); err == nil {
			for _, b := range NewReference(ann).Beats {
				det = append(det, b.At)
			}
		}
	}
	return det, err
}

// ReadDetections reads one sample index per line: the first number, or the
// second if the first is a time of day as rdann prints it. It skips headings
// and # comments.
func ReadDetections(path string) ([]float64, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read detections: %w", err)
	}
	defer f.Close()
	var det []float64
	in := bufio.NewScanner(bom.NewReader(f))
	for n := 1; in.Scan(); n++ {
		line, _, _ := strings.Cut(in.Text(), "#")
		if strings.ContainsRune(line, 0) {
			return nil, fmt.Errorf("read detections %s: %w", path, bom.ErrZeroBytes)
		}
		cells := strings.FieldsFunc(line, func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(`,;"[]`, c) })
		if len(cells) > 1 && strings.Contains(cells[0], ":") {
			cells = cells[1:]
		}
		if len(cells) == 0 || len(det) == 0 && unicode.IsLetter([]rune(cells[0])[0]) && len(cells[0]) > 3 {
			continue
		}
		v, err := strconv.ParseFloat(cells[0], 64)
		if err != nil || math.IsInf(v, 0) || math.IsNaN(v) {
			return nil, fmt.Errorf("read detections %s:%d: want a sample index, e.g. 370", path, n)
		}
		det = append(det, v)
	}
	if err := in.Err(); err != nil {
		return nil, fmt.Errorf("read detections %s: %w", path, err)
	}
	return det, nil
}

const head = "record       beats      TP    FN    FP      Se%     PPV%      F1%    DER%     off    jit    RRe   RR95"

func formatRow(name string, s Summary) string {
	return fmt.Sprintf("%-10s %7d %7d %5d %5d %8s %8s %8s %7s %7s %6s %6s %6s", name, s.Beats, s.TP, s.FN, s.FP,
		formatFixed(100*s.Se, 3), formatFixed(100*s.PPV, 3), formatFixed(100*s.F1, 3), formatFixed(100*s.DER, 3),
		formatFixed(s.Off, 1), formatFixed(s.Jit, 2), formatFixed(s.RRe, 2), formatFixed(s.RR95, 2))
}

func formatFixed(x Number, digits int) string {
	if math.IsNaN(float64(x)) {
		return "nan"
	}
	return strconv.FormatFloat(float64(x), 'f', digits, 64)
}

// WriteTable prints the records in one view, the pooled figures of both views,
// and the errors in heart rate and RMSSD. If summary is set, it omits the
// records.
func WriteTable(w io.Writer, recs []Record, full, summary bool) error {
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, head)
	for _, r := range recs {
		if !summary {
			fmt.Fprintln(out, formatRow(r.Name, r.view(full).Summary()))
		}
	}
	for _, g := range grossLines(recs) {
		fmt.Fprintf(out, "%s  avg Se %s PPV %s worst F1 %s\n", formatRow("G:"+g.name, g.Summary),
			formatFixed(100*g.AvgSe, 3), formatFixed(100*g.AvgPPV, 3), formatFixed(100*g.WorstF1, 2))
	}
	if s, ok := statsOf(recs); ok {
		fmt.Fprintf(out, "# per-record statistics: |HR error| mean %.2f max %.2f bpm; |RMSSD error| median %.1f%% max %.0f%%\n",
			s.HRMean, s.HRMax, 100*s.RMSSDMedian, 100*s.RMSSDMax)
	}
	fmt.Fprintln(out, "# ec57-nop: paced records 102 104 107 217 left out, as EC57 does")
	return out.Flush()
}

func (r Record) view(full bool) View {
	if full {
		return r.Full
	}
	return r.EC57
}

type namedGross struct {
	name string
	Gross
}

// grossLines pools the records, once without the paced ones.
func grossLines(recs []Record) []namedGross {
	var ec57, nop, full []View
	for _, r := range recs {
		ec57, full = append(ec57, r.EC57), append(full, r.Full)
		if !IsPaced(r.Name) {
			nop = append(nop, r.EC57)
		}
	}
	var out []namedGross
	for _, g := range []struct {
		name  string
		views []View
	}{{"ec57", ec57}, {"ec57-nop", nop}, {"full", full}} {
		if len(g.views) > 0 {
			out = append(out, namedGross{g.name, Pool(g.views)})
		}
	}
	return out
}

// Stats holds the errors in the heart rate and RMSSD that a gateway would
// report from the detected beats.
type Stats struct {
	HRMean      float64 `json:"hr_abs_err_mean"`
	HRMax       float64 `json:"hr_abs_err_max"`
	RMSSDMedian float64 `json:"rmssd_rel_err_median"`
	RMSSDMax    float64 `json:"rmssd_rel_err_max"`
}

func statsOf(recs []Record) (s Stats, ok bool) {
	var hr, rm []float64
	for _, r := range recs {
		if !math.IsNaN(r.Got.HR) {
			hr = append(hr, math.Abs(r.Got.HR-r.Want.HR))
		}
		if !math.IsNaN(r.Got.RMSSD) && r.Want.RMSSD > 0 {
			rm = append(rm, math.Abs(r.Got.RMSSD/r.Want.RMSSD-1))
		}
	}
	if len(hr) == 0 || len(rm) == 0 {
		return s, false
	}
	return Stats{mean(hr), slices.Max(hr), percentile(rm, 0.5), slices.Max(rm)}, true
}

// MarshalJSON writes null for a figure that does not exist.
func (n Number) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(n)) || math.IsInf(float64(n), 0) {
		return []byte("null"), nil
	}
	return json.Marshal(float64(n))
}
