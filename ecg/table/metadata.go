package table

import (
	"bytes"
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// metadata holds what the lines above the data declare about it.
type metadata struct {
	rateHz   float64
	unit     unit
	perCount float64 // microvolts, if the numbers are those of a converter
	signal   string  // what a label calls them, if that is an ECG or another known signal; in small letters
}

func (a metadata) namesECG() bool { return a.signal == "ecg" || a.signal == "ekg" }

// namesOther reports whether a label declares a signal that is no ECG.
func (a metadata) namesOther() bool { return a.signal != "" && !a.namesECG() }

// A sampling rate is recognised by its value, in any language ("511,562 Hertz",
// "4 msec/sample", "Interval= 4 ms", a cell "0.004 sec"), or by its name, which
// may be in JSON inside a comment.
var (
	hertz   = regexp.MustCompile(`(?i)([0-9]+(?:[.,][0-9]+)?)\s*(?:(k)?hz\b|hertz|sps\b|samples?\s*(?:/|per)\s*s)`)
	period  = regexp.MustCompile(`(?i)([0-9]+(?:[.,][0-9]+)?)\s*([a-z]+)\s*(?:/|per)\s*sample|^\W*(?:(?:sampl\w* )?interval\W*)?([0-9]+(?:[.,][0-9]+)?)\s*([mun]?s\w*)\W*(?:$|[,;\t])`)
	named   = regexp.MustCompile(`(?i)(?:rate|fr[eé][qc]\w*|\bfs)(?:[ _]?hz)?[\s"')\]]*(?:[\[(]hz[\])])?\s*(?::=|[:=,;\t ])\s*"?([0-9]+(?:[.,][0-9]+)?)`)
	scaling = regexp.MustCompile(`(?i)scaling factor\W+([1-9][0-9]*(?:\.[0-9]+)?)`)
	// notSampled matches rates and frequencies other than the sampling rate.
	notSampled = regexp.MustCompile(`(?i)heart|hr\b|pul[sc]|resp|band|filt|notch|pass|cut|mains|interpol|refresh|baud`)
)

// parseMetadata returns a, updated with the declarations in lines such as
// "Sample Rate,512 hertz", "Unit: mV" and "Label: ECG".
func parseMetadata(a metadata, lines [][]byte) metadata {
	text := strings.ReplaceAll(micro.Replace(string(bytes.Join(lines, []byte("\n")))), `, "`, "\n") // a member of JSON is a line
	for line := range strings.SplitSeq(text, "\n") {
		if !strings.ContainsFunc(line, unicode.IsLetter) {
			continue
		}
		if hz, sure := rateIn(line); hz > 0 && (sure || a.rateHz == 0) {
			a.rateHz = hz
		}
		if m := scaling.FindStringSubmatch(line); m != nil {
			a.perCount = 1000 / parseDecimal(m[1]) // so many are a millivolt
		}
		cells := strings.FieldsFunc(line, func(c rune) bool { return strings.ContainsRune(",;:=\t", c) })
		if len(cells) == 0 {
			continue
		}
		value, key := words([]byte(cells[len(cells)-1])), strings.ToLower(cells[0])
		namesUnit := strings.Contains(key, "unit") || strings.Contains(key, "einheit")
		if namesUnit && !a.unit.volts() {
			a.unit = cmp.Or(fractionIn(line), a.unit)
		}
		if len(value) != 1 || len(value[0]) < 2 && len(cells) == 1 {
			continue
		}
		if len(cells) > 1 && hasWord(words([]byte(key)), "label labels signal channel sensor") {
			if a.signal = value[0]; !a.namesECG() && !namesOtherSignal(value) {
				a.signal = ""
			}
		}
		if u := spellings[value[0]]; u.volts() || u != "" && namesUnit {
			a.unit = u
		}
	}
	return a
}

// rateIn returns the sampling rate in a line, or 0. sure reports whether the
// line names it as one; an unnamed rate must lie in the range of an ECG's.
func rateIn(line string) (hz float64, sure bool) {
	if notSampled.MatchString(line) {
		return 0, false
	}
	called := named.FindStringSubmatch(line)
	if m := hertz.FindStringSubmatch(line); m != nil {
		hz = parseDecimal(m[1])
		if m[2] != "" {
			hz *= 1000
		}
	} else if m := period.FindStringSubmatch(line); m != nil {
		hz = 1e9 / (parseDecimal(cmp.Or(m[1], m[3])) * unitSize[spellings[strings.ToLower(cmp.Or(m[2], m[4]))]])
	} else if called != nil {
		hz = parseDecimal(called[1])
	}
	sure = called != nil || strings.Contains(strings.ToLower(line), "sampl")
	if math.IsInf(hz, 0) || !sure && !(hz >= minRate && hz <= maxRate) {
		return 0, false
	}
	return hz, sure
}

// parseDecimal parses a number with a decimal point or comma.
func parseDecimal(text string) float64 {
	v, _ := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	return v
}

// border detects the start of a section: a line "[Title]", or a line without
// numbers after a blank one.
type border struct{ blank bool }

func (b *border) startsSection(line []byte) bool {
	if !b.blank && beginsWhole(line) {
		return false
	}
	line = bytes.Trim(line, " ,;|\t")
	after := b.blank
	if b.blank = len(line) == 0; b.blank || isNote(line) || !after && line[0] != '[' || numeric(line) {
		return false
	}
	return line[0] == '[' && line[len(line)-1] == ']' || after && !slices.ContainsFunc(bytes.FieldsFunc(line, isSeparator), numeric)
}

func isSeparator(c rune) bool { return strings.ContainsRune(",;:=|\t \"", c) }
