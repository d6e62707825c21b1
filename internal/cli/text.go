package cli

import (
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

var (
	// controls matches what a terminal acts on, except the line feed.
	controls = regexp.MustCompile(`[\x00-\x09\x0b-\x1f\x7f-\x{9f}\x{61c}\x{200e}\x{200f}\x{202a}-\x{202e}\x{2066}-\x{2069}]`)
	// signedQuantity matches a dash for "none", and a signed number with its unit: -12 ms, +1m30s, -4%.
	signedQuantity = regexp.MustCompile(`^[+-](\d+(\.\d+)?\pZ?(%|[a-zµ]{1,3}|/min)?)*$`)
	// innerFormula matches where a spreadsheet that splits at semicolons would find a formula.
	innerFormula = regexp.MustCompile(`;([=+@-])`)
)

// isPlainASCII reports whether a text has only printable ASCII and line feeds. It spares large outputs the slow patterns above.
func isPlainASCII[T string | []byte](text T) bool {
	for i := range len(text) {
		if c := text[i]; c > '~' || c < ' ' && c != '\n' {
			return false
		}
	}
	return true
}

// WriteCSV writes rows with every cell passed through [CSVCell].
func WriteCSV(w io.Writer, rows [][]string) error {
	out := csv.NewWriter(w)
	for _, row := range rows {
		if err := out.Write(mapCells(row, CSVCell)); err != nil {
			return err
		}
	}
	out.Flush()
	return out.Error()
}

// CSVCell guards a cell against formula injection. It puts an apostrophe before anything that a
// spreadsheet would evaluate, and escapes control characters. Numbers are unchanged.
func CSVCell(cell string) string {
	if isPlainASCII(cell) && !strings.Contains(cell, ";") && strings.TrimLeft(cell, "=+-@ \n") == cell {
		return cell
	}
	if _, err := strconv.ParseFloat(cell, 64); err == nil {
		return cell
	}
	cell = innerFormula.ReplaceAllString(controls.ReplaceAllStringFunc(cell, Printable), ";'$1")
	if start := strings.TrimLeftFunc(cell, unicode.IsSpace); start != "" && strings.ContainsRune("=+-@", rune(start[0])) && !signedQuantity.MatchString(cell) {
		return "'" + cell
	}
	return cell
}

func mapCells(row []string, change func(string) string) []string {
	out := make([]string, len(row))
	for i, cell := range row {
		out[i] = change(cell)
	}
	return out
}

// printableLines is [Printable] for a text that keeps its line feeds.
func printableLines(text string) string {
	return strings.Join(mapCells(strings.Split(text, "\n"), Printable), "\n")
}

// escapeJSON escapes the control characters that encoding/json leaves in strings. The value stays the same.
func escapeJSON(text []byte) []byte {
	if isPlainASCII(text) {
		return text
	}
	return controls.ReplaceAllFunc(text, func(c []byte) []byte { return fmt.Appendf(nil, `\u%04x`, []rune(string(c))[0]) })
}

// WrapWords breaks a text between words into lines of at most so many columns.
func WrapWords(text string, columns int) (lines []string) {
	line := ""
	for word := range strings.SplitSeq(text, " ") {
		if line != "" && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > columns {
			lines, line = append(lines, line), ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, line)
}
