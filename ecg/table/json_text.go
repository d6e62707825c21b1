package table

import (
	"cmp"
	"regexp"
	"slices"
)

const (
	maxMessage  = 16   // values that a strap or an app puts in one message
	maxUntimed  = 128  // samples in a packet without a time
	maxPacket   = 2048 // samples in a packet with a time
	maxSections = 64   // the longest arrays are kept, and first those whose names say what they hold
	maxNotes    = 64   // plain values of a scope; of further ones only rates and units count
)

// form is the way in which the arrays of a shape are written.
type form int

const (
	asSections form = iota // each is a section
	asJoined               // they are packets of rows, and one section together
	asCell                 // each is one cell in a row of the enclosing array
	asRow                  // each is a row of the enclosing array
)

// jsonSection is one array, or several that are joined.
type jsonSection struct {
	shape *shape
	spans []span
	rank  int

	beside []jsonSection // arrays that are further columns
}

// writeSections writes the arrays that contain numbers, in the order of the file.
func (d *document) writeSections() (out []byte) {
	var all []jsonSection
	for _, s := range slices.Backward(d.arrays) {
		s.form = s.chooseForm()
		all = append(all, s.listSections()...)
	}
	slices.SortStableFunc(all, func(a, b jsonSection) int { return cmp.Compare(b.rank, a.rank) })
	all = all[:min(len(all), maxSections)]
	slices.SortFunc(all, func(a, b jsonSection) int { return cmp.Compare(a.spans[0].from, b.spans[0].from) })
	d.notes = map[*scope][]byte{}
	for _, s := range joinParallel(all) {
		if len(s.beside) > 0 {
			out = d.appendParallel(out, s)
		} else {
			out = d.appendSection(out, s)
		}
	}
	if len(all) == 0 {
		return []byte("no numbers\n")
	}
	return out
}

// chooseForm tells messages and packets from recordings. Inner arrays have their form already.
func (s *shape) chooseForm() form {
	if len(s.spans) < 2 || s.element.holdsSections() {
		return asSections
	}
	leaves := s.element.appendLeaves(nil)
	switch {
	case s.longest > maxMessage && !s.holdsPackets():
		return asSections
	case len(leaves) != 1 || leaves[0].form == asRow:
		return asJoined
	case s.longest <= maxMessage && s.parent.element == s && leaves[0] == s.element:
		return asRow
	}
	return asCell
}

// holdsSections reports whether a value is, or has in its objects, an array that is written by itself.
func (s *shape) holdsSections() bool {
	return s.form == asSections && len(s.spans) > 0 && s.longest > maxMessage || slices.ContainsFunc(s.order, (*shape).holdsSections)
}

// holdsPackets reports whether the shape has many short arrays of about equal
// length.
func (s *shape) holdsPackets() bool {
	if len(s.spans) < 3 || s.longest > maxPacket || headingRole(s.title()) == isInterval {
		return false
	}
	equal := 0
	for _, array := range s.spans {
		if diff := array.length - s.spans[len(s.spans)/2].length; diff >= -1 && diff <= 1 {
			equal++
		}
	}
	timed := false
	for p := s.parent; p != nil && p.element == nil; p = p.parent {
		timed = timed || slices.ContainsFunc(p.order[:min(len(p.order), maxMessage)], func(m *shape) bool { return m.plain > 0 && headingRole(spaced(m.key)) == isTime })
	}
	regular := 2*equal > len(s.spans)
	return regular && (timed || s.longest <= maxUntimed) || timed && len(s.spans) > maxMessage
}

// appendLeaves appends the shapes that are columns when the values of s are rows.
func (s *shape) appendLeaves(out []*shape) []*shape {
	if s.plain > 0 || s.form == asRow {
		out = append(out, s)
	}
	if s.form == asCell {
		out = s.element.appendLeaves(out)
	}
	for _, m := range s.order {
		if !s.partial || !isIndex([]byte(m.key)) {
			out = m.appendLeaves(out)
		}
	}
	return out
}

func (s *shape) listSections() (out []jsonSection) {
	if s.form == asCell || s.form == asRow || len(s.spans) == 0 || s.longest < 3 && s.element.holdsSections() {
		return nil
	}
	leaves := slices.DeleteFunc(s.element.appendLeaves(nil), func(l *shape) bool { return l.numbers == 0 && l.form != asRow })
	if len(leaves) == 0 {
		return nil
	}
	bonus := 0
	if slices.ContainsFunc(leaves[:min(len(leaves), maxMembers)], func(l *shape) bool { return isCardiac(headingRole(l.heading())) }) {
		bonus = maxJSON
	}
	if s.form == asJoined {
		return []jsonSection{{shape: s, spans: s.spans, rank: bonus + len(s.spans)}}
	}
	for i, array := range s.spans {
		out = append(out, jsonSection{shape: s, spans: s.spans[i : i+1], rank: bonus + int(array.length)})
	}
	return out
}

func headingRole(name string) role { r, _ := heading([]byte(name)); return r }
func isCardiac(r role) bool        { return r == isInterval || r == isECG || r == isPeak }

// spaced turns a key into words: "samplingRate" becomes "sampling Rate".
func spaced(key string) string {
	const maxName = 100
	var out []byte
	text := appendCell(nil, []byte(key[:min(len(key), maxName)]))
	for i, c := range text {
		if i > 0 && c >= 'A' && c <= 'Z' && text[i-1] >= 'a' && text[i-1] <= 'z' && (c != 'V' || i > 1 && text[i-2] >= 'a') { // but mV stays
			out = append(out, ' ')
		}
		out = append(out, c)
	}
	return string(out)
}

// generic matches keys that do not say what their values are.
var generic = regexp.MustCompile(`(?i)^(data|values?|samples?|durations?|intervals?|list|items|signal|)$`)

// title is the nearest key. A generic one follows the key above it if that names a cardiac
// signal, as in "R-R Data".
func (s *shape) title() string {
	for ; s != nil; s = s.parent {
		if s.key == "" {
			continue
		}
		if generic.MatchString(s.key) {
			if above := s.parent.title(); isCardiac(headingRole(above)) {
				return above + " " + s.key
			}
		}
		return spaced(s.key)
	}
	return ""
}

// heading is a title that cannot be mistaken for data.
func (s *shape) heading() string {
	name := s.title()
	if name != "" && numeric([]byte(name)) {
		return "key " + name
	}
	return name
}

// AppendTitle appends the line with which a section of a report begins.
func AppendTitle(out []byte, title string) []byte {
	line := append(appendCell([]byte("["), []byte(title)), ":]\n"...)
	if IsJSON(line) {
		line = slices.Concat([]byte("[section "), line[1:])
	}
	return append(out, line...)
}
