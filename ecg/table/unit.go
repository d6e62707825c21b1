package table

import (
	"slices"
	"strings"
)

// unit is what the numbers of a column mean; "" is unknown.
type unit string

// unitSize holds the size of each unit in nanoseconds or microvolts.
var unitSize = map[unit]float64{"ns": 1, "us": 1e3, "ms": 1e6, "s": 1e9, "min": 60e9, "h": 3600e9, "d": 86_400e9, "uV": 1, "mV": 1e3, "V": 1e6}

func (u unit) volts() bool   { return strings.HasSuffix(string(u), "V") }
func (u unit) seconds() bool { return u != "" && !u.volts() }

func (u unit) name() string {
	return map[unit]string{"": "samples", "ns": "nanoseconds", "us": "microseconds", "ms": "milliseconds", "s": "seconds", "min": "minutes", "h": "hours", "d": "days", "uV": "microvolts", "mV": "millivolts", "V": "volts"}[u]
}

// spellings of units in headers, in small letters and without a micro sign.
var spellings = map[string]unit{
	"ns": "ns", "nsec": "ns", "nanoseconds": "ns", "us": "us", "usec": "us", "microseconds": "us",
	"ms": "ms", "msec": "ms", "msecs": "ms", "millisec": "ms", "millisecond": "ms", "milliseconds": "ms", "s": "s", "sec": "s", "secs": "s", "second": "s", "seconds": "s",
	"uv": "uV", "mcv": "uV", "microvolt": "uV", "microvolts": "uV", "mv": "mV", "millivolt": "mV", "millivolts": "mV", "v": "V", "volt": "V", "volts": "V",
}

var micro = strings.NewReplacer("µ", "u", "μ", "u", "\xb5", "u")

// words splits a heading into lower-case words: "RR-Interval [ms]" is rr,
// interval, ms. Consecutive single letters are joined: "R-R" is rr.
func words(cell []byte) (out []string) {
	text := micro.Replace(strings.ToLower(string(cell)))
	letters := false
	for _, w := range strings.FieldsFunc(text, func(c rune) bool { return !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c > 127) }) {
		if len(w) == 1 && letters {
			out[len(out)-1] += w
			continue
		}
		out, letters = append(out, w), len(w) == 1
	}
	return out
}

// role is the kind of data that a column's heading declares.
type role int

const (
	unknown role = iota
	isTime
	isInterval
	isECG
	isOther // a column that is none of them: heart rates, flags
	isPeak  // heartbeats, in time or as numbers of samples
	isPlace // numbers of samples
)

const timeWords = "time timestamp date datetime clock elapsed since t zeit uhrzeit datum temps heure hora tiempo"

// roles maps words of headings, in the languages of common software, to roles.
// The first match wins.
var roles = []struct {
	role  role
	words string
}{
	{isInterval, "rr ibi nn nni rri ppi rrinterval rrintervals rrintervalle rrms"},
	{isPeak, "peak peaks rpeak rpeaks"},
	{isECG, "ecg ekg lead ableitung mlii voltage waveform"},
	{isTime, timeWords + " secs seconds"},
	{isPlace, "sample samples index idx no nr nseq"},
	{isOther, "hr bpm heart rate pulse puls flags"},
}

// heading returns the role and unit that a heading cell declares.
func heading(cell []byte) (r role, u unit) {
	w := words(cell)
	for i, word := range w {
		if v, ok := spellings[word]; ok {
			u = v
		}
		w[i] = strings.TrimRight(word, "0123456789") // rr1, rr2
	}
	if strings.HasPrefix(strings.Join(w, ""), "pulselength") {
		return isInterval, u
	}
	for _, r := range roles {
		if slices.ContainsFunc(w, func(word string) bool { return word != "" && slices.Contains(strings.Fields(r.words), word) }) {
			return r.role, u
		}
	}
	if u.volts() {
		return isECG, u
	}
	return unknown, u
}
