package table

import (
	"bytes"
	"slices"
	"strings"
)

// appendSection writes a title, the plain values around the array, a heading and the rows.
func (d *document) appendSection(out []byte, s jsonSection) []byte {
	out = d.appendNotes(AppendTitle(out, s.shape.title()), s.spans[0].scope)
	leaves := s.shape.element.appendLeaves(nil)
	leaves = leaves[:min(len(leaves), maxMembers)]
	var names []string
	for _, leaf := range leaves {
		if leaf.column = len(names) + 1; leaf.form == asRow {
			names = append(names, make([]string, leaf.longest)...)
		} else {
			names = append(names, leaf.heading())
		}
	}
	if head := strings.Join(names, "\t"); strings.TrimSpace(head) != "" {
		out = append(append(out, head...), '\n')
	}
	w := rowWriter{scanner: &d.scanner, out: out, cells: make([][]byte, len(names))}
	for _, array := range s.spans {
		for more := d.enterArray(array); more; more = d.nextElement(array) {
			w.fill(s.shape.element)
			w.endRow()
		}
	}
	for _, leaf := range leaves {
		leaf.column = 0
	}
	return w.out
}

// rowWriter writes values as rows with tabs between the cells and blanks between the values of a cell.
type rowWriter struct {
	*scanner
	out    []byte
	cells  [][]byte
	filled int // cells up to the last one that has a value
}

// fill puts the next value into the cells of its leaves.
func (w *rowWriter) fill(s *shape) {
	switch c := w.peek(); {
	case s == nil || c == '[' && s.form != asCell && s.form != asRow:
		w.skip(0)
	case c == '{':
		for more := w.enter(); more; more = w.next('}') {
			w.fill(s.members[string(w.key())])
		}
	case c == '[' && s.form == asCell:
		for more := w.enter(); more; more = w.next(']') {
			w.fill(s.element)
		}
	case c == '[':
		for i, more := 0, w.enter(); more; i, more = i+1, w.next(']') {
			if c := w.peek(); c == '[' || c == '{' || s.column == 0 {
				w.skip(0)
			} else {
				w.put(s.column+i, w.plain())
			}
		}
	default:
		w.put(s.column, w.plain())
	}
}

// put adds a value to a column, which counts from 1; 0 is none.
func (w *rowWriter) put(column int, v []byte) {
	switch {
	case column == 0:
	case len(w.cells) == 1: // a single series has one value a line, however it was packed
		w.out = append(appendCell(w.out, v), '\n')
	default:
		cell := w.cells[column-1]
		if len(cell) > 0 {
			cell = append(cell, ' ')
		}
		w.cells[column-1], w.filled = appendCell(cell, v), max(w.filled, column)
	}
}

// endRow writes the cells, unless all are empty. Only narrow tables are padded to their width,
// so that sparse wide ones stay small.
func (w *rowWriter) endRow() {
	if w.filled == 0 {
		return
	}
	for i, cell := range w.cells[:max(w.filled, min(len(w.cells), maxMessage))] {
		if string(cell) != "null" {
			w.out = append(w.out, cell...)
		}
		w.out, w.cells[i] = append(w.out, '\t'), cell[:0]
	}
	w.out[len(w.out)-1], w.filled = '\n', 0
}

// appendNotes writes the plain values of a scope and of those around it as comments, the nearest last.
func (d *document) appendNotes(out []byte, in *scope) []byte {
	if in == nil {
		return out
	}
	out = d.appendNotes(out, in.parent)
	if _, known := d.notes[in]; !known {
		d.at = in.from
		n := noteWriter{scanner: &d.scanner}
		n.write(nil)
		d.notes[in] = n.out
	}
	return append(out, d.notes[in]...)
}

// noteWriter writes the plain values of an object that lie in no array.
type noteWriter struct {
	*scanner
	out   []byte
	notes int
}

func (n *noteWriter) write(key []byte) {
	const maxValue = 100
	switch n.peek() {
	case '[':
		n.skip(0)
	case '{':
		for more := n.enter(); more; more = n.next('}') {
			n.write(n.key())
		}
	default:
		if v := n.plain(); len(v) <= maxValue && (n.notes < maxNotes || n.notes < 2*maxNotes && describesSamples(key)) {
			n.out = append(appendCell(append(n.out, "# "+spaced(string(key))+": "...), v), '\n')
			n.notes++
		}
	}
}

// describesSamples reports whether a key may name a rate, a unit or a scaling
// factor. The long patterns omit the first letter, so that its case does not matter.
func describesSamples(key []byte) bool {
	return slices.ContainsFunc([]string{"ate", "requency", "nit", "caling", "fs"}, func(part string) bool { return bytes.Contains(key, []byte(part)) })
}
