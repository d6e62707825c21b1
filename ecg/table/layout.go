package table

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// layout is how a table is read.
type layout struct {
	separator byte
	first     int  // number of the first line of data
	width     int  // cells of a row
	seen      int  // rows that were looked at
	rank      int  // among the sections of a report
	spaced    bool // blank lines stand between the rows
	place     int  // of a report with several sections: a line of this one
	title     int  // a line between heading and data that may be a row with a fault
	reading
}

// explored is how many rows are looked at.
const explored = 4096

var errEmpty = errors.New("the file is empty")

// explore finds the layout of a file in its first lines. Of a report's sections the one
// that is called RR counts, or else the longest.
func explore(lines [][]byte, o Options) (best layout, err error) {
	if o.Unit != "" && !slices.Contains(Units, o.Unit) {
		return best, fmt.Errorf("unit %q: want one of %s", o.Unit, strings.Join(Units, ", "))
	}
	err = errEmpty
	var b border
	from, sections := 0, 0
	for i := 0; i <= len(lines); i++ {
		if i < len(lines) && !b.at(lines[i]) {
			continue
		}
		l, bad := section(lines[:i], from, o)
		if l.seen > 2 {
			sections++
		}
		if from = i; l.rank > best.rank || errors.Is(err, errEmpty) {
			best, err = l, bad
		}
	}
	if sections > 1 {
		best.place = best.first
	}
	return best, err
}

// section finds the layout of the lines from one on.
func section(lines [][]byte, from int, o Options) (l layout, err error) {
	var texts [][]byte
	var numbers []int
	for i, line := range lines[from:] {
		if len(bytes.Trim(line, " \t,;|\"")) > 0 && !isNote(line) && len(texts) < explored {
			texts, numbers = append(texts, line), append(numbers, from+i+1)
		}
	}
	if len(texts) == 0 {
		return l, errEmpty
	}
	l.separator = separatorOf(texts, len(texts)/2)
	rows := make([][][]byte, len(texts))
	for i, text := range texts {
		rows[i] = split(nil, text, l.separator)
	}
	places := numericPlaces(rows[len(rows)/2:])
	first, headed := firstRow(rows, places)
	if first == len(rows) {
		return l, errors.New("no column of numbers in it")
	}
	l.first, l.width, l.seen = numbers[first], len(rows[first]), len(rows)-first
	l.spaced = 2*(numbers[len(numbers)-1]-l.first) > 3*l.seen
	if first > 0 && len(rows[first-1]) > 1 && slices.ContainsFunc(rows[first-1], isHeading) {
		l.width = len(rows[first-1])
	}
	if headed && !slices.ContainsFunc(rows[first-1], func(c []byte) bool { r, u := heading(c); return r != unknown || u != "" }) {
		l.title = numbers[first-1]
	}
	head := lines[:l.first-1]
	columns := columnsOf(rows, first, places, openSignals(head))
	l.rank = l.seen
	if err = l.choose(columns, together(rows[first:], columns), about(head), o); err == nil {
		l.rank += explored
		if l.kind == asIntervals && l.values.role == isInterval {
			l.rank += explored
		}
	}
	return l, err
}

// columnsOf reads the columns and their headings; sensors are those of openSignals.
func columnsOf(rows [][][]byte, first int, places []int, sensors map[int]float64) (columns []*column) {
	for _, p := range places {
		c := examine(rows[first:], p)
		if first > 0 && (len(places) == 1 || len(rows[first-1]) > 1) { // else it is a title
			c.name(rows[:first])
		}
		if sensors != nil {
			c.role, c.perCount = isOther, sensors[p]
			if c.perCount > 0 {
				c.role = isECG
			}
		}
		if len(sorted(c.sample)) > 0 {
			columns = append(columns, c)
		}
	}
	return columns
}

// name takes a column's role and unit from its heading, and from the line above if that
// has only units. Times as text are times, whatever they are called.
func (c *column) name(above [][][]byte) {
	width := 0
	for i := len(above) - 1; i >= max(len(above)-2, 0) && (width == 0 || width == len(above[i]) && width > 1); i-- {
		if width = len(above[i]); c.places[0] < width && c.layout == "" {
			cell := above[i][c.places[0]]
			r, u := heading(cell)
			c.role, c.unit, c.stem = cmp.Or(c.role, r), cmp.Or(c.unit, u), strings.TrimRight(string(cell), "0123456789 _-")+c.stem
		}
	}
}

// together reads the columns as one that may hold the intervals of a message, or of a
// line, in order; nil if they cannot. Two columns of the same are no such one.
func together(rows [][][]byte, columns []*column) *column {
	var first *column
	var places []int
	full := true // but for an end
	for _, c := range columns {
		if c.role != isInterval && (c.role != unknown || c.stem != "") || first != nil && c.stem != first.stem {
			continue
		}
		if first = cmp.Or(first, c); first != c && 2*first.same(c) > len(rows) {
			return nil
		}
		places = append(places, c.places[0])
		gap := slices.IndexFunc(c.sample, math.IsNaN)
		full = full && (gap < 0 || len(sorted(c.sample[gap:])) == 0)
	}
	// Two full columns without times are of two people, or of two days.
	if len(places) < 2 || first.role == isInterval && len(places) == len(columns) && full {
		return nil
	}
	c := examine(rows, places...)
	c.role, c.unit, c.stem = first.role, first.unit, first.stem
	return c
}

// choose takes the reading with the most points, and refuses the section by its cause if
// nobody can read it so.
func (l *layout) choose(columns []*column, row *column, a above, o Options) error {
	var times *column
	measured := 0 // columns that are neither times nor constant
	for _, c := range columns {
		if s := sorted(c.sample); c.role != isOther && !c.rises() && s[0] < s[len(s)-1] {
			measured++
		}
		if times == nil && (c.role == isTime || c.role == unknown && len(columns) > 1 && c.rises() && !c.counts()) {
			times = c
		}
	}
	l.points = math.MinInt
	try := func(k kind, c *column, bonus int) {
		if r := score(k, *c, times, a, o, measured); r.points+bonus > l.points {
			l.reading, l.points = r, r.points+bonus
		}
	}
	for _, c := range columns {
		for k := asIntervals; k <= asVoltages && c.role != isOther; k++ {
			try(k, c, 0)
		}
	}
	if row != nil {
		try(asIntervals, row, fits/4)
	}
	if l.points < 0 && l.cause == nil {
		return errors.New("no column of RR intervals or of an ECG in it")
	}
	if !o.Likely {
		l.cause = cmp.Or(l.cause, l.doubt)
	}
	return l.cause
}
