// Package table reads text files with columns of numbers, as chest straps,
// watches, Holter programs and spreadsheets save them: RR intervals, times of
// beats, or the samples of an ECG.
//
//	bytes ──lines──▶ sections ──▶ columns ──▶ candidate readings ──Open──▶ Beats or Samples
//
// [Explore] lists the readings that the first 64 KiB of each section allow, and says who
// declared each. The caller checks them on the whole file. Options overrule the file's headers.
// No error repeats what a line says: it may be a name, a date of birth or a heartbeat.
package table

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"
)

// Table is a file whose columns are understood. It is read once, by Beats or by
// Samples.
type Table struct {
	lines
	layout
	cursor
	tally tally
}

// Read opens r with the first candidate that its first 64 KiB allow, unchecked. It is for text
// whose layout is known; files from users go through [Explore].
func Read(r io.Reader, o Options) (*Table, error) {
	t := &Table{}
	head, err := t.open(r)
	if err != nil {
		return nil, err
	}
	s, err := survey(slices.Values(head), o)
	if err != nil {
		return nil, err
	}
	t.layout = s.Candidates[0].layout
	return t, nil
}

// Intervals reports whether the table holds heartbeats; else it holds an ECG.
func (t *Table) Intervals() bool { return t.kind != asVoltages }

// RateMilliHz is that of an ECG.
func (t *Table) RateMilliHz() int64 { return int64(math.Round(t.rateHz * 1000)) }

// Facts are what is known of a file that was read.
type Facts struct {
	Says    string    // what it was taken for, and how much of it there was
	Why     string    // what spoke for that; "" if its format does
	Guessed bool      // nothing but the numbers said what they are
	Dated   bool      // a list of intervals says on which day it began
	Start   time.Time // of an ECG whose header or times say so; zero otherwise

	Used, Passed int    // numbers of the chosen series that were used, and that were passed over
	Question     string // why the file, read to its end, needs the user's decision; "" if it does not

	Warnings []string // what the user must hear about a file that was read
}

// Facts returns what is known so far.
func (t *Table) Facts() Facts {
	f := Facts{
		Says: t.says(), Why: strings.Join(t.why, ", "), Guessed: t.values.role == unknown && !t.labelled, Dated: t.dated(), Start: t.start,
		Used: t.used, Passed: t.unused - t.absent, Warnings: slices.Concat(t.remarks, t.warnings),
	}
	if f.Question = t.question; !t.chosen && t.elsewhere > 0 {
		f.warn("only the section with line %d is read; other sections with %s could be read as well", t.first, plural(t.elsewhere, "row"))
	}
	t.reportLabels(&f)
	return f
}

func (f *Facts) warn(format string, args ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, args...))
}

// says describes what the file was taken for, and after reading how much of it
// there was.
func (t *Table) says() string {
	out, c := []string{t.meaning()}, t.values
	switch t.kind {
	case asVoltages:
		out = append(out, fmt.Sprintf("%.7g Hz", t.rateHz))
	case asIntervals:
		out = append(out, string(t.clock))
	}
	if n := len(c.places); n > 1 {
		out = append(out, fmt.Sprintf("columns %d to %d", c.places[0]+1, c.places[n-1]+1))
	} else if c.places[0] > 0 || t.times != nil && t.times.places[0] > 0 {
		out = append(out, fmt.Sprintf("column %d", c.places[0]+1))
	}
	for _, x := range []struct {
		n    int
		says string
	}{{t.place, "the section with line %d"}, {t.end, "not the one from line %d"}, {t.title, "line %d taken for a title"}, {t.rows, "%d rows"}, {t.gaps, "%d gaps"}, {t.unused, "%d rows without a usable interval"}} {
		if x.n == 1 {
			x.says = strings.NewReplacer("rows", "row", "gaps", "gap").Replace(x.says)
		}
		if x.n > 0 {
			out = append(out, fmt.Sprintf(x.says, x.n))
		}
	}
	return strings.Join(out, ", ")
}
