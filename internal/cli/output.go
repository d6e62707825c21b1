package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"unicode/utf8"
)

// Rows is a result in tabular form, for the formats [Table] and [CSV].
type Rows struct {
	Lead  []string // lines above the table; not part of csv
	Head  []string
	Cells [][]string
	Notes []string // lines under the table; not part of csv
	Wrap  int      // if not 0, a table breaks Lead and the cells of its last column after so many characters
}

// Add appends one row, each cell printed with fmt.Sprint.
func (r *Rows) Add(cells ...any) {
	row := make([]string, len(cells))
	for i, c := range cells {
		row[i] = fmt.Sprint(c)
	}
	r.Cells = append(r.Cells, row)
}

// Print writes a result in format f. JSON and YAML encode value, so its field names are a public
// interface. Table and CSV use rows.
//
// An encoding error leaves w untouched.
func Print(w io.Writer, f Format, value any, rows Rows) error {
	var buf bytes.Buffer
	if err := render(&buf, f, value, rows, Colour(w)); err != nil {
		return fmt.Errorf("print result as %s: %w", f, err)
	}
	if _, err := w.Write(buf.Bytes()); err != nil {
		return fmt.Errorf("write result: %w", err)
	}
	return nil
}

func render(w *bytes.Buffer, f Format, value any, rows Rows, colour bool) error {
	switch f {
	case JSON:
		return encodeJSON(w, value)
	case YAML:
		return encodeYAML(w, value)
	case CSV:
		return WriteCSV(w, rows.all())
	default:
		rows = rows.wrapped()
		for _, line := range rows.Lead {
			w.WriteString(printableLines(line) + "\n")
		}
		w.WriteString(renderTable(rows, colour))
		return nil
	}
}

func encodeJSON(w io.Writer, value any) error {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false) // "<3" stays readable; this is not a web page
	if err := enc.Encode(value); err != nil {
		return err
	}
	_, err := w.Write(escapeJSON(buf.Bytes()))
	return err
}

// wrapped returns the rows with Wrap applied. The rest of a text continues indented.
func (r *Rows) wrapped() Rows {
	out := *r
	if r.Wrap == 0 {
		return out
	}
	wrap := func(text string) []string {
		lines := WrapWords(text, r.Wrap)
		for i := 1; i < len(lines); i++ {
			lines[i] = "  " + lines[i]
		}
		return lines
	}
	out.Lead, out.Cells = nil, nil
	for _, line := range r.Lead {
		out.Lead = append(out.Lead, wrap(line)...)
	}
	for _, row := range r.Cells {
		last := len(row) - 1
		before := row[:last:last]
		for _, line := range wrap(row[last]) {
			out.Cells = append(out.Cells, append(before, line))
			before = make([]string, last)
		}
	}
	return out
}

// all returns the header row, if any, followed by the cells.
func (r *Rows) all() [][]string {
	if len(r.Head) == 0 {
		return r.Cells
	}
	return append([][]string{r.Head}, r.Cells...)
}

// renderTable aligns the columns and underlines the header.
func renderTable(rows Rows, colour bool) string {
	var aligned, out strings.Builder
	columns := tabwriter.NewWriter(&aligned, 0, 0, 2, ' ', 0)
	for _, cells := range rows.all() {
		fmt.Fprintln(columns, strings.Join(mapCells(cells, Printable), "\t"))
	}
	_ = columns.Flush() // writing to a strings.Builder cannot fail
	width := 0
	for line := range strings.Lines(aligned.String()) {
		width = max(width, utf8.RuneCountInString(strings.TrimRight(line, " \n")))
	}
	for line := range strings.Lines(aligned.String()) {
		line = strings.TrimRight(line, " \n")
		if out.Len() == 0 && len(rows.Head) > 0 {
			if colour {
				line = "\x1b[1m" + line + "\x1b[0m"
			}
			line += "\n" + strings.Repeat("─", width+2)
		}
		out.WriteString(line + "\n")
	}
	for _, n := range rows.Notes {
		out.WriteString(printableLines(n) + "\n")
	}
	return out.String()
}
