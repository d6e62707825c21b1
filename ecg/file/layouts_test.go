package file_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"statnet/ecg/table"
)

// column is a heading and its cells, with decimal points.
type column struct {
	heading string
	cells   []string
	quoted  bool // its cells are no numbers
}

// specimen is a generated file and all that is known about it.
type specimen struct {
	*dice
	series
	headings string // true, absent or foreign
	columns  []column
	main     int  // index of the column with the series
	timed    bool // a column has times
	rateLine bool // the file states the sampling rate

	name         string
	data         []byte
	given, truth table.Options // the user's initial options, and the complete correct ones
}

// newSpecimen writes a random series in a random layout; the seed decides both.
func newSpecimen(seed uint64) *specimen {
	s := &specimen{dice: &dice{Rand: rand.New(rand.NewPCG(seed, 39))}}
	s.headings = choose(s.dice, "headings", "true", "true", "absent", "foreign")
	switch s.truth.Content = choose(s.dice, "content", table.RR, table.RR, table.RR, table.RR, table.Beats, table.ECG, table.ECG); s.truth.Content {
	case table.RR:
		s.layIntervals()
	case table.Beats:
		s.layBeats()
	default:
		s.layECG()
	}
	s.pack()
	return s
}

// add inserts a column of n numbers, before or behind those that exist.
func (s *specimen) add(heading, foreign string, n, decimals int, value func(i int) float64) {
	c := column{heading: heading}
	for i := range n {
		c.cells = append(c.cells, strconv.FormatFloat(value(i), 'f', decimals, 64))
	}
	s.insert(c, foreign, s.IntN(2) == 0)
}

func (s *specimen) insert(c column, foreign string, front bool) {
	if s.headings != "true" {
		c.heading = foreign
	}
	if front && len(s.columns) > 0 {
		s.columns, s.main = slices.Insert(s.columns, 0, c), s.main+1
	} else {
		s.columns = append(s.columns, c)
	}
}

// maybe decides whether a file has a feature that one file in n has.
func (s *specimen) maybe(feature string, n int) bool {
	there := s.IntN(n) == 0
	if there {
		s.choices = append(s.choices, feature)
	}
	return there
}

func (s *specimen) layIntervals() {
	n := choose(s.dice, "n", 8, 25, 60, 60, 300, 300, 1500)
	if s.maybe("beyond 64 KiB", 40) {
		n = 15_000
	}
	s.rr = drawIntervals(s.dice, n)
	name := oneOf(s.dice, "RR", "rr", "RR-interval", "IBI", "NN", "R-R")
	unit, perMS, decimals := choose(s.dice, "unit", "ms", "ms", "ms", "s", "s", "samples"), 1.0, oneOf(s.dice, 0, 0, 2)
	switch {
	case unit == "s":
		perMS, decimals = 0.001, oneOf(s.dice, 3, 6)
	case unit == "samples" && s.headings == "true": // without a heading, nothing tells samples from milliseconds
		s.given.RateHz = choose(s.dice, "rate", 128., 250, 360, 500)
		s.truth.RateHz, perMS, decimals = s.given.RateHz, s.given.RateHz/1000, 0
		for i, rr := range s.rr {
			s.rr[i] = math.Round(rr*perMS) / perMS
		}
	default:
		unit = "ms"
	}
	if unit != "samples" {
		s.truth.Unit = unit
	}
	if unit == "samples" || s.IntN(2) == 0 {
		name = fmt.Sprintf(oneOf(s.dice, "%s_%s", "%s [%s]", "%s (%s)"), name, unit)
	}
	s.add(name, oneOf(s.dice, "odstęp", "間隔", "value"), n, decimals, func(i int) float64 { return s.rr[i] * perMS })
	if s.maybe("heart rate", 3) {
		s.add(oneOf(s.dice, "HR", "bpm", "Heart rate"), "tętno", n, 0, func(i int) float64 { return 60_000 / s.rr[i] })
	}
	if s.maybe("altitude", 8) {
		s.add("Altitude", "wysokość", n, 1, func(i int) float64 { return 640 + 30*math.Sin(float64(i)/40) })
	}
	peaks := s.peaks()[choose(s.dice, "stamped", 1, 1, 0):] // at the interval's end or at its beginning
	if s.maybe("sent once a second", 6) {
		peaks = s.peaks()[1:]
		for i, at := range peaks {
			peaks[i] = 990*math.Ceil(at/990) + at/1e3 // as a strap does; a message may hold several intervals
		}
	}
	s.addBookkeeping(n, 3, func(i int) float64 { return peaks[i] })
}

func (s *specimen) layBeats() {
	s.rr = drawIntervals(s.dice, choose(s.dice, "n", 12, 60, 300))
	peaks, offset := s.peaks(), choose(s.dice, "offset", 0., 0, 3.6e6, 1.7733e12)
	s.truth.Unit = choose(s.dice, "unit", "s", "ms")
	perMS, decimals := 1.0, 0
	if s.truth.Unit == "s" {
		perMS, decimals = 0.001, 3
	}
	s.add(oneOf(s.dice, "R peak", "beat time", "time")+" ("+s.truth.Unit+")", "uderzenie", len(peaks), decimals, func(i int) float64 { return (peaks[i] + offset) * perMS })
}

func (s *specimen) layECG() {
	s.rr = drawIntervals(s.dice, 14)
	s.rateHz = choose(s.dice, "rate", 100., 125, 128, 130, 200, 250, 250, 256, 360, 500)
	if s.maybe("fast", 12) {
		s.rateHz = choose(s.dice, "rate", 1000., 1024, 2000)
	}
	s.uv = s.sample(s.dice, pqrst, choose(s.dice, "noise", 3., 15))
	n, sign, offset := len(s.uv), choose(s.dice, "sign", 1., 1, 1, -1), choose(s.dice, "offset", 0., 0, 500, 1500, 2500, -3000)
	unit, perUV, decimals := choose(s.dice, "unit", "uV", "mV", "counts"), 1.0, 0
	name := oneOf(s.dice, "ECG", "ecg", "EKG", "II", "V5", "Lead I", "MLII")
	switch s.truth.Unit = unit; unit {
	case "mV":
		perUV, decimals = 0.001, 3
	case "counts":
		perUV, offset, s.truth.Unit = 0.4, choose(s.dice, "zero", 512., 1024, 2048, 32768)/0.4, ""
	}
	if unit != "counts" && s.IntN(2) == 0 {
		if name += " [" + unit + "]"; s.headings == "true" {
			s.spanUV = slices.Max(s.uv) - slices.Min(s.uv)
		}
	}
	s.add(name, oneOf(s.dice, "sygnał", "心電図", "value"), n, decimals, func(i int) float64 { return (sign*s.uv[i] + offset) * perUV })
	if s.maybe("pulse wave", 3) {
		wave := s.sample(s.dice, pulseWave, 2)
		s.add(oneOf(s.dice, "PLETH", "PPG", "ABP"), "fala", n, decimals, func(i int) float64 { return (wave[i] + offset) * perUV })
	}
	if s.maybe("breathing", 6) {
		s.add("RESP", "oddech", n, 3, func(i int) float64 { return 0.8 + 0.4*math.Sin(1.5*float64(i)/s.rateHz) })
	}
	s.addBookkeeping(n, 6, func(i int) float64 { return 1000 * float64(i) / s.rateHz })
	if s.truth.RateHz = s.rateHz; !s.timed {
		if s.rateLine = s.maybe("rate in the file", 2); !s.rateLine && s.maybe("rate given", 2) {
			s.given.RateHz = s.rateHz
		}
	}
}

// addBookkeeping may add a constant, times and a counter; at returns the time of a row in milliseconds.
func (s *specimen) addBookkeeping(n, decimals int, at func(i int) float64) {
	if s.maybe("constant", 8) {
		level := oneOf(s.dice, 0., 1, 97, 1000)
		s.add("status", "stan", n, 0, func(int) float64 { return level })
	}
	if s.timed = s.IntN(2) == 0; s.timed {
		s.addTimes(n, decimals, at)
	}
	if s.maybe("counter", 4) {
		c, from := column{heading: oneOf(s.dice, "index", "sample", "No")}, oneOf(s.dice, 0, 1, 700)
		for i := range n {
			c.cells = append(c.cells, strconv.Itoa(from+i))
		}
		s.insert(c, "lp", true)
	}
}

func (s *specimen) addTimes(n, decimals int, at func(i int) float64) {
	form := choose(s.dice, "times", "s", "s", "ms", "negative", "unix s", "unix ms", "iso", "time of day")
	start := time.Date(2026, 3, 12, oneOf(s.dice, 9, 23), 59, 50, 0, time.UTC)
	c := column{heading: oneOf(s.dice, "time", "Timestamp", "Zeit"), quoted: form == "iso" || form == "time of day"}
	fraction := ".000000"[:1+decimals]
	for i := range n {
		ms := at(i)
		cell, then := "", start.Add(time.Duration(ms*1e6))
		switch form {
		case "s":
			cell = strconv.FormatFloat(ms/1000, 'f', decimals, 64)
		case "negative":
			cell = strconv.FormatFloat(ms/1000-5, 'f', decimals, 64)
		case "ms":
			cell = strconv.FormatFloat(ms, 'f', decimals-3, 64)
		case "unix s":
			cell = strconv.FormatFloat(float64(then.UnixMicro())/1e6, 'f', decimals, 64)
		case "unix ms":
			cell = strconv.FormatInt(then.UnixMilli(), 10)
		case "iso":
			cell = then.Format("2006-01-02T15:04:05" + fraction + "Z")
		default:
			cell = then.Format("15:04:05" + fraction)
		}
		c.cells = append(c.cells, cell)
	}
	s.insert(c, "czas", s.IntN(4) > 0)
	if s.uv == nil && s.maybe("newest first", 8) {
		for _, c := range s.columns {
			slices.Reverse(c.cells)
		}
	}
}
