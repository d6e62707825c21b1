package table

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"regexp"
	"slices"

	"statnet/internal/bom"
)

// maxLine is the longest line, and the size of the prefix from which the layout
// is inferred.
const maxLine = 1 << 16

// lines reads text line by line. It accepts UTF-8, other ASCII-compatible
// encodings and UTF-16 with a byte order mark, with any line ending.
type lines struct {
	in      *bufio.Reader
	rest    []byte // of its buffer, behind the line that [lines.all] yields
	lineEnd byte
	line    int    // number of the last one
	err     error  // the first fault; no line follows it
	series  series // if one line holds all numbers; each is then read as a line
}

// open returns the first lines of r and leaves them to be read.
func (l *lines) open(r io.Reader) ([][]byte, error) {
	l.in = bufio.NewReaderSize(bom.NewReader(r), maxLine)
	if head, _ := l.in.Peek(64); beginsJSON.Match(head) {
		text, err := fromJSON(l.in)
		if err != nil {
			return nil, err
		}
		l.in.Reset(text)
	}
	head, whole, err := l.peek()
	if err != nil {
		return nil, err
	}
	l.lineEnd = endOf(head)
	if l.series = findSeries(head, l.lineEnd, whole); l.series.line > 0 {
		l.in, l.lineEnd = bufio.NewReaderSize(l.series.unfold(l.in, l.lineEnd), maxLine), '\n'
		if head, whole, err = l.peek(); err != nil {
			return nil, err
		}
	}
	return firstLines(head, l.lineEnd, whole), nil
}

// peek returns the beginning of the text, and whether that is all of it.
func (l *lines) peek() (head []byte, whole bool, err error) {
	head, err = l.in.Peek(maxLine)
	if whole = errors.Is(err, io.EOF); err != nil && !whole {
		return nil, false, err
	}
	if bytes.IndexByte(head, 0) >= 0 {
		return nil, false, bom.ErrZeroBytes
	}
	return head, whole, nil
}

// firstLines splits the beginning of a text into its complete lines.
func firstLines(head []byte, lineEnd byte, whole bool) [][]byte {
	all := bytes.Split(head, []byte{lineEnd})
	if len(all) > 1 && !whole {
		all = all[:len(all)-1] // cut off
	}
	for i := range all {
		all[i] = bytes.Trim(all[i], " \r\n")
	}
	return all
}

// all yields the lines without their ends.
func (l *lines) all(yield func([]byte) bool) {
	for l.err == nil {
		buffered, _ := l.in.Peek(l.in.Buffered()) // a call for each line would take longer than the line
		goesOn := true
		for l.rest = buffered; goesOn; {
			end := bytes.IndexByte(l.rest, l.lineEnd)
			if end < 0 {
				break
			}
			line := l.rest[:end]
			l.line, l.rest = l.line+1, l.rest[end+1:]
			goesOn = yield(trimLine(line)) && l.err == nil
		}
		_, _ = l.in.Discard(len(buffered) - len(l.rest))
		if l.rest = nil; !goesOn {
			return
		}
		line, err := l.in.ReadSlice(l.lineEnd)
		if len(line) == 0 && errors.Is(err, io.EOF) {
			return
		}
		switch l.line++; {
		case err == nil || errors.Is(err, io.EOF):
			if !yield(trimLine(line)) {
				return
			}
		case errors.Is(err, bufio.ErrBufferFull):
			l.refuse("longer than %d bytes", maxLine)
		default:
			l.refuse("%w", err)
		}
	}
}

// skipRows passes over the next buffered lines that begin with a whole number, and returns how many they are.
func (l *lines) skipRows() (n int) {
	rest := l.rest
	for ; beginsWhole(rest); n++ {
		end := bytes.IndexByte(rest, l.lineEnd)
		if end < 0 {
			break
		}
		rest = rest[end+1:]
	}
	l.line, l.rest = l.line+n, rest
	return n
}

// beginsWhole reports whether text begins with a digit, perhaps behind a quote and a minus sign.
func beginsWhole(text []byte) bool {
	if len(text) > 0 && text[0] == '"' {
		text = text[1:]
	}
	return len(text) > 0 && isDigit(text[0]) || len(text) > 1 && text[0] == '-' && isDigit(text[1])
}

// trimLine removes blanks and line ends around a line. [bytes.Trim] takes longer than parsing the line.
func trimLine(line []byte) []byte {
	isPadding := func(c byte) bool { return c <= ' ' && (c == '\n' || c == '\r' || c == ' ') }
	for len(line) > 0 && isPadding(line[len(line)-1]) {
		line = line[:len(line)-1]
	}
	for len(line) > 0 && isPadding(line[0]) {
		line = line[1:]
	}
	return line
}

// beginsBare reports whether text begins with a digit or a minus sign, as nearly all rows and cells do.
// Such text needs no trimming, and is neither a title nor a comment.
func beginsBare(text []byte) bool { return len(text) > 0 && (isDigit(text[0]) || text[0] == '-') }

// refuse records an error in the current line, unless one is already recorded.
func (l *lines) refuse(format string, args ...any) {
	if l.err == nil {
		l.err = fmt.Errorf("%s: %w", l.where(l.line), fmt.Errorf(format, args...))
	}
}

// where formats a line number as a position in the original file.
func (l *lines) where(line int) string {
	if n := line - bytes.Count(l.series.above, []byte("\n")); l.series.line > 0 && n > 0 {
		return fmt.Sprintf("line %d, value %d", l.series.line, n)
	}
	return fmt.Sprintf("line %d", line)
}

// endOf detects the line terminator: a line feed, or a lone carriage return.
func endOf(head []byte) byte {
	if text := bytes.TrimSpace(head); bytes.IndexByte(text, '\n') < 0 && bytes.IndexByte(text, '\r') >= 0 {
		return '\r'
	}
	return '\n'
}

// split appends a line's cells to cells. A separator of 0 means one cell, and '
// ' any white space. Quotes around a cell are removed. A bracketed list after
// the first cell is one cell.
func split(cells [][]byte, line []byte, separator byte) [][]byte {
	if separator == ' ' {
		return slices.AppendSeq(cells, bytes.FieldsSeq(line))
	}
	for first := true; ; first = false {
		end := len(line)
		if separator != 0 {
			if end = plainPrefix(line, separator); end < len(line) && line[end] != separator {
				end = endOfCell(line, separator, !first && separator == ',')
			}
		}
		cell := line[:end]
		switch {
		case isTrimmed(cell):
		case end > 2 && cell[0] == '"' && cell[end-1] == '"' && isTrimmed(cell[1:end-1]):
			cell = cell[1 : end-1]
		default:
			cell = bytes.TrimSpace(bytes.Trim(bytes.TrimSpace(cell), `"'`))
		}
		cells = append(cells, cell)
		if end == len(line) {
			return cells
		}
		line = line[end+1:]
	}
}

// plainPrefix returns the length of a prefix without a separator, a quote or an opening bracket. It tests
// eight bytes at a time for a zero byte (Warren, Hacker's Delight, section 6-1), also beyond the line's end.
func plainPrefix(line []byte, separator byte) (n int) {
	const ones = 0x0101010101010101
	for room := line[:cap(line)]; n < len(line) && n+8 <= len(room); n += 8 {
		word := binary.LittleEndian.Uint64(room[n:])
		a, b, c := word^ones*uint64(separator), word^ones*'"', word^ones*'['
		if found := ((a-ones)&^a | (b-ones)&^b | (c-ones)&^c) & (ones << 7); found != 0 {
			return min(n+bits.TrailingZeros64(found)/8, len(line))
		}
	}
	return min(n, len(line))
}

// endOfCell returns the index of the first separator outside quotes and outside a leading list, or
// the length of the line.
func endOfCell(line []byte, separator byte, mayBeList bool) int {
	quoted, list := false, 0
	for i, c := range line {
		switch {
		case c == separator && !quoted && i >= list:
			return i
		case c == '"':
			quoted = !quoted
		case c == '[' && mayBeList && len(bytes.TrimLeft(line[:i], " ")) == 0:
			list = bytes.IndexByte(line, ']')
		}
	}
	return len(line)
}

// isTrimmed reports whether a cell begins and ends with ASCII characters that follow all blanks and quotes.
func isTrimmed(cell []byte) bool {
	return len(cell) > 0 && int8(cell[0]) > '\'' && int8(cell[len(cell)-1]) > '\''
}

func blank(cells [][]byte) bool {
	return !slices.ContainsFunc(cells, func(c []byte) bool { return len(c) > 0 })
}

// failed matches a spreadsheet's error values, such as #N/A, #REF! and #NAME?.
var failed = regexp.MustCompile(`^#N/A|^.[A-Z/0]+[!?]`)

// isNote reports whether a line is a comment.
func isNote(line []byte) bool {
	return len(line) > 0 && (line[0] == '#' || line[0] == '%') && !failed.Match(line)
}

// isGap reports whether a line is the marker that `statnet ecg detect --output
// rr` writes for missing beats.
func isGap(line []byte) bool { return isNote(line) && string(bytes.TrimSpace(line[1:])) == "gap" }
