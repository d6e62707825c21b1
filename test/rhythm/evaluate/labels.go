package evaluate

import (
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"statnet/ecg/score"
	"statnet/ecg/wfdb"
)

// Database is the PhysioNet collection that a record belongs to. It determines
// which events are annotated.
type Database string

// The databases.
const (
	Arrhythmia  Database = "mitdb"    // MIT-BIH Arrhythmia: every beat has its class
	Malignant   Database = "vfdb"     // MIT-BIH Malignant Ventricular Ectopy: rhythms only
	Creighton   Database = "cudb"     // beats without class, and the bounds of fibrillation
	NoiseStress Database = "stress"   // records of Arrhythmia with noise added
	NoiseOnly   Database = "noise"    // noise without an ECG or annotations
	Monitors    Database = "monitors" // disturbed bedside monitors: beats without class
)

var databases = map[Database]*regexp.Regexp{
	Arrhythmia: regexp.MustCompile(`^[12]\d\d$`), Malignant: regexp.MustCompile(`^[46]\d\d$`), Creighton: regexp.MustCompile(`^cu\d\d$`),
	NoiseStress: regexp.MustCompile(`^\d{3}e[\d_]\d$`), NoiseOnly: regexp.MustCompile(`^(bw|em|ma)$`), Monitors: regexp.MustCompile(`^\d{4,5}$`),
}

// Class is what a label says about the origin of a beat.
type Class uint8

// The classes.
const (
	Other       Class = iota // supraventricular or paced
	Ventricular              // V, E and r
	Fusion                   // F, and a flutter wave
	Unknown                  // Q
)

// Annotation codes that only this package needs.
const (
	codeFusion      = 6
	codeEscape      = 10
	codeUnknown     = 13
	codeRhythm      = 28
	codeFlutterWave = 31
	codeROnT        = 41
)

var classes = map[uint8]Class{wfdb.CodePVC: Ventricular, codeEscape: Ventricular, codeROnT: Ventricular,
	codeFusion: Fusion, codeFlutterWave: Fusion, codeUnknown: Unknown}

// LabelledBeat is a beat with its class.
type LabelledBeat struct {
	At    float64 // seconds
	Class Class
}

// LabelledRhythm is a stretch with one rhythm, such as "N", "VT" or "ASYS". Labelled noise continues a rhythm.
type LabelledRhythm struct {
	Span
	Name string
}

// Labels is what the annotations of one record say about events.
type Labels struct {
	Name     string // without a suffix "_130"
	Database Database
	Seconds  float64

	Beats   []LabelledBeat // ascending
	Rhythms []LabelledRhythm
	Noise   Spans // labelled in place of a rhythm
	Flutter Spans // flutter or fibrillation between "[" and "]"

	Ventricular Spans // Flutter, and the rhythms VT, VF, VFIB and VFL
	Sustained   Spans // 30 s or more of Ventricular, joined over 5 s
	Runs        Spans // four or more ventricular beats in a row, at 100/min or more
	Salvos      Spans // three or more ventricular or fusion beats in a row at any rate, and Ventricular
	Asystole    Spans // the rhythm ASYS for more than 3 s
	Gaps        Spans // intervals of more than 2.8 s, outside Flutter
	Pauses      Spans // those of more than 3 s
}

// identify returns the name of the record at path and its database, or "" for an unknown one.
func identify(path string) (name string, _ Database) {
	name = strings.TrimSuffix(filepath.Base(path), "_130")
	for database, pattern := range databases {
		if pattern.MatchString(name) {
			return name, database
		}
	}
	return name, ""
}

// ReadLabels reads the labels of the record at path, which has no extension. With a hz other
// than 0, their times are rounded as in a copy of the record at that sampling rate.
func ReadLabels(path string, hz int) (*Labels, error) {
	l := &Labels{}
	if l.Name, l.Database = identify(path); l.Database == "" {
		return nil, fmt.Errorf("read labels of %s: the name belongs to no known database", path)
	}
	own, samples, err := score.ReadRateAndLength(path + ".hea")
	if err != nil {
		return nil, err
	}
	var ann []wfdb.Annotation
	if l.Database != NoiseOnly {
		if ann, err = wfdb.ReadAnnotations(path + ".atr"); err != nil {
			return nil, err
		}
	}
	rate := own
	if hz != 0 {
		rate = float64(hz)
	}
	l.Seconds = math.Ceil(float64(samples)*rate/own) / rate
	l.collect(ann, func(a wfdb.Annotation) float64 { return math.RoundToEven(float64(a.Sample)*rate/own) / rate })
	l.deriveEpisodes()
	l.deriveFromBeats()
	return l, nil
}

// collect sorts annotations into beats, rhythms, noise and flutter. Each span lasts to the
// record's end until a later annotation closes it.
func (l *Labels) collect(ann []wfdb.Annotation, seconds func(wfdb.Annotation) float64) {
	for _, a := range ann {
		rest := Span{seconds(a), l.Seconds}
		switch {
		case a.IsBeat() || a.Code == codeFlutterWave:
			l.Beats = append(l.Beats, LabelledBeat{rest.From, classes[a.Code]})
		case a.Code == wfdb.CodeVFOn:
			l.Flutter = append(l.Flutter, rest)
		case a.Code == wfdb.CodeVFOff:
			closeSpans(l.Flutter, rest.From)
		case a.Code == codeRhythm:
			text, _, _ := strings.Cut(a.Aux, "\x00")
			l.changeRhythm(text, rest)
		}
	}
	l.Flutter = l.Flutter.Merge(0)
}

func closeSpans(spans Spans, at float64) {
	for i := range spans {
		spans[i].To = min(spans[i].To, at)
	}
}

func (l *Labels) changeRhythm(text string, rest Span) {
	closeSpans(l.Noise, rest.From)
	switch name, isRhythm := strings.CutPrefix(text, "("); {
	case text == "(NOISE":
		l.Noise = append(l.Noise, rest)
	case isRhythm:
		if n := len(l.Rhythms); n > 0 {
			l.Rhythms[n-1].To = rest.From
		}
		l.Rhythms = append(l.Rhythms, LabelledRhythm{rest, name})
	}
}

func (l *Labels) deriveEpisodes() {
	for i := range l.Rhythms {
		for _, f := range l.Flutter {
			// Creighton does not close a rhythm's label when the end of fibrillation ends it.
			if r := &l.Rhythms[i]; l.Database == Creighton && f.To > r.From {
				r.To = min(r.To, f.To)
			}
		}
	}
	l.Ventricular = slices.Concat(l.Flutter, l.RhythmSpans("VT", "VF", "VFIB", "VFL")).Merge(0)
	l.Sustained = l.Ventricular.Merge(5).where(func(s Span) bool { return s.Length() >= 30 })
	l.Asystole = l.RhythmSpans("ASYS").Merge(0).where(func(s Span) bool { return s.Length() > 3 })
}

// RhythmSpans returns where one of the named rhythms is labelled.
func (l *Labels) RhythmSpans(names ...string) (spans Spans) {
	for _, r := range l.Rhythms {
		if slices.Contains(names, r.Name) {
			spans = append(spans, r.Span)
		}
	}
	return spans
}

func (l *Labels) deriveFromBeats() {
	l.forStreaks(func(s Span, beats int) {
		if beats >= 4 && s.Length() <= 0.6*float64(beats-1) {
			l.Runs = append(l.Runs, s)
		}
	}, Ventricular)
	l.Salvos = slices.Clone(l.Ventricular)
	l.forStreaks(func(s Span, beats int) {
		if beats >= 3 {
			l.Salvos = append(l.Salvos, s)
		}
	}, Ventricular, Fusion)
	for i := 1; i < len(l.Beats) && l.Database != Creighton; i++ {
		if s := (Span{l.Beats[i-1].At, l.Beats[i].At}); s.Length() > 2.8 && l.Flutter.Cover(s) == 0 {
			l.Gaps = append(l.Gaps, s)
		}
	}
	l.Pauses = l.Gaps.where(func(s Span) bool { return s.Length() > 3 })
}

// forStreaks visits every maximal run of beats of the given classes.
func (l *Labels) forStreaks(visit func(s Span, beats int), of ...Class) {
	for first := 0; first < len(l.Beats); first++ {
		end := first
		for end < len(l.Beats) && slices.Contains(of, l.Beats[end].Class) {
			end++
		}
		if end > first {
			visit(Span{l.Beats[first].At, l.Beats[end-1].At}, end-first)
			first = end
		}
	}
}

// HasBeatClasses reports whether ventricular beats and runs are scored on the record. Unlike
// EC57, that includes paced records.
func (l *Labels) HasBeatClasses() bool {
	return l.Database == Arrhythmia || l.Database == NoiseStress
}

// Patient names the person or noise source behind the record, for cross-validation.
func (l *Labels) Patient() string {
	switch {
	case l.Database == NoiseStress:
		return l.Name[:3]
	case l.Name == "202": // 201 and 202 come from one tape
		return "201"
	}
	return l.Name
}
