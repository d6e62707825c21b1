package table

import (
	"bytes"
	"io"
)

// ExcerptSize is the number of bytes of a section from which its readings are inferred.
const ExcerptSize = maxLine

// headRows is the number of rows in the head of an excerpt.
const headRows = 128

// Excerpts holds the beginning of each section of a file, so that options can be tried at a cost that
// does not depend on the file's size.
type Excerpts struct{ parts []part }

// part is the text of an excerpt.
type part struct {
	text    []byte
	head    []byte // the text up to the end of its first rows
	section int    // its number; 0 if it has no column of numbers
}

// ReadExcerpts reads r to its end, and keeps the lines that [Explore] examines with the same options.
func ReadExcerpts(r io.Reader, o Options) (*Excerpts, error) {
	var l lines
	if _, err := l.open(r); err != nil {
		return nil, err
	}
	e := &Excerpts{}
	readSections(&l, o, e.add)
	return e, nil
}

// add keeps an excerpt. s is its section, or nil if it is none.
func (e *Excerpts) add(x *excerpt, s *section) {
	p := part{text: joinLines(x.lines)}
	if p.head = p.text; s != nil {
		p.section, p.head = s.number, joinLines(x.lines[:min(len(x.lines), s.first-x.from+headRows)])
	}
	e.parts = append(e.parts, p)
}

func joinLines(all [][]byte) []byte { return append(bytes.Join(all, []byte("\n")), '\n') }

// Head returns a text in which an Options.Column names the same column as in the file, but with only its
// first rows. The lines of a later section have other numbers than in the file.
func (e *Excerpts) Head(column string) []byte {
	return e.upTo(parsePick(column).section, func(p part) []byte { return p.head })
}

// Text is like [Excerpts.Head], with all the rows from which the column's readings are inferred.
func (e *Excerpts) Text(column string) []byte {
	return e.upTo(parsePick(column).section, func(p part) []byte { return p.text })
}

// upTo returns the given text of a section behind the heads of the earlier ones, which keep its number
// and may declare its rate. Section 0 stands for all of them.
func (e *Excerpts) upTo(section int, text func(part) []byte) []byte {
	var texts [][]byte
	for _, p := range e.parts {
		switch section {
		case 0:
			texts = append(texts, text(p))
		case p.section:
			return joinLines(append(texts, text(p)))
		default:
			texts = append(texts, p.head)
		}
	}
	return joinLines(texts) // with the blank line that precedes a section
}
