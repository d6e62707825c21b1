package table

import (
	"fmt"
	"slices"
	"strings"
)

// maxShown bounds the sections that an Ambiguity describes.
const maxShown = 8

// worthShowing returns the best section, followed by the others that have at
// least minRival rows.
func (r *report) worthShowing(best *section) []*section {
	others := slices.DeleteFunc(slices.Clone(r.sections), func(s *section) bool { return s == best || s.length < minRival })
	slices.SortStableFunc(others, func(a, b *section) int { return b.rank() - a.rank() })
	return append([]*section{best}, others[:min(len(others), maxShown-1)]...)
}

// numberOf returns the number by which the user names a section, and 0 if it is the only one.
func (r *report) numberOf(s *section) int {
	if len(r.sections) == 1 {
		return 0
	}
	return s.number
}

// summarise describes the columns of numbers. It gives no range for times and identifiers, or
// for so few numbers that the range would repeat them.
func (s *section) summarise(number int) (out []Summary) {
	for _, c := range s.columns {
		v, x := sorted(c.sample), Summary{Number: c.places[0] + 1, Section: number}
		if cells := headingsOf(s.headings, c.places[0]); len(cells) > 0 {
			i := slices.IndexFunc(cells, func(cell []byte) bool { return spellings[strings.Join(words(cell), "")] == "" })
			if cell := cells[max(i, 0)]; len(s.columns) > 1 || len(s.headings[len(s.headings)-1]) == s.width && s.width > 1 || isHeading(cell) {
				x.Heading = string(cell) // a line above a single column may be a name
			}
		}
		if x.Holds = "numbers"; allIntegers(v) {
			x.Holds = "whole numbers"
		}
		switch {
		case c.layout != "":
			x.Holds = "times"
		case c.rises():
			x.Holds += " that rise"
		case v[0] == v[len(v)-1]:
			x.Holds += " that do not vary"
		case len(v) >= minRival && !slices.ContainsFunc(s.tags, func(t tag) bool { return t.place == c.places[0] }):
			x.Holds += fmt.Sprintf(", mostly from %.6g to %.6g", quantile(v, 0.02), quantile(v, 0.98))
		}
		x.Holds = plural(s.length, "row") + " of " + x.Holds
		out = append(out, x)
	}
	return out
}

// offered reports whether a reading is plausible enough to be put to the user.
func (r *reading) offered() bool { return r.cause == nil && (r.fits || r.needsRate) }

// describe returns a reading with the options that select it.
func (r *reading) describe(section int, given Options) Reading {
	o := Options{Content: r.kind.content(), Column: spellPick(r.values.places, section), Unit: given.Unit}
	if u := string(r.values.unit); r.kind != asVoltages && r.values.layout == "" && slices.Contains(Units, u) {
		o.Unit = u
	}
	if r.rateHz > 0 {
		o.RateHz = given.RateHz
	}
	return Reading{Meaning: r.meaning() + ", column " + o.Column, Options: o, NeedsRate: r.needsRate}
}

// meaning describes how the reading interprets the numbers.
func (r *reading) meaning() string {
	text := [...]string{"RR intervals", "times of heartbeats", "ECG"}[r.kind]
	if r.values.layout == "" {
		text += " in " + r.values.unit.spelt()
	}
	if r.kind != asVoltages && r.rateHz > 0 {
		text += fmt.Sprintf(" at %.7g Hz", r.rateHz)
	}
	return text
}

// plural returns "1 row" or "2 rows".
func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
