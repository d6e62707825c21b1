package table

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
)

// Headings of a column that flags gaps, without the blanks between their words.
var (
	gapWords = regexp.MustCompile(`gap|lücke|luecke|lacun|hueco|discontinu|interrup|unterbr|dropout|dropped|missing|missed|lost|newsegment`)
	notGap   = regexp.MustCompile(`no(gap|missing)|gapless|gapfree|without|ohne|sans|unint|ununt`)
	gapAfter = regexp.MustCompile(`followedby|(gap|missing)(after|follows)|beforegap|precedesgap|danach`)
)

// gapFlag is a column that marks missing beats or samples.
type gapFlag struct {
	place int
	after bool // they are missing after the flagged row, not before it
}

func gapHeading(cell []byte) (is, after bool) {
	text := strings.Join(words(cell), "")
	return gapWords.MatchString(text) && !notGap.MatchString(text), gapAfter.MatchString(text)
}

// findGapFlags finds the columns that flag gaps. A column that is set in nearly
// all rows means something else, such as the time since the previous row.
func (s *section) findGapFlags() {
	for place := range s.width {
		is, after := gapHeading(bytes.Join(headingsOf(s.headings, place), []byte(" ")))
		if !is || len(s.columns) == 1 && s.columns[0].places[0] == place {
			continue
		}
		set := 0
		for _, row := range s.rows {
			if hasCell(row, place) && flagValue(row[place]) > 0 {
				set++
			}
		}
		i := slices.IndexFunc(s.columns, func(c *column) bool { return c.places[0] == place })
		if 10*set > 9*len(s.rows) {
			continue
		} else if i >= 0 {
			s.columns[i].role = isOther
		}
		s.gapFlags = append(s.gapFlags, gapFlag{place, after})
		s.tags = slices.DeleteFunc(s.tags, func(t tag) bool { return t.place == place })
	}
}

// readGapFlags reports whether a row says that something is missing before it, and after it.
// A number above 1 counts only where it changes, because it may be a running total.
func (t *Table) readGapFlags(cells [][]byte) (before, after bool) {
	if t.lastFlags == nil {
		t.lastFlags = make([]float64, len(t.gapFlags))
	}
	for i, f := range t.gapFlags {
		v := 0.0
		if hasCell(cells, f.place) && !slices.Contains(t.values.places, f.place) {
			v = flagValue(cells[f.place])
		}
		if v == 1 || v > 0 && v != t.lastFlags[i] {
			before, after = before || !f.after, after || f.after
		}
		t.lastFlags[i] = v
	}
	return before, after
}

// trueWords set a flag, in the languages of common spreadsheets.
var trueWords = strings.Fields("true t yes y x * gap ja j wahr waar oui vrai sí si sì sim verdadero vero verdadeiro")

// flagValue returns the number in a cell, 1 for a word that sets a flag, and otherwise 0.
func flagValue(cell []byte) float64 {
	if beginsNumber(cell) {
		if v, ok := new(column).parseNumber(cell); ok {
			return v
		}
	} else if slices.ContainsFunc(trueWords, func(word string) bool { return bytes.EqualFold(cell, []byte(word)) }) {
		return 1
	}
	return 0
}
