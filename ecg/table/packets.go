package table

import (
	"math"
	"slices"
)

// inPackets reports whether the rows of an ECG hold several samples each.
func (c *column) inPackets() bool {
	return len(c.places) > 1 || c.packed() && 2*len(c.sample) >= 3*(c.rows[len(c.rows)-1]+1)
}

// readPackets reads rows that hold several samples each.
func (t *Table) readPackets(finder gapFinder) {
	if t.values.holdsLeads() {
		t.line = t.first
		t.refuse("the cells of column %d hold several leads; save each lead in a column of its own", t.values.places[0]+1)
		return
	}
	last, cut := math.NaN(), false
	var before []float64
	for cells := range t.data {
		if cut = cut || cells == nil || t.cut; cells == nil {
			continue
		}
		values, at := t.packet(cells), math.NaN()
		if t.hasTime(cells) {
			at = t.sampleTime(cells)
		}
		if at < last {
			t.refuse("its time does not rise")
		}
		if t.err != nil {
			return
		}
		if at == last && len(values) > 3 && slices.Equal(values, before) && slices.Min(values) < slices.Max(values) {
			t.unused += len(values) // the packet was sent twice
			continue
		}
		if at == at {
			last = at
		}
		finder.push(values, at, mark{line: uint32(t.line), cut: cut})
		before, cut = values, false
	}
}

// packet reads a row's samples. An empty cell before the last one is a missing sample.
func (t *Table) packet(cells [][]byte) (values []float64) {
	places, one := t.values.places, t.values
	for len(places) > 1 && !hasCell(cells, places[len(places)-1]) {
		places = places[:len(places)-1]
	}
	for i := range places {
		one.places = places[i : i+1]
		values = append(values, t.rowValues(cells, &one)...)
	}
	return values
}

// packetPeriod is the time from a sample to the next on the clock of the packets, in
// microseconds. If their times give no rate, it sets their scale.
func (t *Table) packetPeriod() float64 {
	period := 1e6 / t.rateHz
	if t.times == nil {
		return period
	}
	times := *t.times // candidates share the column
	t.times = &times
	if t.uneven { // the rate was compared with them, which gave their scale
		return period
	}
	if hz := times.rate(); hz > 0 {
		return 1e6 / hz
	}
	periods, _ := times.periods()
	scale, even := 1e3*period/quantile(periods, 0.4), periodsAgree(periods) // the scale at which no packet is missing
	for _, u := range []unit{"s", "ms", "us", "ns", "d"} {
		off := math.Abs(unitSize[u]/scale - 1)
		if times.unit == "" && (times.isDate(u) && !(u == "d" && allIntegers(times.sample)) || off < 0.3 && !even) {
			times.unit = u
		}
	}
	if times.scale = unitSize[times.unit]; times.scale == 0 { // ticks, or numbers of packets
		times.scale = scale
	}
	if !(times.scale > 0) || math.IsInf(times.scale, 0) {
		t.times = nil
	}
	return period
}
