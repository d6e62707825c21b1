package table

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"

	"statnet/internal/bom"
)

// Limits of JSON, which is read whole.
const (
	maxJSON    = 1 << 28 // bytes
	maxDepth   = 50
	maxShapes  = 1 << 18
	maxMembers = 256 // names in an object; of further members only the large ones count
	minLarge   = 128 // bytes of such a member
)

// ErrLargeJSON reports JSON that may be valid but exceeds a limit.
var ErrLargeJSON = fmt.Errorf("JSON of more than %d MB, %d levels or %d different names", maxJSON>>20, maxDepth, maxShapes)

// beginsJSON tells an object or an array from a report that begins with "[Title]".
var beginsJSON = regexp.MustCompile(`^\s*(\{\s*\S|\[\s*[-0-9{[]|\[\s*(null|"[^"]*")\s*,)`)

// IsJSON reports whether text that begins with head is JSON or JSON Lines.
func IsJSON(head []byte) bool { return beginsJSON.Match(head) }

// ConvertJSON rewrites JSON or JSON Lines as a report that [Explore] understands: each array is a
// section, and the plain values around it are comments below the title. Numbers stay as they
// are written. Time and memory are proportional to the length of the input.
func ConvertJSON(r io.Reader) ([]byte, error) {
	var all bytes.Buffer
	if _, err := all.ReadFrom(io.LimitReader(bom.NewReader(r), maxJSON+1)); err != nil {
		return nil, err
	}
	if all.Len() > maxJSON {
		return nil, ErrLargeJSON
	}
	d := &document{data: all.Bytes()}
	if d.surveyArray(&shape{}, nil, 0); d.err != nil {
		return nil, d.err
	}
	return d.writeSections(), nil
}

func fromJSON(r io.Reader) (io.Reader, error) {
	text, err := ConvertJSON(r)
	return bytes.NewReader(text), err
}

// document is JSON whose structure is known. Its top level counts as an array without
// brackets, so JSON Lines need no special treatment.
type document struct {
	scanner
	shapes int
	arrays []*shape // those that are an array somewhere, outer ones first
	notes  map[*scope][]byte
}

// shape describes all values at one path, whatever their indices in arrays.
type shape struct {
	key     string // in its object; "" for an element
	parent  *shape
	members map[string]*shape
	order   []*shape // the members, as they first appear
	element *shape
	partial bool // members whose keys are indices were skipped, so the others are an incomplete series

	plain   int    // values that are neither an object nor an array
	numbers int    // those of them that begin like a number or a duration
	spans   []span // the arrays that are not empty
	longest int    // elements of an array

	form   form
	column int // in the section that is being written
}

// span is one array.
type span struct {
	from, length int32 // offset of its bracket, -1 for the top level; number of elements
	scope        *scope
}

// scope is the element of an array, or the top-level value, in which another array lies.
type scope struct {
	from   int
	parent *scope
}

func (d *document) newShape(key string, parent *shape) *shape {
	if d.shapes++; d.shapes > maxShapes {
		d.fail(ErrLargeJSON)
	}
	return &shape{key: key, parent: parent}
}

// survey adds the next value to its shape. in is the innermost scope.
func (d *document) survey(s *shape, in *scope, depth int) {
	d.rewriteIndexed(depth)
	switch c := d.peek(); {
	case depth > maxDepth:
		d.fail(ErrLargeJSON)
	case c == '[':
		d.surveyArray(s, in, depth)
	case c == '{':
		for more := d.enter(); more; more = d.next('}') {
			if member := d.findMember(s, d.key(), depth); member != nil {
				d.survey(member, in, depth+1)
			}
		}
	default:
		if v := d.plain(); string(v) != "null" {
			s.plain++
			if len(v) > 0 && (v[0] >= '+' && v[0] <= '9' || v[0] == '[' || bytes.HasPrefix(v, []byte("PT"))) {
				s.numbers++
			}
		}
	}
}

// findMember returns the shape of an object's member, or skips the member and returns nil.
func (d *document) findMember(s *shape, key []byte, depth int) *shape {
	if member := s.members[string(key)]; member != nil {
		return member
	}
	if from := d.at; len(s.order) >= maxMembers {
		if d.skip(depth + 1); d.at-from < minLarge || d.err != nil {
			s.partial = s.partial || isIndex(key)
			return nil
		}
		d.at = from
	}
	if s.members == nil {
		s.members = map[string]*shape{}
	}
	member := d.newShape(string(key), s)
	s.members[member.key], s.order = member, append(s.order, member)
	return member
}

func (d *document) surveyArray(s *shape, in *scope, depth int) {
	if s.element == nil {
		s.element, d.arrays = d.newShape("", s), append(d.arrays, s)
	}
	array := span{from: int32(d.at), scope: in}
	if depth == 0 {
		array.from = -1
	}
	for more := d.enterArray(array); more; more = d.nextElement(array) {
		inner := in
		if d.peek() == '{' {
			inner = &scope{d.at, in}
		}
		d.survey(s.element, inner, depth+1)
		array.length++
	}
	if array.length > 0 {
		s.spans, s.longest = append(s.spans, array), max(s.longest, int(array.length))
	}
}

// enterArray moves to the first element of an array and reports whether there is one.
func (d *document) enterArray(array span) bool {
	if d.at = max(int(array.from), 0); array.from < 0 {
		return d.nextElement(array)
	}
	return d.enter()
}

// nextElement moves to the next element of an array and reports whether there is one.
func (d *document) nextElement(array span) bool {
	if array.from >= 0 {
		return d.next(']')
	}
	if d.peek() == ',' {
		d.at++
		d.peek()
	}
	return d.at < len(d.data)
}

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
