// Package rrlists generates lists of RR intervals with ordinary physiology under ordinary headings.
package rrlists

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
)

// List is a generated file and the intervals in it.
type List struct {
	Physiology string
	Heading    string // "" for none
	Declared   bool   // the heading names intervals or their unit
	Text       string
	Intervals  []int // milliseconds

	Faults map[int][]string // impossible numbers, by the index of the interval that they precede
}

// Sum returns the sum of the intervals.
func (l List) Sum() (sum int) {
	for _, ms := range l.Intervals {
		sum += ms
	}
	return sum
}

// String describes the list for a test's report.
func (l List) String() string {
	return fmt.Sprintf("%s, %d intervals under %q, %.40q", l.Physiology, len(l.Intervals), l.Heading, l.Text)
}

// Headings as people and programs write them, with and without a declaration.
var (
	declaring = []string{
		"RR", "RR (ms)", "IBI", "rr_ms", "R-R interval", "NN", "RR-Intervall [ms]", "Interval (ms)", "RR VO2 max test", "VO2 max RR", "IBI_LF", "RR_SD",
		"RR Max", "RR long range run", "RR 5 min rest", "RR supine", "RR day 2", "Sampling rate: 250 Hz\nRR", "Sensor: PPG\nIBI",
	}
	silent = []string{"", "", "", "", "", "", "value", "VO2 max test", "Max", "morning", "# exported 2026-03-04", "Sampling rate: 128 Hz", "Sensor: PPG"}
)

// New returns the list of a seed.
func New(seed uint64) List { return generate(seed, false) }

// WithFaults returns the intervals of a seed with a few impossible numbers among them.
func WithFaults(seed uint64) List { return generate(seed, true) }

func generate(seed uint64, faulty bool) List {
	r := rand.New(rand.NewPCG(seed, 65))
	p := physiologies[seed%uint64(len(physiologies))]
	l := List{Physiology: p.name, Heading: oneOf(r, silent...), Declared: r.IntN(2) == 0}
	if l.Declared {
		l.Heading = oneOf(r, declaring...)
	}
	tick := oneOf(r, 1, 1, 1, 1000/1024.0, 4, 1000/128.0) // of the recorder's clock
	for _, ms := range p.generate(r, oneOf(r, 40, 120, 300, 600, 900, 2500)) {
		l.Intervals = append(l.Intervals, int(math.Round(tick*math.Round(min(max(ms, 250), 2900)/tick))))
	}
	if faulty {
		l.Faults = DrawFaults(rand.New(rand.NewPCG(seed, 66)), len(l.Intervals))
	}
	l.write(r)
	return l
}

// write lays the intervals out alone or behind their times, in milliseconds or seconds.
func (l *List) write(r *rand.Rand) {
	var b strings.Builder
	isColumn := !strings.ContainsAny(l.Heading, ":#")
	timed, seconds := isColumn && r.IntN(5) == 0, !strings.Contains(l.Heading, "ms") && r.IntN(5) == 0
	if timed && l.Heading != "" {
		b.WriteString("time,")
	}
	if l.Heading != "" {
		b.WriteString(l.Heading + "\n")
	}
	at := 0
	writeRow := func(ms string) {
		if timed {
			fmt.Fprintf(&b, "%.3f,", float64(at)/1000)
		}
		if seconds {
			ms = InSeconds(ms)
		}
		fmt.Fprintln(&b, ms)
	}
	for i := range len(l.Intervals) + 1 {
		for _, fault := range l.Faults[i] {
			at += 800 // it replaces an interval
			writeRow(fault)
		}
		if i < len(l.Intervals) {
			at += l.Intervals[i]
			writeRow(fmt.Sprint(l.Intervals[i]))
		}
	}
	l.Text = b.String()
}

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }
