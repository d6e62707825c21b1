package table

import (
	"bytes"
	"errors"
	"slices"
)

// Commas is the evidence that the numbers of a comma-separated table have decimal commas, so that each
// is split into two cells.
type Commas int

// The values of [Facts.Commas].
const (
	NoCommas     Commas = iota
	SurplusCells        // rows have more cells than headings, as with an unnamed column; or the user insists on a column
	SplitNumbers        // the chosen column has only the digits before or after a comma
)

// ErrDecimalComma refuses a table with [SplitNumbers].
var ErrDecimalComma = errors.New("its numbers seem to have a decimal comma, and commas separate its cells too; save it with semicolons or with decimal points")

// maxWholeParts bounds the different whole parts of an ECG in millivolts, or of intervals in seconds.
const maxWholeParts = 20

// findCommas returns the evidence for decimal commas that affect column c.
func (s *section) findCommas(c *column) Commas {
	if s.separator != ',' || c.packed() || c.layout != "" || !allIntegers(c.sample) {
		return NoCommas
	}
	p, headed := c.places[0], len(s.headings) > 0
	wider := s.inManyRows(func(row [][]byte) bool { return len(row) > s.width })
	surplus := headed && s.inManyRows(func(row [][]byte) bool { return len(row) > s.width && allDigits(row[s.width]) })
	split := (wider || !headed) && (s.isSplitAt(p) || p > 0 && s.isSplitAt(p-1)) || surplus && c.distinct() <= maxWholeParts
	switch {
	case split && !s.chosen:
		return SplitNumbers
	case split || surplus:
		return SurplusCells
	}
	return NoCommas
}

// isSplitAt reports whether column p holds a few whole parts, and the next one their decimals, as in
// -0,212 or 1,041.
func (s *section) isSplitAt(p int) bool {
	if slices.ContainsFunc(s.rows, func(row [][]byte) bool { return hasCell(row, p+1) && !allDigits(row[p+1]) }) {
		return false
	}
	whole := parseColumn(s.rows, p)
	if !allIntegers(whole.sample) || whole.distinct() < 2 || whole.distinct() > maxWholeParts || whole.rises() {
		return false
	}
	// Counts may have leading zeros, too. But numbers that cross a whole one have decimals in the upper half.
	crosses := slices.ContainsFunc(s.rows, func(row [][]byte) bool { return hasCell(row, p+1) && row[p+1][0] >= '5' })
	return s.inManyRows(func(row [][]byte) bool {
		return hasCell(row, p+1) && (string(row[p]) == "-0" || crosses && len(row[p+1]) > 1 && row[p+1][0] == '0')
	})
}

// inManyRows reports whether more than a twentieth of the first rows have a property.
func (s *section) inManyRows(has func(row [][]byte) bool) bool {
	n := 0
	for _, row := range s.rows {
		if has(row) {
			n++
		}
	}
	return 20*n > len(s.rows)
}

func allDigits(cell []byte) bool {
	return len(cell) > 0 && len(bytes.TrimLeft(cell, "0123456789")) == 0
}
