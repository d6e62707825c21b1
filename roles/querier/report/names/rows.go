package names

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"statnet/internal/bom"

	"golang.org/x/text/encoding/charmap"
)

// namesRow is a row of names.csv.
type namesRow struct {
	line   int
	cells  []string // trimmed; blanks within a cell have become one
	spaced bool     // the cells are not padded, but one begins with a blank, as in "Muster, Erika"
}

// splitTable returns the row of titles and the rows below it. It tries every separator, because the
// lines above the titles say nothing about it. An error may come with the rows before its line.
func splitTable(text string) ([]namesRow, error) {
	var best []namesRow
	var unread error
	for _, separator := range ",;\t|" {
		rows, err := splitRows(text, separator)
		switch {
		case len(rows) > 0 && (best == nil || compareTitles(rows[0], best[0]) > 0):
			best, unread = rows, err
		case best == nil:
			unread = cmp.Or(unread, err)
		}
	}
	if best == nil {
		return nil, cmp.Or(unread, errors.New("it has no column patient; the first line is patient,name,born,place,known"))
	}
	return best, unread
}

// compareTitles prefers the row with more titles that are understood, and then the longer one.
func compareTitles(a, b namesRow) int {
	return cmp.Or(cmp.Compare(len(parseHeader(a.cells).columns), len(parseHeader(b.cells).columns)), cmp.Compare(len(a.cells), len(b.cells)))
}

// splitRows returns the rows from the first one that has a title for the pseudonym. It passes over
// an unclosed quotation mark above that row, and stops at one below it.
func splitRows(text string, separator rune) (rows []namesRow, unread error) {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord = separator, -1
	lines := strings.Split(text, "\n")
	var first header
	settled := false // first holds the titles
	for {
		cells, err := r.Read()
		if wrong, ok := errors.AsType[*csv.ParseError](err); ok {
			if cells := splitLoosely(lines[wrong.StartLine-1], wrong, separator); cells != nil && len(rows) > 0 {
				rows, settled = append(rows, newNamesRow(wrong.StartLine, cells)), true
				continue
			}
			if len(rows) > 0 || unread == nil && errors.Is(err, csv.ErrQuote) {
				unread = fmt.Errorf("line %d has a quotation mark that does not enclose a whole cell; what follows is not read", wrong.StartLine)
			}
			if len(rows) == 0 {
				continue
			}
		}
		if err != nil {
			return rows, unread
		}
		line, _ := r.FieldPos(0)
		row := newNamesRow(line, cells)
		if len(rows) > 0 && !settled {
			settled = len(first.columns) > 1 || first.hasPseudonym(cells)
		}
		if !settled { // the word "Patient" may stand above the titles
			if h := parseHeader(cells); len(h.columns) > len(first.columns) {
				first, rows = h, nil
			}
		}
		if first.columns != nil && countFilled(cells) > 0 {
			rows, unread = append(rows, row), nil
		}
	}
}

// splitLoosely returns the cells of a line whose quotation marks are part of a name, as those of a nickname
// are. It returns nil if one of them opens a cell that does not end in that line.
func splitLoosely(line string, wrong *csv.ParseError, separator rune) []string {
	switch {
	case wrong.Line != wrong.StartLine:
	case errors.Is(wrong, csv.ErrBareQuote):
		r := csv.NewReader(strings.NewReader(line))
		r.Comma, r.LazyQuotes = separator, true
		cells, _ := r.Read() // nil after an error
		return cells
	case strings.Count(line, `"`)%2 == 0: // the nickname comes first
		return strings.Split(line, string(separator))
	}
	return nil
}

func newNamesRow(line int, cells []string) namesRow {
	spaced := 0
	for i, cell := range cells {
		if cells[i] = strings.Join(strings.Fields(cell), " "); cells[i] != "" && cell[0] == ' ' {
			spaced++
		}
	}
	return namesRow{line, cells, spaced > 0 && spaced < countFilled(cells)-1}
}

func countFilled(cells []string) (n int) {
	for _, cell := range cells {
		if cell != "" {
			n++
		}
	}
	return n
}

// isShifted reports whether a separator within a cell has evidently moved the cells behind it to
// other columns.
func (h header) isShifted(r namesRow) bool {
	if len(r.cells) > len(h.titles) && (r.spaced || countFilled(r.cells[len(h.titles):]) > 0) {
		return true
	}
	next := h.columns["born"] + 1
	wordAsDate := h.cell(r.cells, "born") != "" && !h.hasDate(r)
	return wordAsDate && next < len(r.cells) && len(r.cells[next]) >= len("1.1.50") && len(parseBirthDates(r.cells[next])) > 0
}

// hasDate reports whether the column born has digits.
func (h header) hasDate(r namesRow) bool {
	return strings.ContainsFunc(h.cell(r.cells, "born"), unicode.IsDigit)
}

// isPadded reports whether the empty cells that a row has too many are evidently only separators at its
// end. uniform says that all of several rows have the same length.
func (h header) isPadded(r namesRow, uniform bool) bool {
	return countFilled(r.cells) <= 2 || h.hasDate(r) && (uniform || r.cells[len(h.titles)-1] == "")
}

// isUniform reports whether there are several rows and all have the same length.
func isUniform(rows []namesRow) bool {
	return len(rows) > 1 && !slices.ContainsFunc(rows, func(r namesRow) bool { return len(r.cells) != len(rows[0].cells) })
}

// plainText decodes a file, and normalises its line ends. A file that is not UTF-8 and has no byte
// order mark is Windows-1252, in which Excel has saved the names that users keep.
func plainText(r io.Reader) (string, error) {
	data, err := io.ReadAll(bom.NewReader(io.LimitReader(r, maxNames+1)))
	if err != nil {
		return "", err
	}
	if len(data) > maxNames {
		return "", fmt.Errorf("it is longer than %d MB", maxNames>>20)
	}
	if !utf8.Valid(data) {
		if data, err = charmap.Windows1252.NewDecoder().Bytes(data); err != nil {
			return "", err
		}
	}
	if bytes.IndexByte(data, 0) >= 0 {
		return "", errors.New("it is no text, or UTF-16 without a byte order mark: save it as CSV UTF-8")
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(data)), nil
}
