package table

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// scanner reads the tokens of JSON without allocating; json.Decoder.Token takes twenty times as
// long. It checks the structure, and leaves numbers to the reader of tables, so it also accepts
// the NaN that Python writes. After a fault it stays at the end of the data.
type scanner struct {
	data []byte
	at   int
	err  error
}

func (s *scanner) fail(err error) {
	if s.at = len(s.data); s.err == nil {
		s.err = err
	}
}

var errCutJSON = errors.New("its JSON is cut off")

// failSyntax reports a fault at the current position, without quoting the file.
func (s *scanner) failSyntax() {
	if s.err != nil || s.at >= len(s.data) {
		s.fail(errCutJSON) // an earlier fault stays
		return
	}
	before := s.data[:s.at]
	line, column := bytes.Count(before, []byte("\n"))+1, s.at-bytes.LastIndexByte(before, '\n')
	s.fail(fmt.Errorf("it begins like JSON, but is not valid JSON at line %d, byte %d", line, column))
}

// peek skips white space and returns the next byte, or 0 at the end.
func (s *scanner) peek() byte {
	for ; s.at < len(s.data); s.at++ {
		if c := s.data[s.at]; c > ' ' || c != ' ' && c != '\n' && c != '\r' && c != '\t' {
			return c
		}
	}
	return 0
}

// enter passes an opening bracket and reports whether the object or array has content.
func (s *scanner) enter() bool {
	closing := s.peek() + 2 // both pairs of brackets are 2 apart in ASCII
	s.at++
	if s.peek() == closing {
		s.at++
		return false
	}
	return true
}

// next passes a comma and reports true, or passes the closing bracket.
func (s *scanner) next(closing byte) bool {
	c := s.peek()
	if c != ',' && c != closing {
		s.failSyntax()
		return false
	}
	s.at++
	return c == ','
}

// key reads the name of a member and its colon.
func (s *scanner) key() []byte {
	if s.peek() == '"' {
		if key := s.plain(); s.peek() == ':' {
			s.at++
			return key
		}
	}
	s.failSyntax()
	return nil
}

// plain reads a number, a literal or the content of a string, whose escapes remain.
func (s *scanner) plain() []byte {
	quoted := s.peek() == '"'
	data, from, to := s.data, s.at, s.at
	if quoted {
		for to++; to < len(data); to++ {
			if data[to] == '\\' {
				to++
			} else if data[to] == '"' {
				s.at = to + 1
				return data[from+1 : to]
			}
		}
		s.fail(errCutJSON)
		return nil
	}
	for ; to < len(data); to++ {
		if c := data[to]; !(c >= '0' && c <= '9' || c == '.' || c == '-' || c == '+' || c|0x20 >= 'a' && c|0x20 <= 'z') {
			break
		}
	}
	if s.at = to; to == from {
		s.failSyntax()
	}
	return data[from:to]
}

// skip passes a value.
func (s *scanner) skip(depth int) {
	switch c := s.peek(); {
	case depth > maxDepth:
		s.fail(ErrLargeJSON)
	case c == '[' || c == '{':
		for more := s.enter(); more; more = s.next(c + 2) {
			if c == '{' {
				s.key()
			}
			s.skip(depth + 1)
		}
	default:
		s.plain()
	}
}

// appendCell appends a plain value without the characters that would end a cell or start a
// comment. A duration such as PT0.812S becomes its seconds.
func appendCell(out, v []byte) []byte {
	if len(v) > 3 && v[0] == 'P' && v[1] == 'T' && v[len(v)-1] == 'S' && len(bytes.Trim(v[2:len(v)-1], "0123456789.")) == 0 {
		return append(out, v[2:len(v)-1]...)
	}
	if bytes.IndexByte(v, '\\') >= 0 {
		var text string
		if json.Unmarshal([]byte(`"`+string(v)+`"`), &text) == nil {
			v = []byte(text)
		}
	}
	for i, c := range v {
		if c < ' ' || c == '"' || c == ';' || c == '|' || c == '[' || c == ']' || i == 0 && (c == '#' || c == '%') {
			c = ' '
			if i == 0 {
				continue
			}
		}
		out = append(out, c)
	}
	return out
}
