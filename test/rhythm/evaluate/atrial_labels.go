package evaluate

import (
	"encoding/csv"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"statnet/ecg"
	"statnet/ecg/score"
	"statnet/ecg/wfdb"
)

// AtrialSet is a database on which atrial fibrillation (AF) and supraventricular ectopy are scored.
type AtrialSet struct {
	Name string
	Dirs []string // below the data directory
	ECG  bool     // otherwise only the times of the beats are known
}

// AtrialSets are the development sets.
var AtrialSets = []AtrialSet{
	{"afdb", []string{"af"}, false}, {"ltafdb", []string{"atrial/ltafdb"}, false},
	{"mitdb", []string{"ecg/mitdb", "events/mitdb"}, true}, {"cpsc2021", []string{"atrial/cpsc2021"}, true}, {"qtdb", []string{"atrial/qtdb"}, true},
}

// AtrialLabels is what the annotations of one record say about the atria. A record without rhythm labels has no AF.
type AtrialLabels struct {
	Labels        // only the name, the length, the beats and the rhythms
	Path   string // without extension

	AF, AtrialFlutter Spans  // ascending
	Supraventricular  []bool // by beat: it is labelled A, a, J or S
}

// Read returns the labels of the set's records, always in the same order.
func (s AtrialSet) Read(dataDir string) (all []*AtrialLabels, _ error) {
	for _, dir := range s.Dirs {
		dir = filepath.Join(dataDir, filepath.FromSlash(dir))
		files, err := os.ReadDir(dir)
		if err != nil {
			return nil, fmt.Errorf("list the records of %s: %w", s.Name, err)
		}
		for _, f := range files {
			name, extension, _ := strings.Cut(f.Name(), ".")
			l := &AtrialLabels{Name: name, Path: filepath.Join(dir, name)}
			switch extension {
			case "atr":
				err = l.readAnnotations(s.ECG)
			case "rhythm.csv":
				err = l.readLists()
			default:
				continue
			}
			if err != nil {
				return nil, fmt.Errorf("read labels of %s: %w", l.Path, err)
			}
			l.AF, l.AtrialFlutter = l.RhythmSpans("AFIB").Merge(0), l.RhythmSpans("AFL").Merge(0)
			all = append(all, l)
		}
	}
	return all, nil
}

// supraventricularCodes are the annotation codes of a, J, A and S.
var supraventricularCodes = []uint8{4, 7, 8, 9}

func (l *AtrialLabels) readAnnotations(hasECG bool) error {
	rate, samples, err := score.ReadRateAndLength(l.Path + ".hea")
	if err != nil {
		return err
	}
	ann, err := wfdb.ReadAnnotations(l.Path + ".atr")
	if err != nil {
		return err
	}
	l.Seconds = float64(samples) / rate
	seconds := func(a wfdb.Annotation) float64 { return float64(a.Sample) / rate }
	for _, a := range ann {
		if !a.IsBeat() {
			continue
		}
		if l.Supraventricular = append(l.Supraventricular, slices.Contains(supraventricularCodes, a.Code)); !hasECG {
			l.Seconds = seconds(a)
		}
	}
	l.collect(slices.DeleteFunc(ann, func(a wfdb.Annotation) bool { return !a.IsBeat() && (a.Code != codeRhythm || seconds(a) >= l.Seconds) }), seconds)
	return nil
}

// readLists reads the tables "time_ms,rr_ms" and "from_ms,rhythm".
func (l *AtrialLabels) readLists() error {
	err := forRows(l.Path+".csv", func(at float64, _ string) { l.Beats, l.Seconds = append(l.Beats, LabelledBeat{At: at}), at })
	if err != nil {
		return err
	}
	return forRows(l.Path+".rhythm.csv", func(at float64, rhythm string) {
		if at < l.Seconds {
			l.changeRhythm("("+rhythm, Span{at, l.Seconds})
		}
	})
}

// forRows visits the rows of a table with a heading, of which the first column holds milliseconds.
func forRows(path string, visit func(seconds float64, last string)) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	for i := 1; i < len(rows) && err == nil; i++ {
		var ms float64
		if ms, err = strconv.ParseFloat(rows[i][0], 64); err == nil {
			visit(ms/1000, rows[i][len(rows[i])-1])
		}
	}
	return err
}

// Patient names the person behind the record within its set. CPSC 2021 names a record data_PATIENT_NUMBER.
func (l *AtrialLabels) Patient() string {
	if i := strings.LastIndexByte(l.Name, '_'); i >= 0 {
		return l.Name[:i]
	}
	return l.Labels.Patient()
}

// Listed returns labelled beat i as a list of intervals gives it.
func (l *AtrialLabels) Listed(i int) ecg.Beat {
	ms := func(i int) int64 { return int64(math.Round(1000 * l.Beats[i].At)) }
	return ecg.Beat{At: 1000 * ms(i), RR: int32(ms(i) - ms(max(i-1, 0)))}
}
