package stat

import "slices"

// openedNames are the JSON names and units of the decrypted integers, in plaintext
// order.
var openedNames = [numValues]struct{ name, unit string }{
	{"patients", "1"}, {"count", "1"}, {"sum", "ms"}, {"sum_squares", "ms2"},
	{"pairs", "1"}, {"sum_squared_differences", "ms2"}, {"nn50", "1"}, {"irregular_pairs", "1"},
	{"sum_heart_rate", "0.1/min"}, {"sum_squares_heart_rate", "0.01/min2"},
	{"observed_seconds", "s"}, {"rejected_beats", "1"},
	{"within_squares", "ms2"}, {"within_squares_heart_rate", "0.01/min2"},
	{"analysable_epochs", "1"}, {"irregular_epochs", "1"}, {"pauses", "1"}, {"fast_time", "ms"}, {"slow_time", "ms"},
}

// opened lists the selected integers. Bins are suppressed like the histogram's cells, because the
// same reader sees both. If the histogram has wider bins, the fine ones are omitted, since the
// difference of the two would disclose suppressed cells.
func (c computation) opened() Opened {
	out := Opened{{Name: "providers", Unit: "1", Sum: c.s.Gateways}}
	for j, v := range c.s.values() {
		if c.s.Sel.has(j) {
			out = append(out, OpenedSum{Name: openedNames[j].name, Unit: openedNames[j].unit, Sum: *v})
		}
	}
	if c.s.Sel.Figures() {
		for _, x := range c.s.Figures.fields() {
			out = append(out, OpenedSum{Name: x.name, Unit: x.unit, Sum: *x.sum})
		}
	}
	merged := c.spec.Bins != 0 && c.spec.Bins != NumBins
	if c.s.Sel.Histogram() && !(c.k > 1 && merged) {
		out = append(out, OpenedSum{Name: "bins", Unit: "1", Bins: c.hideSmall(c.s.Bins[:])})
	}
	return out
}

// HidesBins reports whether the decrypted sums have bins whose counts the result does not show.
func (r Result) HidesBins() bool {
	for _, s := range r.Sums {
		if s.Bins != nil {
			return slices.ContainsFunc(s.Bins, Cell.Hidden)
		}
	}
	return r.Statistic == Histogram // it shows only wider bins
}

// Get returns the named integer.
func (o Opened) Get(name string) (uint64, bool) {
	for _, s := range o {
		if s.Name == name {
			return s.Sum, true
		}
	}
	return 0, false
}

// MarshalJSON writes {"count":302400,"sum":…}; null if everything is hidden.
func (o Opened) MarshalJSON() ([]byte, error) {
	if o == nil {
		return []byte("null"), nil
	}
	var all []member
	for _, s := range o {
		m := member{s.Name, s.Sum}
		if s.Bins != nil {
			m.value = s.Bins
		}
		all = append(all, m)
	}
	return object(all)
}
