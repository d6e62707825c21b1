package table

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
)

// Headings of a column that flags gaps, without the blanks between their words.
var (
	gapWords = regexp.MustCompile(`gap|lücke|luecke|discontinu|dropout|missing|missed`)
	notGap   = regexp.MustCompile(`no(gap|missing)|gapless|gapfree|without`)
	gapAfter = regexp.MustCompile(`followedby|(gap|missing)(after|follows)|beforegap`)
)

// gapFlag is a column that says where beats or samples are missing.
type gapFlag struct {
	place int
	after bool // they are missing after the flagged row, not before it
}

func gapHeading(cell []byte) (is, after bool) {
	text := strings.Join(words(cell), "")
	return gapWords.MatchString(text) && !notGap.MatchString(text), gapAfter.MatchString(text)
}

// holdsGapFlags reports such a column of zeros and ones.
func (c *column) holdsGapFlags() bool {
	is, _ := gapHeading([]byte(c.stem))
	return is && !slices.ContainsFunc(c.sample, func(v float64) bool { return v == v && v != 0 && v != 1 })
}

// findGapFlags looks for such columns in the heading, which a line of units may follow.
func (t *Table) findGapFlags(above preamble) (flags []gapFlag) {
	for _, line := range above[max(len(above)-2, 0):] {
		cells := split(nil, line, t.separator)
		for place, cell := range cells {
			chosen := slices.Contains(t.values.places, place) || t.times != nil && t.times.places[0] == place
			if is, after := gapHeading(cell); is && !chosen && len(cells) >= t.width {
				flags = append(flags, gapFlag{place, after})
			}
		}
	}
	return flags
}

// readGapFlags reports whether a row says that something is missing before it, and after it.
func readGapFlags(flags []gapFlag, cells [][]byte) (before, after bool) {
	for _, f := range flags {
		if has(cells, f.place) && isTrue(cells[f.place]) {
			before, after = before || !f.after, after || f.after
		}
	}
	return before, after
}

func isTrue(cell []byte) bool {
	return slices.ContainsFunc([]string{"1", "1.0", "true", "t", "yes", "y", "x", "gap", "ja", "wahr", "oui", "vrai", "sí", "verdadero"},
		func(word string) bool { return bytes.EqualFold(cell, []byte(word)) })
}
