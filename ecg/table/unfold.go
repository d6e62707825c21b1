package table

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

var errSecondSeries = errors.New("more numbers follow a line that holds a whole series; save each series in a file of its own")

// unfolder writes a series with one number to a line, however long it is.
type unfolder struct {
	series
	in      *bufio.Reader
	lineEnd byte
	out     bytes.Buffer
	err     error

	past  bool // the numbers have ended
	field bool // a number has begun
	comma bool // a comma is held back: before a blank it is no decimal one
}

// unfold returns the text of in, in which s was found, as one column.
func (s series) unfold(in *bufio.Reader, lineEnd byte) io.Reader {
	u := &unfolder{series: s, in: in, lineEnd: lineEnd}
	u.out.Write(s.above)
	_, u.err = in.Discard(s.offset)
	return u
}

func (u *unfolder) Read(p []byte) (int, error) {
	for u.out.Len() == 0 && u.err == nil {
		u.out.Reset()
		text, err := u.in.ReadSlice(u.lineEnd)
		long := errors.Is(err, bufio.ErrBufferFull)
		if !long {
			u.err = err
		}
		text = bytes.TrimSuffix(text, []byte{u.lineEnd})
		switch {
		case !u.past:
			u.writeNumbers(text, long)
		case long || continues(text):
			u.err = errSecondSeries
		default:
			u.out.Write(text)
			u.out.WriteByte('\n')
		}
	}
	if u.out.Len() > 0 {
		return u.out.Read(p)
	}
	return 0, u.err
}

// writeNumbers unfolds a piece of the line; more is whether another piece follows.
func (u *unfolder) writeNumbers(text []byte, more bool) {
	if i := bytes.IndexAny(text, u.ends); i >= 0 {
		if more && u.skipLine() || countNumbers(text[i:]) >= minSeries {
			u.err = errSecondSeries
		}
		text, more = text[:i], false
	}
	out := u.out.AvailableBuffer()
	for _, c := range text {
		if u.comma && c != ' ' {
			out = append(out, ',')
		}
		switch u.comma = c == ',' && u.separator == ' '; {
		case u.comma:
		case c != u.separator:
			out, u.field = append(out, c), true
		case u.field || c != ' ':
			out, u.field = append(out, '\n'), false
		}
	}
	if u.past = !more; u.past {
		out = append(out, '\n')
	}
	u.out.Write(out)
}

// skipLine passes over the rest of the line and reports whether it holds another series.
func (u *unfolder) skipLine() bool {
	text, err := u.in.ReadSlice(u.lineEnd)
	u.err = err
	return errors.Is(err, bufio.ErrBufferFull) || countNumbers(text) >= minSeries
}
