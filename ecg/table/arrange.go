package table

import (
	"bytes"
	"fmt"
	"math"
	"slices"
)

// arrange returns the columns that read finds in rows. It reverses the rows if the newest
// is first, and joins columns that hold packets of samples. rateHz is 0 unless it is declared.
func arrange(rows [][][]byte, read func() []*column, rateHz float64) (columns []*column, reversed bool) {
	if columns = read(); newestFirst(columns) {
		slices.Reverse(rows)
		columns, reversed = read(), true
	}
	columns = joinPackets(rows, columns, rateHz)
	if slices.ContainsFunc(columns, (*column).holdsLists) {
		for _, c := range columns {
			if c.role == unknown && !c.packed() && !c.rises() {
				c.role = isOther // it describes the list beside it
			}
		}
	}
	return columns, reversed
}

// holdsLists reports whether the column has many numbers in each row.
func (c *column) holdsLists() bool { return len(c.rows) >= 8*(c.rows[len(c.rows)-1]+1) }

// refuseTransposed returns an error for a few long rows that may each be a
// series: leads, patients, or times above values. Unlabelled intervals are
// accepted as one list wrapped over several lines.
func refuseTransposed(rows [][][]byte, columns []*column) error {
	if len(rows) < 2 || len(rows) > 16 || len(columns) < 64 {
		return nil
	}
	var top column
	wrapped := len(rows[0][0]) == 0 || numeric(rows[0][0]) || bytes.Equal(rows[0][0], rows[1][0])
	for _, c := range columns {
		top.sample = append(top.sample, c.sample[0])
		wrapped = wrapped && !slices.ContainsFunc(c.sample, func(v float64) bool { return v < 0 })
	}
	if wrapped && !top.rises() || columns[len(columns)-1].stem != "" {
		return nil
	}
	return fmt.Errorf("it has %d lines of %d numbers: if each line is a series, save it as a column or in a file of its own; if they continue each other, choose the columns %d-%d",
		len(rows), len(columns), columns[0].places[0]+1, columns[len(columns)-1].places[0]+1)
}

// joinPackets replaces neighbouring columns by one if each row holds consecutive samples in them.
func joinPackets(rows [][][]byte, columns []*column, rateHz float64) (out []*column) {
	var times *column
	for rest := columns; len(rest) > 0; {
		first, n := rest[0], 1
		for first.mayHoldSamples() && n < len(rest) && rest[n].mayHoldSamples() && rest[n].follows(first, n) {
			n++
		}
		if times == nil && (first.role == isTime || first.rises() && !first.isRowCounter()) {
			times = first
		}
		group := rest[:n]
		if rest = rest[n:]; n < 2 || n*len(rows) < 200 || !roughnessOf(group).consecutive() && !fillsTimes(n, times, rateHz) {
			out = append(out, group...)
			continue
		}
		joined := *first
		joined.places = nil
		for _, c := range group {
			joined.places = append(joined.places, c.places[0])
		}
		all := parseColumn(rows, joined.places...)
		joined.sample, joined.rows, joined.words = all.sample, all.rows, all.words
		out = append(out, &joined)
	}
	return out
}

// follows reports whether c is n columns after first, under the same heading or
// none.
func (c *column) follows(first *column, n int) bool {
	return c.places[0] == first.places[0]+n && (c.stem == first.stem || c.stem == "" && c.role == unknown)
}

// mayHoldSamples reports whether the column has one number per row and both
// rises and falls.
func (c *column) mayHoldSamples() bool {
	steps := c.steps()
	varies := len(steps) < 10 || slices.Min(steps) < 0
	return (c.role == unknown || c.role == isECG || c.role == isPlace) && c.layout == "" && !c.packed() && varies && !(len(steps) > 3 && c.rises() && c.hasEvenSteps())
}

// fillsTimes reports whether n samples at the declared rate span the time
// between two rows.
func fillsTimes(n int, times *column, rateHz float64) bool {
	if times == nil || slices.Contains(times.steps(), 0) {
		return false
	}
	return slices.ContainsFunc([]unit{"s", "ms", "us", "ns"}, func(u unit) bool {
		return (times.unit == "" || times.unit == u) && math.Abs(times.step()*unitSize[u]*rateHz/1e9/float64(n)-1) < 0.02
	})
}

// roughness holds the mean squared differences between neighbouring numbers of
// a grid. Samples adjacent in time differ least, which distinguishes packets of
// one lead from rows of several leads.
type roughness struct {
	along  float64 // from a number to the next in its row
	around float64 // from the end of a row to the beginning of the next
	down   float64 // from a number to the one below it
}

func roughnessOf(columns []*column) roughness {
	var sums, counts [3]float64
	add := func(kind int, a, b []float64) {
		for i := range min(len(a), len(b)) {
			if d := a[i] - b[i]; d == d {
				sums[kind], counts[kind] = sums[kind]+float64(d*d), counts[kind]+1
			}
		}
	}
	for i, c := range columns {
		if add(2, c.sample, c.sample[1:]); i > 0 {
			add(0, columns[i-1].sample, c.sample)
		}
	}
	add(1, columns[len(columns)-1].sample, columns[0].sample[1:])
	if counts[1] < 4 {
		return roughness{}
	}
	return roughness{sums[0] / counts[0], sums[1] / counts[1], sums[2] / counts[2]}
}

// consecutive reports whether each row continues the previous one.
func (r roughness) consecutive() bool { return max(r.along, r.around) < 0.7*r.down }

// simultaneous reports whether the rows hold several leads: the columns differ
// from each other, or they agree and the next row does not continue them.
func (r roughness) simultaneous() bool {
	return r.down < 0.7*r.around || r.along < 0.5*r.around && r.around > 0.7*r.down
}

// holdsLeads reports whether each cell holds simultaneous samples of several
// leads.
func (c *column) holdsLeads() bool {
	const maxLeads, minRows = 16, 32
	rows := c.rows[len(c.rows)-1] + 1
	n := len(c.sample) / rows
	if len(c.places) > 1 || n < 2 || n > maxLeads || rows < minRows {
		return false
	}
	leads := make([]*column, n)
	for i := range leads {
		leads[i] = &column{sample: make([]float64, 0, rows)}
	}
	for i := 0; i+n <= len(c.sample); i++ {
		if (i == 0 || c.rows[i-1] != c.rows[i]) && c.rows[i+n-1] == c.rows[i] && (i+n == len(c.rows) || c.rows[i+n] != c.rows[i]) {
			for k, lead := range leads {
				lead.sample = append(lead.sample, c.sample[i+k])
			}
		}
	}
	return 10*len(leads[0].sample) >= 9*rows && roughnessOf(leads).simultaneous()
}
