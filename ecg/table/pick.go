package table

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// pick is a parsed Options.Column: a heading, or "2", "2-4" or "2+5", each with
// an optional section as in "2@3".
type pick struct {
	name    string
	ranges  [][2]int // of column numbers, both ends included
	section int      // 0 for any
}

var numbered = regexp.MustCompile(`^(\d{1,6}(?:[-+]\d{1,6})*)(?:@(\d{1,6}))?$`)

func parsePick(text string) (p pick) {
	m := numbered.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return pick{name: strings.TrimSpace(text)}
	}
	for part := range strings.SplitSeq(m[1], "+") {
		ends := strings.Split(part, "-")
		p.ranges = append(p.ranges, [2]int{int(parseDecimal(ends[0])), int(parseDecimal(ends[len(ends)-1]))})
	}
	p.section = int(parseDecimal(m[2]))
	return p
}

// among returns the columns of a section that p names. A heading matches as a whole or else by
// its first words, and the title of a section names none in particular.
func (p pick) among(s *section) []*column {
	where := func(match func(*column) bool) []*column {
		return slices.DeleteFunc(slices.Clone(s.columns), func(c *column) bool { return !match(c) })
	}
	if p.name == "" {
		return where(func(c *column) bool {
			return (p.section == 0 || p.section == s.number) && slices.ContainsFunc(p.ranges, func(r [2]int) bool { return r[0] <= c.places[0]+1 && c.places[0]+1 <= r[1] })
		})
	}
	wanted := words([]byte(p.name))
	for _, match := range []func([]byte) bool{
		func(cell []byte) bool { return strings.EqualFold(string(cell), p.name) },
		func(cell []byte) bool {
			w := words(cell)
			return len(wanted) > 0 && slices.Equal(w[:min(len(w), len(wanted))], wanted)
		},
	} {
		if found := where(func(c *column) bool { return slices.ContainsFunc(headingsOf(s.headings, c.places[0]), match) }); len(found) > 0 {
			return found
		}
	}
	return nil
}

// namesSection reports whether p names a whole section.
func (p pick) namesSection(s *section) bool {
	return p.name != "" && strings.EqualFold(p.name, s.caption)
}

// spellPick returns the Options.Column that selects these places of a section.
func spellPick(places []int, section int) string {
	var parts []string
	for _, p := range places {
		parts = append(parts, strconv.Itoa(p+1))
	}
	text := strings.Join(parts, "+")
	if n := len(places); n > 1 && places[n-1]-places[0] == n-1 {
		text = parts[0] + "-" + parts[n-1]
	}
	if section > 0 {
		text += "@" + strconv.Itoa(section)
	}
	return text
}
