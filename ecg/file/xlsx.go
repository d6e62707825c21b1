package file

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"statnet/ecg/table"
)

var (
	errLargeWorkbook = &Unsupported{fmt.Sprintf("a workbook with more than %d MB of content", maxInMemory>>20), "save the sheet as CSV"}
	errUncalculated  = &Unsupported{"a workbook with formulas that were never calculated", "open it in a spreadsheet program and save it again"}
)

// workbook reads the cells of an xlsx file (ECMA-376, part 1, chapter 18). It evaluates no
// formula and follows no link.
type workbook struct {
	root  string
	files folder
	left  int64 // bytes of XML that may still be read

	shared       []string
	styles       []display
	from1904     bool
	placeholders bool // the writer asks for a recalculation, so a stored 0 is no formula's value
	uncalculated bool // a formula has no stored value
}

// convertWorkbook replaces a workbook by text with tabs between the cells. Several sheets become
// the sections of a report; the lines of a single sheet have the numbers of its rows.
func (u *unpacker) convertWorkbook(files folder) error {
	w := workbook{root: u.path, files: files, left: maxInMemory}
	text, err := w.convert()
	if errors.Is(err, errLargeWorkbook) {
		return errLargeWorkbook
	} else if err != nil {
		if _, ok := errors.AsType[*xml.SyntaxError](err); ok { // its text quotes the file
			err = errors.New("invalid XML")
		}
		return fmt.Errorf("the workbook is damaged: %w", err)
	}
	if w.uncalculated {
		u.otherwise, u.askable = errUncalculated, true
		u.warnings = append(u.warnings, "the workbook has formulas that were never calculated, and their cells are not read")
	}
	u.says += "xlsx: "
	u.replace(text)
	return nil
}

// readIndex returns the names of the sheets and the parts that hold them, and reads the strings
// and styles that they share. It refuses sheets that are too large before any of them is read.
func (w *workbook) readIndex() (names, sheets []string, err error) {
	parts := map[string]string{} // by id, and by type
	err = w.scan("/xl/_rels/workbook.xml.rels", func(e xml.StartElement) {
		target := attribute(e, "Target")
		if !strings.HasPrefix(target, "/") {
			target = "/xl/" + target
		}
		parts["#"+attribute(e, "Id")], parts[path.Base(attribute(e, "Type"))] = target, target
	}, nil)
	err = cmp.Or(err, w.scan("/xl/workbook.xml", func(e xml.StartElement) {
		switch e.Name.Local {
		case "sheet":
			names, sheets = append(names, attribute(e, "name")), append(sheets, parts["#"+attribute(e, "id")])
		case "workbookPr":
			w.from1904, _ = strconv.ParseBool(attribute(e, "date1904"))
		case "calcPr":
			w.placeholders, _ = strconv.ParseBool(attribute(e, "fullCalcOnLoad"))
		}
	}, nil))
	if err != nil {
		return nil, nil, err
	}
	if len(sheets) > maxEntries || w.sizeOf(sheets...)+w.sizeOf(parts["sharedStrings"], parts["styles"]) > w.left {
		return nil, nil, errLargeWorkbook
	}
	return names, sheets, cmp.Or(w.readStrings(parts["sharedStrings"]), w.readStyles(parts["styles"]))
}

// find returns a part of the workbook, or nil.
func (w *workbook) find(part string) *member { return w.files[folderKey(w.root+entryName(part))] }

// sizeOf returns the unpacked size of those of the parts that exist.
func (w *workbook) sizeOf(parts ...string) (size int64) {
	for _, part := range parts {
		if m := w.find(part); m != nil {
			size += m.size
		}
	}
	return size
}

func (w *workbook) convert() ([]byte, error) {
	names, parts, err := w.readIndex()
	if err != nil {
		return nil, err
	}
	var text []byte
	sheets := 0
	for i, part := range parts {
		s, err := w.readSheet(part)
		if err != nil {
			return nil, err
		}
		if int64(len(text)+len(s.text))+int64(s.rows)*int64(s.width) > maxInMemory {
			return nil, errLargeWorkbook
		}
		if s.width > 0 {
			text, sheets = s.appendTo(table.AppendTitle(text, names[i])), sheets+1
		}
	}
	if sheets == 1 {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text, nil
}

// scan reads a part to its end, where its checksum is verified. It calls start for each element
// and, if end is not nil, end with the text that the element ends with.
func (w *workbook) scan(part string, start func(xml.StartElement), end func(name string, text []byte) error) error {
	m := w.find(part)
	if m == nil {
		return errors.New("a part is missing")
	}
	if w.left -= m.size; w.left < 0 {
		return errLargeWorkbook
	}
	return m.use(func(in io.Reader) error {
		const maxDepth = 100
		var text []byte
		for d, depth := xml.NewDecoder(in), 0; depth < maxDepth; {
			token, err := d.RawToken()
			switch t := token.(type) {
			case xml.StartElement:
				start(t)
				text, depth = text[:0], depth+1
			case xml.CharData:
				text = append(text, t...)
			case xml.EndElement:
				if depth--; end != nil {
					err = end(t.Name.Local, text)
				}
				text = text[:0]
			}
			if errors.Is(err, io.EOF) && depth == 0 {
				return nil
			} else if err != nil {
				return err
			}
		}
		return errors.New("its XML is nested too deeply")
	})
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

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
