package table

import (
	"bytes"
	"iter"
	"unicode"
)

// maxPreamble is how many lines above the data are remembered.
const maxPreamble = 32

// preamble holds the last lines above the data, which a logger writes again when it restarts.
type preamble [][]byte

// add remembers a line, unless it could be a row or the title of another section.
func (p *preamble) add(line []byte) {
	if !bytes.ContainsFunc(line, unicode.IsLetter) || isNote(line) || numeric(line) || line[0] == '[' && line[len(line)-1] == ']' {
		return
	}
	*p = append((*p)[max(len(*p)+1-maxPreamble, 0):], bytes.Clone(line))
}

// holds reports whether a line was remembered. It ignores a byte order mark,
// which concatenated files keep.
func (p preamble) holds(line []byte) bool {
	if len(line) >= 3 && string(line[:3]) == "\ufeff" {
		line = line[3:]
	}
	for _, above := range p {
		if len(above) == len(line) && above[0] == line[0] && bytes.Equal(above, line) {
			return true
		}
	}
	return false
}

// repeats finds repeated headings before the layout is known, so that they begin no section.
type repeats struct {
	above  preamble
	inData bool
	blank  bool // the line before
}

// withoutRepeats yields lines with a blank one in the place of each repeated heading.
func withoutRepeats(lines iter.Seq[[]byte]) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var r repeats
		for line := range lines {
			if r.masks(line) {
				line = nil
			}
			if !yield(line) {
				return
			}
		}
	}
}

// masks reports whether the next line repeats one above the data; it then counts as blank.
func (r *repeats) masks(line []byte) bool {
	if beginsWhole(line) && line[0] != '"' {
		r.blank, r.inData = false, true
		return false
	}
	text, after := bytes.TrimLeft(line, " \t,;|\""), r.blank
	switch r.blank = len(text) == 0; {
	case r.blank || isNote(line), !r.inData && isOverflowRow(line):
	case beginsNumber(text):
		r.inData = true
	case r.inData && r.above.holds(line):
		r.blank = true
		return true
	case !r.inData:
		r.above.add(line)
	case after || line[0] == '[':
		r.above, r.inData = nil, false
		r.above.add(line)
	}
	return false
}

// beginsNumber reports whether text begins with a digit, optionally after a
// sign or a decimal point.
func beginsNumber(text []byte) bool {
	if len(text) > 0 && !isDigit(text[0]) {
		text = bytes.TrimPrefix(bytes.TrimLeft(text, "+-−"), []byte("."))
	}
	return len(text) > 0 && isDigit(text[0])
}

func isDigit(c byte) bool { return c-'0' <= 9 }
