package table

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"slices"

	"statnet/ecg"
	check "statnet/ecg/plausible"
)

// The limits of a possible interval, in nanoseconds. They lie far outside those of the statistics,
// because a false detection, a pause and lost signal all take real time.
const (
	// shortest is less than a QRS complex lasts, so that no detector finds two beats within it.
	shortest = 50e6
	// longest bounds lost signal that only the interval itself attests.
	longest = 3600e9
	// maxDuration is about 12 days. A larger number is no duration, whatever the times beside it say.
	maxDuration = 1e15
)

// invalid is the largest number of 16 bits, which devices send in place of a measurement.
const invalid = 1<<16 - 1

// isImpossible reports whether v, in a unit of scale nanoseconds, cannot be an interval. Zero and
// NaN are not impossible: they mark a missing one.
func isImpossible(v, scale float64) bool {
	switch ms := math.Round(v * scale / 1e6); {
	case v == 0:
		return false
	case v == invalid, ms == invalid, math.Abs(ms-invalid*1000/1024) <= 1: // also after a change of unit
		return true
	}
	return v*scale < shortest || v*scale > longest
}

func isDuration(ns float64) bool { return ns >= 0 && ns <= maxDuration }

// areFew reports whether n impossible numbers among total leave the rest a list of intervals.
func areFew(n, total int) bool { return 10*n <= total || n <= 2 && 4*n <= total }

// overflow matches an infinity, and numbers that are too large for [column.parseNumber].
var overflow = regexp.MustCompile(`(?i)^[-+−]?(inf|infinity|∞|\d{40,}([.,]\d+)?|\d([.,]\d+)?e\+?[1-9]\d{2,})$`)

// listsImpossible reports whether a cell's commas may separate milliseconds of which one is impossible.
// A part with a leading zero belongs to a single number.
func listsImpossible(cell []byte) (found bool) {
	for part := range bytes.SplitSeq(cell, []byte(",")) {
		v, ok := (&column{overflows: true}).parseNumber(part)
		if !ok || len(part) > 1 && part[0] == '0' {
			return false
		}
		found = found || isImpossible(v, unitSize["ms"])
	}
	return found
}

// hasUsualMedian reports whether the median of the first numbers is an interval in a unit of scale nanoseconds.
func (c *column) hasUsualMedian(scale float64) bool {
	ms := quantile(sorted(c.sample), 0.5) * scale / 1e6
	return ms >= ecg.MinRR && ms <= ecg.MaxRR
}

// mayHoldIntervals reports whether the first numbers are typical intervals in a unit of scale
// nanoseconds. It is false for an ECG whose baseline lies there, because its peaks are not faults.
func (c *column) mayHoldIntervals(scale float64) bool {
	if !c.hasUsualMedian(scale) {
		return false
	}
	const maxSample = 1 << 15 // no converter gives more, in milliseconds
	intervals := check.NewIntervals()
	for _, v := range c.sample {
		if ms := v * scale / 1e6; math.Abs(ms) < maxSample {
			intervals.Add(int32(ms + 2*maxSample))
		}
	}
	return !intervals.LikeECG()
}

// withoutImpossible returns the first numbers with NaN in the place of impossible ones, and how many
// those are. That is 0 unless the others are intervals.
func (c *column) withoutImpossible() (sample []float64, n int) {
	scale := unitOf(quantile(sorted(c.sample), 0.5), "", "").size()
	if scale == 0 || c.layout != "" {
		return nil, 0
	}
	rest := column{sample: slices.Clone(c.sample)}
	for i, v := range rest.sample {
		if isImpossible(v, scale) {
			rest.sample[i], n = math.NaN(), n+1
		}
	}
	switch {
	case n == 0, rest.mostlyMonotonic(), c.beginsRowsWithTimes(), plausibleShare(sorted(rest.sample), scale) < 0.9, !c.mayHoldIntervals(scale):
		return nil, 0
	}
	return rest.sample, n
}

// maskImpossible hides a few impossible numbers among intervals from the survey. A single one would
// otherwise decide what the column is taken for, through a range, a sum or its sign.
func (c *column) maskImpossible() {
	if sample, n := c.withoutImpossible(); n > 0 && areFew(n, len(sorted(c.sample))) {
		c.sample, c.raw = sample, c.sample
	}
}

// beginsRowsWithTimes reports whether the first of several columns that are read together holds times.
func (c *column) beginsRowsWithTimes() bool {
	var first column
	for i, row := range c.rows {
		if i == 0 || c.rows[i-1] != row {
			first.sample = append(first.sample, c.sample[i])
		}
	}
	return len(c.places) > 1 && len(first.sample) >= 10 && first.mostlyMonotonic()
}

// mostlyMonotonic reports whether nearly all steps have one direction, as those of times do.
func (c *column) mostlyMonotonic() bool {
	s := sorted(slices.DeleteFunc(c.steps(), func(d float64) bool { return d == 0 }))
	return quantile(s, 0.05) > 0 || quantile(s, 0.95) < 0
}

// questionImpossible keeps intervals with impossible numbers from being taken for an ECG. If they have
// too many to be guessed, it names that cause, and ranks them above an ECG without a sampling rate.
func (r *reading) questionImpossible(h hints) {
	if r.labelled || h.declares() {
		return
	}
	if c := &r.values; r.kind == asVoltages && r.readable() && c.raw != nil {
		const kilovolt = 1e9 // microvolts
		unreadable := slices.ContainsFunc(c.raw, func(v float64) bool { return math.Abs(v*c.scale) > kilovolt })
		r.excluded = r.excluded || unreadable || showsQRS(c.raw, r.rateHz) && !showsQRS(c.sample, r.rateHz)
	}
	sampled := h.rate() >= minRate && h.rate() <= maxRate
	if c := &r.values; r.kind == asIntervals && sampled && c.fallsGradually() && showsQRS(c.raw, h.rate()) {
		r.requireConfirmation("column %d: its numbers fall below zero as the peaks of an ECG do", r.column())
	}
	switch _, n := r.values.withoutImpossible(); {
	case n == 0:
	case r.kind == asVoltages && r.needsRate:
		r.fits = false
	case r.kind == asIntervals && !r.fits:
		r.fits = true
		r.requireConfirmation("column %d: %d of its first %d numbers are impossible as intervals between heartbeats", r.column(), n, len(sorted(r.values.sample)))
	}
}

// fallsGradually reports whether some hidden numbers are negative, and each of them lies beside a flank.
// It recognises an ECG that is too short for [column.mayHoldIntervals].
func (c *column) fallsGradually() (falls bool) {
	low := 0.8 * quantile(sorted(c.sample), 0.5)
	isFlank := func(v float64) bool { return v > 0 && v < low }
	for i, v := range c.raw {
		if v < 0 && !slices.ContainsFunc(c.raw[max(i-2, 0):min(i+3, len(c.raw))], isFlank) {
			return false
		}
		falls = falls || v < 0
	}
	return falls
}

// groupAroundImpossible finds the thousands separators of intervals, as in 1,012, if impossible numbers
// have kept [hasThousandsSeparators] from it. An ECG in the same column is decoded as before.
func (c *column) groupAroundImpossible(rows [][][]byte) {
	p := c.places[0]
	isGrouped := func(row [][]byte) bool { return hasCell(row, p) && group.Match(row[p]) }
	if c.grouped || c.commas || !slices.ContainsFunc(rows, isGrouped) {
		return
	}
	regular := slices.DeleteFunc(slices.Clone(rows), func(row [][]byte) bool {
		return hasCell(row, p) && !small.Match(row[p]) && !isGrouped(row) && listsImpossible(row[p])
	})
	if !areFew(len(rows)-len(regular), len(rows)) || !hasThousandsSeparators(regular, p, "") {
		return
	}
	grouped := column{places: c.places, grouped: true}
	if grouped.parse(rows); grouped.mayHoldIntervals(unitSize["ms"]) {
		c.sample, c.rows, c.groupedIntervals = grouped.sample, grouped.rows, true
	}
}

// showsQRS reports whether samples may have QRS complexes.
func showsQRS(samples []float64, rateHz float64) bool {
	qrs := check.NewQRS(rateHz)
	for _, v := range samples {
		if !math.IsNaN(v) {
			qrs.Add(v)
		}
	}
	return qrs.Found() || qrs.Possible()
}

// leadingOverflows returns how many of the last rows above the data are data themselves if the table
// holds intervals, because their only words are infinities.
func leadingOverflows(above [][][]byte) (n int) {
	isWord := func(cell []byte) bool { return len(cell) > 0 && !numeric(cell) && !overflow.Match(cell) }
	for _, row := range slices.Backward(above) {
		if !slices.ContainsFunc(row, overflow.Match) || slices.ContainsFunc(row, isWord) {
			break
		}
		n++
	}
	return n
}

// isOverflowRow reports whether a line holds nothing but an overflow.
func isOverflowRow(line []byte) bool { return overflow.Match(bytes.Trim(line, " \t,;|\"")) }

// impossibles counts the impossible numbers of a list, which are read as gaps.
type impossibles struct {
	allowed   bool // the first rows hold intervals; otherwise every number is taken as it is
	count     int
	durations int // those of them that are merely too short or too long
	firstLine int
}

// allowImpossible prepares a table of intervals to pass over impossible numbers.
func (t *Table) allowImpossible() {
	if t.kind != asIntervals || !t.values.hasUsualMedian(t.values.scale) {
		return
	}
	guessed := !t.labelled && !t.hasUnit && !t.confirmed && !t.declared
	if guessed && !t.values.mayHoldIntervals(t.values.scale) {
		return
	}
	t.impossible.allowed, t.values.overflows = true, true
	t.values.grouped = t.values.grouped || t.values.groupedIntervals
	if t.first = t.firstOfList; t.title >= t.first {
		t.title, t.dropped = 0, false
	}
}

// passOver reports whether the number v in a row with the time at is impossible, and counts it if so.
// A long interval is possible if the time since the row before confirms it.
func (t *Table) passOver(v float64, at int64) bool {
	if !t.impossible.allowed || !isImpossible(v, t.values.scale) {
		return false
	}
	ns, n := v*t.values.scale, &t.impossible
	if isDuration(ns) {
		confirmed := t.times != nil && math.Abs(float64(at-t.balance.last.at)-ns/1e3) <= late
		if ns > shortest && confirmed {
			return false
		}
		n.durations++
	}
	if n.count++; n.count == 1 || t.line < n.firstLine { // the newest row may be first
		n.firstLine = t.line
	}
	return true
}

// reportImpossible adds the impossible numbers to f. It quotes none, because it may be a time.
func (t *Table) reportImpossible(f *Facts) {
	n := t.impossible
	f.Impossible, f.Passed = n.count, f.Passed-n.durations
	if n.count == 0 {
		return
	}
	text := "1 number is impossible as an interval and is read as a gap, in " + t.where(n.firstLine)
	if n.count > 1 {
		text = fmt.Sprintf("%d numbers are impossible as intervals and are read as gaps, the first in %s", n.count, t.where(n.firstLine))
	}
	f.caution("%s", text)
}
