// Package table reads text files with columns of numbers, as chest straps,
// watches, Holter programs and spreadsheets save them: RR intervals, times of
// beats, or the samples of an ECG.
//
//	bytes ──lines──▶ layout: separator, first row, columns and units ──▶ Beats or Samples
//
// What a file holds is found in its first 64 KiB. Options overrule it. No error
// repeats what a line says: it may be a name, a date of birth or a heartbeat.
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
	numbers []float64 // of the last cell

	rows   int // read so far
	unused int // intervals left out
	gaps   int // places where beats are missing
	end    int // line where another section begins, 0 without

	start time.Time // see Facts
}

// Read finds out what r holds.
func Read(r io.Reader, o Options) (*Table, error) {
	t := &Table{}
	sample, err := t.open(r)
	if err == nil {
		t.layout, err = explore(sample, o)
	}
	if err != nil {
		return nil, err
	}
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
	Doubt   string    // why only Options.Likely let it be read, and what to write to make it certain
	Guessed bool      // nothing but the numbers said what they are
	Dated   bool      // a list of intervals says on which day it began
	Start   time.Time // of an ECG whose header or times say so; zero otherwise

	Warnings []string // what the user must hear about a file that was read
}

// Facts returns what is known so far.
func (t *Table) Facts() Facts {
	f := Facts{Says: t.says(), Why: strings.Join(t.why, ", "), Guessed: t.values.role == unknown, Dated: t.dated(), Start: t.start}
	if u := t.values.unit; t.doubt != nil {
		f.Doubt = t.doubt.Error()
		if slices.Contains(Units, string(u)) {
			f.Doubt += fmt.Sprintf("; if they are %s, write unit: %s", u.name(), u)
		}
	}
	return f
}

// says describes what the file was taken for, and after reading how much of it
// there was.
func (t *Table) says() string {
	var out []string
	c := t.values
	switch t.kind {
	case asVoltages:
		out = append(out, "ECG in "+c.unit.name(), fmt.Sprintf("%.7g Hz", t.rateHz))
	case asTimes:
		out = append(out, "times of heartbeats in "+c.unit.name())
	default:
		out = append(out, "RR intervals in "+c.unit.name(), string(t.clock))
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

// data yields the cells of each row of data, nil where something is missing: for a note
// about a gap, and for a blank line among samples. It ends early with t.err.
func (t *Table) data(yield func([][]byte) bool) {
	var cells [][]byte
	var b border
	for line := range t.all {
		switch cells = split(cells[:0], line, t.separator); {
		case t.line < t.first:
		case b.at(line) && t.line > t.first:
			t.end = t.line
			return
		case !isNote(line) && !blank(cells):
			t.rows++
			if !yield(cells) {
				return
			}
		case isGap(line) || !isNote(line) && !t.Intervals() && t.separator == 0 && !t.spaced:
			if !yield(nil) {
				return
			}
		}
	}
}

// list reads the numbers that a row has in a column: NaN without any.
func (t *Table) list(cells [][]byte, c *column) []float64 {
	var ok bool
	if t.numbers, ok = c.read(t.numbers[:0], cells); !ok {
		t.refuse("column %d holds no number", c.places[0]+1)
	}
	if len(t.numbers) == 0 {
		t.numbers = append(t.numbers, math.NaN())
	}
	return t.numbers
}

// value reads the number or the time that a row has in a column, NaN without one.
func (t *Table) value(cells [][]byte, c *column) float64 {
	all := t.list(cells, c)
	if len(all) > 1 {
		t.refuse("column %d holds no number", c.places[0]+1)
	}
	return all[0]
}
