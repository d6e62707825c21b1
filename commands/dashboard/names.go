package dashboard

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"statnet/ecg/table"
)

// namesFile says who patients are. It lies in data_dir, is read for every page, and what it
// says goes nowhere but there and on paper.
const namesFile = "names.csv"

// maxNames bounds it, in bytes.
const maxNames = 4 << 20

// person is a line of it.
type person struct {
	Name, Born, Place string
	Known             string // one of knownAF, or a remark
}

// names are persons by patient, in lower case.
type names map[string]person

func (n names) of(patient string) person { return n[strings.ToLower(patient)] }

// readNames reads the file; none is no error. An error comes with those that could be read.
func readNames(path string) (names, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return parseNames(f)
}

// parseNames reads a table as spreadsheets save it. Errors repeat nothing of it but patients.
func parseNames(r io.Reader) (names, error) {
	text, err := plainText(r)
	if err != nil {
		return nil, err
	}
	rows, unread := cellsOf(text)
	titles := slices.IndexFunc(rows, func(row []string) bool { return column(row, "patient") >= 0 })
	if titles < 0 {
		return nil, cmp.Or(unread, errors.New("it has no column patient; the first line is patient,name,born,place,known"))
	}
	out, twice := names{}, []string{}
	for _, row := range rows[titles+1:] {
		cell := func(title string) string {
			if i := column(rows[titles], title); i >= 0 && i < len(row) {
				return row[i]
			}
			return ""
		}
		patient := strings.ToLower(cell("patient"))
		p := person{Name: cell("name"), Born: cell("born"), Place: cell("place"), Known: cell("known")}
		if old, known := out[patient]; known && old != p {
			twice, p = append(twice, patient), person{} // whose name it is, nobody knows
		}
		if patient != "" {
			out[patient] = p
		}
	}
	if unread == nil && len(twice) > 0 {
		return out, fmt.Errorf("%s stands in two lines that differ, and is shown without a name", strings.Join(slices.Compact(twice), ", "))
	}
	return out, unread
}

// column finds a title; -1 if it is not there.
func column(titles []string, title string) int {
	return slices.IndexFunc(titles, func(t string) bool { return strings.EqualFold(t, title) })
}

// cellsOf splits a table, as far as it can be read. Blanks in a cell become one.
func cellsOf(text string) (rows [][]string, err error) {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord = separatorOf(text), -1
	for {
		row, err := r.Read()
		if wrong, ok := errors.AsType[*csv.ParseError](err); ok { // its text would have no name in it, but says less
			return rows, fmt.Errorf("line %d has a quotation mark that does not enclose a whole cell; what follows is not read", wrong.StartLine)
		}
		if err != nil { // a text has no other than its end
			return rows, nil
		}
		for i := range row {
			row[i] = strings.Join(strings.Fields(row[i]), " ")
		}
		rows = append(rows, row)
	}
}

// plainText is a file in UTF-8, UTF-16 or Windows-1252, with the line ends of any system.
func plainText(r io.Reader) (string, error) {
	plain, err := table.Text(io.LimitReader(r, maxNames+1))
	if err != nil {
		return "", err
	}
	data, err := io.ReadAll(plain)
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
		return "", errors.New("it is no text: save it as CSV")
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(data)), nil
}

// separatorOf is what stands most often in the line with the titles.
func separatorOf(text string) rune {
	titles := text
	for line := range strings.Lines(text) {
		if strings.Contains(strings.ToLower(line), "patient") {
			titles = line
			break
		}
	}
	best := ','
	for _, s := range ";\t" {
		if strings.Count(titles, string(s)) > strings.Count(titles, string(best)) {
			best = s
		}
	}
	return best
}

// age is how old somebody is, if all ways to read the date of birth agree; else the date as
// it stands there.
func (p person) age(now time.Time) string {
	ages := map[int]bool{}
	for _, layout := range []string{"2006-1-2", "2006/1/2", "2.1.2006", "2. 1. 2006", "2/1/2006", "1/2/2006", "2-1-2006", "2 Jan 2006", "2.1.06", "2/1/06", "1/2/06"} {
		born, err := time.Parse(layout, p.Born)
		if err != nil {
			continue
		}
		for _, b := range []time.Time{born, born.AddDate(-100, 0, 0)} {
			years := now.Year() - b.Year()
			if now.Month() < b.Month() || now.Month() == b.Month() && now.Day() < b.Day() {
				years--
			}
			if years >= 0 && years < 120 && (b.Equal(born) || strings.HasSuffix(layout, "/06") || strings.HasSuffix(layout, ".06")) {
				ages[years] = true
			}
		}
	}
	switch {
	case p.Born == "":
		return ""
	case len(ages) == 1:
		for years := range ages {
			return fmt.Sprintf("%d y", years)
		}
	}
	return "born " + p.Born
}

// knownAF lists the terms, in lower case, that declare atrial fibrillation as known. Free text is never
// interpreted: "AF ruled out" and "AF, suspected" contain a term and mean something else.
var knownAF = []string{"af", "afib", "atrial fibrillation", "paroxysmal af", "persistent af", "permanent af",
	"paroxysmal atrial fibrillation", "persistent atrial fibrillation", "permanent atrial fibrillation", "vhf", "vorhofflimmern"}

// hasKnownAF reports whether the whole cell "known" is one of [knownAF].
func (p person) hasKnownAF() bool { return slices.Contains(knownAF, strings.ToLower(p.Known)) }

// Background returns the cell "known" with a label that says whether it affects the order of patients.
func (p person) Background() string {
	switch {
	case p.Known == "":
		return ""
	case p.hasKnownAF():
		return "Known: " + p.Known
	}
	return "Remark: " + p.Known
}
