package table

import (
	"bytes"
	"cmp"
)

// isIndex reports whether a key may be a row number or a time rather than a
// name.
func isIndex(key []byte) bool { return len(key) > 0 && key[0] >= '0' && key[0] <= '9' }

// compareIndices orders row numbers, decimal seconds and ISO times.
func compareIndices(a, b []byte) int {
	digits := func(key []byte) int { return len(key) - len(bytes.TrimLeft(key, "0123456789")) }
	return cmp.Or(cmp.Compare(digits(a), digits(b)), bytes.Compare(a, b))
}

// rewriteIndexed turns the next value into an array, in place, if it is a long object with ascending
// indices as keys. Data frames are saved in this way: {"0": 812, "1": 830, ...}.
func (s *scanner) rewriteIndexed(depth int) {
	if s.peek() != '{' || s.countIndexed(depth) <= maxMessage {
		return
	}
	ahead := *s
	for more := ahead.enter(); more; more = ahead.next('}') {
		from := ahead.at
		ahead.key()
		for i := from; i < ahead.at; i++ {
			if s.data[i] != '\n' { // errors name lines
				s.data[i] = ' '
			}
		}
		ahead.skip(depth + 1)
	}
	s.data[s.at], s.data[ahead.at-1] = '[', ']'
}

// countIndexed returns the number of members of the next object, or 0 unless all its keys are ascending indices.
func (s *scanner) countIndexed(depth int) (members int) {
	ahead := *s
	var last []byte
	for more := ahead.enter(); more; more = ahead.next('}') {
		key := ahead.key()
		if !isIndex(key) || compareIndices(last, key) >= 0 {
			return 0
		}
		ahead.skip(depth + 1)
		last, members = key, members+1
	}
	if ahead.err != nil {
		return 0
	}
	return members
}
