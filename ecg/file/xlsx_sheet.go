package file

import (
	"bytes"
	"encoding/xml"
	"errors"
	"strconv"
	"strings"
)

// The size of a sheet (ECMA-376, part 1, 18.3.1.73).
const maxRows, maxColumns = 1 << 20, 1 << 14

// sheet collects cells as lines of text.
type sheet struct {
	text   []byte
	rows   int // lines begun
	column int // of the last cell of the last line, from 1
	width  int
}

// put adds a cell that is not empty; rows and columns count from 1.
func (s *sheet) put(row, column int, cell string) error {
	switch {
	case row < max(s.rows, 1) || row == s.rows && column <= s.column || row > maxRows || column > maxColumns:
		return errors.New("a cell is out of order or out of range")
	case len(s.text) > maxInMemory:
		return errLargeWorkbook
	}
	for ; s.rows < row; s.rows++ {
		if s.column = 1; s.rows > 0 {
			s.text = append(s.text, '\n')
		}
	}
	for ; s.column < column; s.column++ {
		s.text = append(s.text, '\t')
	}
	s.text, s.width = append(s.text, cell...), max(s.width, column)
	return nil
}

// appendTo gives every line the same number of cells, as a spreadsheet program does in CSV. A
// single column keeps its separators, because it may be a CSV file that was never split.
func (s *sheet) appendTo(out []byte) []byte {
	if s.width > 1 {
		s.text = bytes.ReplaceAll(bytes.ReplaceAll(s.text, []byte(";"), []byte(" ")), []byte(`"`), []byte("'"))
	}
	tabs := strings.Repeat("\t", s.width-1)
	for line := range bytes.SplitSeq(s.text, []byte("\n")) {
		out = append(append(append(out, line...), tabs[bytes.Count(line, []byte("\t")):]...), '\n')
	}
	return out
}

func (w *workbook) readSheet(part string) (*sheet, error) {
	s := &sheet{}
	var c cell
	row, column := 0, 0
	return s, w.scan(part, func(e xml.StartElement) {
		switch e.Name.Local {
		case "row":
			row, column = row+1, 0
			if r := attribute(e, "r"); r != "" {
				row, _ = strconv.Atoi(r) // put refuses 0
			}
		case "c":
			column = parseColumn(attribute(e, "r"), column+1)
			c = cell{kind: attribute(e, "t"), style: attribute(e, "s")}
		}
		c.start(e)
	}, func(name string, text []byte) error {
		if c.end(name, text); name != "c" {
			return nil
		}
		value, err := w.format(&c)
		if value == "" || err != nil {
			return err
		}
		return s.put(row, column, value)
	})
}

// parseColumn returns the column of a reference such as "AB12", or next if there is none.
func parseColumn(reference string, next int) (column int) {
	for _, c := range reference {
		if c >= 'A' && c <= 'Z' && column <= maxColumns {
			column = 26*column + int(c-'A') + 1
		}
	}
	if column == 0 {
		return next
	}
	return column
}
