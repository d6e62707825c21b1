package table

import "slices"

// joinParallel makes one section of the arrays of plain values that have the same length and are
// members of the same object, as in {"time": [...], "ecg": [...]}.
func joinParallel(sections []jsonSection) (joined []jsonSection) {
	for _, s := range sections {
		i := slices.IndexFunc(joined, func(first jsonSection) bool {
			a, b := first.spans[0], s.spans[0]
			return first.isColumn() && s.isColumn() && first.shape != s.shape && first.shape.parent == s.shape.parent && a.scope == b.scope && a.length == b.length
		})
		if i < 0 {
			joined = append(joined, s)
		} else {
			joined[i].beside = append(joined[i].beside, s)
		}
	}
	return joined
}

// isColumn reports whether the section is a single keyed array of plain values.
func (s jsonSection) isColumn() bool {
	e := s.shape.element
	return len(s.spans) == 1 && s.spans[0].length > 2 && s.shape.key != "" && e.element == nil && len(e.order) == 0
}

// appendParallel writes a section and the arrays beside it as the columns of one table.
func (d *document) appendParallel(out []byte, s jsonSection) []byte {
	out = d.appendNotes(AppendTitle(out, s.shape.parent.title()), s.spans[0].scope)
	var columns []scanner
	for _, c := range append([]jsonSection{s}, s.beside...) {
		out = append(append(out, c.shape.heading()...), '\t')
		columns = append(columns, scanner{data: d.data, at: int(c.spans[0].from) + 1})
	}
	for range s.spans[0].length {
		out[len(out)-1] = '\n'
		for i := range columns {
			c := &columns[i]
			if c.peek() == '{' { // an empty object
				c.skip(0)
			} else if v := c.plain(); string(v) != "null" {
				out = appendCell(out, v)
			}
			c.next(']')
			out = append(out, '\t')
		}
	}
	out[len(out)-1] = '\n'
	return out
}
