package table

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

const (
	minLine   = 4  // numbers of a line that is a series
	minSeries = 16 // numbers of a series that stands behind a label or in a cell
)

// series locates the numbers of a file that holds them all on one line.
type series struct {
	line      int    // from 1; 0 if the file has rows
	above     []byte // the lines that are read before its numbers
	offset    int    // of its first number in the file
	separator byte
	ends      string // bytes that end it before the line does
}

// findSeries looks for a one-line series in head, which may truncate it.
func findSeries(head []byte, lineEnd byte, whole bool) (s series) {
	all := bytes.SplitN(bytes.TrimRight(head, "\r\n"), []byte{lineEnd}, 4*maxPreamble)
	at := onlyLine(all)
	if at < 0 {
		return series{}
	}
	var heading []byte
	above := slices.Clone(all[:at])
	for i := range above {
		s.offset += len(above[i]) + 1
		if above[i] = bytes.TrimSpace(above[i]); len(above[i]) > 0 && !isNote(above[i]) {
			heading = above[i]
		}
	}
	line := bytes.TrimRight(all[at], " \r")
	name, ok := s.inCell(line, heading, !whole && at == len(all)-1)
	if !ok && s.ends == "" {
		name, ok = s.inLine(line, heading)
	} else if len(name) > 0 {
		above = slices.DeleteFunc(above, func(l []byte) bool { return bytes.Equal(l, heading) })
	}
	if !ok {
		return series{}
	}
	for _, l := range append(above, name) {
		if len(l) > 0 || len(s.above) > 0 {
			s.above = append(append(s.above, l...), '\n')
		}
	}
	if len(name) == 0 {
		s.above = bytes.TrimSuffix(s.above, []byte("\n"))
	}
	s.line = at + 1
	return s
}

// onlyLine returns the index of the line with the most numbers, or -1 if
// another line is a data row.
func onlyLine(all [][]byte) int {
	if len(all) == 4*maxPreamble {
		return -1
	}
	at, most := -1, minLine-1
	for i, line := range all {
		if n := countNumbers(line); n > most && !isNote(line) {
			at, most = i, n
		}
	}
	for i, line := range all {
		if i > at && continues(line) || i < at && isRow(line) {
			return -1
		}
	}
	return at
}

func isDelimiter(c rune) bool { return strings.ContainsRune(",;|\t \"[]", c) }

func firstField(text []byte) []byte {
	for field := range bytes.FieldsFuncSeq(text, isDelimiter) {
		return field
	}
	return nil
}

func countNumbers(text []byte) (n int) {
	for field := range bytes.FieldsFuncSeq(text, isDelimiter) {
		if beginsNumber(field) {
			n++
		}
	}
	return n
}

// continues reports whether a line below a series may continue it or be a
// second one.
func continues(line []byte) bool {
	return !isNote(line) && (beginsNumber(bytes.TrimLeftFunc(line, isDelimiter)) || countNumbers(line) >= minSeries)
}

// isRow reports whether a line above a series is data rather than a title such
// as "250 Hz".
func isRow(line []byte) bool {
	fields, n := bytes.FieldsFunc(bytes.TrimSpace(line), isDelimiter), 0
	for _, field := range fields {
		if _, ok := new(column).parseNumber(field); ok {
			n++
		}
	}
	return continues(line) && (n > 1 || n == len(fields))
}

// inCell finds a series that fills one cell of a row. It returns the cell's
// heading, preceded by any rate and unit that the other cells declare. It sets
// s.ends if there is such a cell.
func (s *series) inCell(line, heading []byte, cut bool) (name []byte, ok bool) {
	outer, ends := firstOf(heading, ";\t|,", 1), `"[]`
	from, to := longestPart(line, ends)
	if to-from == len(line) && outer != 0 {
		ends = string(rune(outer))
		from, to = longestPart(line, ends)
	}
	cell := line[from:to]
	if len(cell) == len(line) || countNumbers(cell) < minSeries {
		return nil, false
	}
	s.ends, s.separator, s.offset = ends, firstOf(cell, separators, minLine-1), s.offset+from
	if outer == 0 {
		return nil, s.separator != 0
	}
	names, cells, place := split(nil, heading, outer), split(nil, line, outer), len(split(nil, line[:from], outer))-1
	beside := map[string]string{}
	for i := range min(len(names), len(cells)) {
		if i != place {
			beside[string(names[i])] = string(cells[i])
		}
		if fact := fmt.Appendf(nil, "%s: %s\n", names[i], cells[i]); i != place && len(fact) < 200 && parseMetadata(metadata{}, [][]byte{fact}) != (metadata{}) {
			name = append(name, fact...)
		}
	}
	if beside["period"] != "" && beside["dimensions"] == "1" { // FHIR's SampledData with one lead
		name = fmt.Appendf(name, "# %s ms/sample\n", beside["period"])
	}
	// Any other is an ordinary row, whose time counts.
	ok = s.separator != 0 && (cut || len(name) > 0 || s.separator == ',')
	if place < len(names) {
		name = append(name, names[place]...)
	}
	return name, ok
}

// inLine finds a series that fills a line, perhaps behind a label, which it returns.
func (s *series) inLine(line, above []byte) (label []byte, ok bool) {
	from := 0
	if first := firstField(line); !beginsNumber(first) && !overflow.Match(first) {
		if from = labelEnd(line); countNumbers(line[from:]) < minSeries {
			return nil, false
		}
	}
	s.separator, s.offset = firstOf(line[from:], separators, minLine-1), s.offset+from
	names := split(nil, above, s.separator)
	several := s.separator != ' ' && len(names) > 1 && !slices.ContainsFunc(names, numeric) && slices.ContainsFunc(names, func(name []byte) bool {
		r, _ := heading(name)
		return r == isTime || r == isOther
	})
	return bytes.Trim(line[:from], ",;|\t :="), s.separator != 0 && !several && (len(names) < countNumbers(line) || differInNumber(names))
}

// differInNumber reports whether there are many headings that differ only in a
// number, such as rr1, rr2 and so on.
func differInNumber(names [][]byte) bool {
	stem := func(name []byte) string { return string(bytes.TrimRight(name, "0123456789")) }
	return len(names) >= minSeries && !slices.ContainsFunc(names, func(name []byte) bool { return stem(name) != stem(names[0]) })
}

// labelEnd returns the offset at which the numbers begin in "Lead 1: 3, 7" or
// "RR,843,870".
func labelEnd(line []byte) int {
	if i := bytes.LastIndexAny(line, ":="); i > 0 && !(isDigit(line[i-1]) && beginsNumber(line[i+1:])) {
		return i + 1
	}
	separator, from := firstOf(line, ";\t|,", minLine-1), 0
	if separator == 0 {
		separator = ' '
	}
	for cell := range bytes.SplitSeq(line, []byte{separator}) {
		if _, ok := new(column).parseNumber(bytes.Trim(cell, ` "`)); ok {
			return from
		}
		from += len(cell) + 1
	}
	return len(line)
}

// separators stand between the numbers of a series; a comma may be a decimal one, so it is last.
const separators = ";\t| ,"

// firstOf returns the first byte of choice that occurs at least n times in
// text, or 0.
func firstOf(text []byte, choice string, n int) byte {
	for _, c := range []byte(choice) {
		if bytes.Count(bytes.TrimSpace(text), []byte{c}) >= n {
			return c
		}
	}
	return 0
}

// longestPart returns the longest part of a line that contains no byte of ends.
func longestPart(line []byte, ends string) (from, to int) {
	begun := 0
	for i := 0; i <= len(line); i++ {
		if i < len(line) && strings.IndexByte(ends, line[i]) < 0 {
			continue
		}
		if i-begun > to-from {
			from, to = begun, i
		}
		begun = i + 1
	}
	return from, to
}
