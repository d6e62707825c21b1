package table

import (
	"math"
	"time"
)

// cursor is what is known of the rows read so far.
type cursor struct {
	numbers []float64 // of the last cell

	rows   int // read so far
	used   int // numbers delivered
	unused int // numbers passed over
	gaps   int // places where beats are missing
	end    int // line where another section begins, 0 without

	start time.Time // see Facts

	warnings []string // see Facts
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
			if !t.admits(cells) {
				continue
			}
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
