// Package table reads text files with columns of numbers, as saved by chest
// straps, watches, Holter software and spreadsheets: RR intervals, beat times
// or ECG samples.
//
//	bytes ──lines──▶ sections ──▶ columns ──▶ candidate readings ──Open──▶ Beats or Samples
//
// A reading is one interpretation of a file: a column, its content and its
// unit. [Explore] lists the readings that the first 64 KiB of each section
// allow, each with its [Basis], and the caller checks them against the whole
// file. [Options] override the file's headers. Errors never quote a line, which
// may hold a name, a date of birth or heartbeats.
package table

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// Table is a file with a chosen reading. It can be read once, by [Table.Beats]
// or [Table.Runs].
type Table struct {
	lines
	layout
	cursor
	tally tally

	span     spanCheck
	late     bool // the times of an ECG are late or bunched
	unplaced int  // its samples that were left out because a gap may lie among them
	rounded  roundedTimes
	cautions []string // see [Facts.Cautions]
}

// Intervals reports whether the table holds heartbeats; else it holds an ECG.
func (t *Table) Intervals() bool { return t.kind != asVoltages }

// RateMilliHz returns the sampling rate of an ECG. [Table.Runs] refines one that uneven times give.
func (t *Table) RateMilliHz() int64 { return int64(math.Round(t.rateHz * 1000)) }

// Facts describes a file that was read and how it was interpreted.
type Facts struct {
	Says    string    // its interpretation and size
	Why     string    // the evidence for the interpretation; "" if the format decides it
	Guessed bool      // the interpretation rests on the numbers alone
	Dated   bool      // a list of intervals says on which day it began
	Start   time.Time // of an ECG whose header or times say so; zero otherwise

	Used, Passed int    // numbers of the chosen series that were used, and that were passed over
	Gaps         int    // places where beats or samples are missing
	Impossible   int    // numbers that cannot be intervals, and were read as gaps
	Question     string // why the file, read to its end, needs the user's decision; "" if it does not

	Timed         bool   // the intervals equal the steps of the times beside them, so they are not samples
	Contradiction string // why the rest of the table makes the reading impossible, as a clause; "" if it does not
	Objection     string // what its heading or its times say against the reading, as a clause; "" if nothing
	Commas        Commas // whether decimal commas were taken for separators

	RateChange  *RateChange // nil unless the later times of an ECG contradict the rate that its first ones give
	TimesUnread bool        // a column looks like times but was not read, so gaps are unknown

	Warnings []string // to be shown to the user
	Doubts   []string // those of them that say why the numbers may be something else; they belong in the result
	Cautions []string // those of them that say what is uncertain about parts of the series; they belong in the result, too
}

// AddDoubt records why the numbers may not be what they are read as.
func (f *Facts) AddDoubt(reason string) {
	f.Doubts, f.Warnings = append(slices.Clip(f.Doubts), reason), append(slices.Clip(f.Warnings), reason)
}

// Facts returns the facts about the rows read so far.
func (t *Table) Facts() Facts {
	f := Facts{
		Says: t.describeReading(), Why: strings.Join(t.why, ", "), Guessed: t.values.role == unknown && !t.labelled, Dated: t.dated(), Start: t.start,
		Gaps: t.gaps, Used: t.used, Passed: t.unused - t.absent, Warnings: slices.Concat(t.remarks, t.warnings), Objection: t.objection, Cautions: t.cautions,
	}
	for _, reason := range t.doubts {
		f.AddDoubt(reason)
	}
	if f.Question = t.question; !t.chosen && t.elsewhere > 0 {
		f.warn("only the section with line %d is read; other sections with %s could be read as well", t.first, plural(t.elsewhere, "row"))
	}
	if f.Commas = t.commas; t.empty > 0 {
		f.warn("empty cells are read as gaps: %s, or %.3g s", plural(t.empty, "sample"), float64(t.empty)/t.rateHz)
	}
	if t.dropped {
		f.warn("%s was skipped as a title, but may be the first row", t.where(t.title))
	}
	t.reportRateChange(&f)
	t.reportUnreadTimes(&f)
	t.reportImpossible(&f)
	t.reportLabels(&f)
	t.reportBalance(&f)
	return f
}

// caution is like warn, for one of [Facts.Cautions].
func (t *Table) caution(format string, args ...any) {
	n := len(t.warnings)
	t.warn(format, args...)
	t.cautions = append(t.cautions, t.warnings[n:]...)
}

func (f *Facts) caution(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	f.Warnings, f.Cautions = append(f.Warnings, text), append(slices.Clip(f.Cautions), text)
}

func (f *Facts) warn(format string, args ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, args...))
}

// describeReading describes the file's interpretation and, after reading, its
// size.
func (t *Table) describeReading() string {
	out, c := []string{t.meaning()}, t.values
	switch t.kind {
	case asVoltages:
		out = append(out, fmt.Sprintf("%.7g Hz", t.rateHz))
		if t.late {
			out = append(out, "with late or bunched times")
		}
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
	}{{t.place, "the section with line %d"}, {t.end, "not the one from line %d"}, {t.title, "line %d taken for a title"}, {t.rows, "%d rows"}, {t.gaps, "%d gaps"}, {t.unplaced, "%d samples left out beside them"}, {t.unused, "%d rows without a usable interval"}} {
		if x.n == 1 {
			x.says = strings.NewReplacer("rows", "row", "gaps", "gap", "samples", "sample").Replace(x.says)
		}
		if x.n > 0 {
			out = append(out, fmt.Sprintf(x.says, x.n))
		}
	}
	return strings.Join(out, ", ")
}
