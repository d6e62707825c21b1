package names

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"statnet/config"
)

// TableFile maps pseudonyms to names. It is in the data directory and is read for every page. Its
// content appears only on the dashboard's pages, and in no export.
const TableFile = "names.csv"

// maxNames bounds the size of TableFile, in bytes.
const maxNames = 4 << 20

// readNames reads TableFile at path. A missing file is not an error. With an error it still returns
// the rows that it could read.
func readNames(path string) (Persons, error) {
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

// parseNames reads a table as spreadsheets save it. The error reports everything that was not used,
// and quotes only titles and pseudonyms.
func parseNames(r io.Reader) (Persons, error) {
	text, err := plainText(r)
	if err != nil {
		return nil, err
	}
	rows, unread := splitTable(text)
	if rows == nil {
		return nil, unread
	}
	list := namesList{names: Persons{}, faults: map[string][]string{}, uniform: isUniform(rows[1:])}
	for i, row := range rows {
		if h := parseHeader(row.cells); i == 0 || len(h.columns) > 1 && !list.header.hasPseudonym(row.cells) {
			list.setHeader(h)
		} else {
			list.addRow(row)
		}
	}
	faults := list.describeFaults()
	if unread != nil {
		faults = append(faults, unread.Error())
	}
	if len(faults) > 0 {
		return list.names, errors.New(strings.Join(faults, "; "))
	}
	return list.names, nil
}

// These are the faults of a table. Each takes the list of places that have it.
const (
	faultTitle     = "these columns are not read: %s (the titles are patient, name, born, place and known, each once)"
	faultUntitled  = "%s: cells without a title are not read"
	faultShifted   = "%s: more cells than titles, so the patient is shown without a name (put a cell that contains the separator in quotation marks)"
	faultMisplaced = "%s: the date of birth is in the wrong column, so the patient is shown without a name (put a cell that contains the separator in quotation marks)"
	faultSurplus   = "%s: more cells than titles, so check that each is in its column"
	faultPseudonym = "%s: no pseudonym, such as p-0001, in the column patient"
	faultTwice     = "%s stands in two lines that differ, and is shown without a name"
)

// maxPlaces is how many places of one fault are named.
const maxPlaces = 8

// namesList collects the persons and the faults of a table, row by row.
type namesList struct {
	names   Persons
	header  header
	uniform bool                // all rows have the same length
	faults  map[string][]string // places by fault, at most maxPlaces+1
}

func (l *namesList) report(fault, place string) {
	if places := l.faults[fault]; len(places) <= maxPlaces && !slices.Contains(places, place) {
		l.faults[fault] = append(places, place)
	}
}

func (l *namesList) describeFaults() (out []string) {
	for _, fault := range []string{faultShifted, faultMisplaced, faultSurplus, faultPseudonym, faultTwice, faultTitle, faultUntitled} {
		if places := l.faults[fault]; len(places) > maxPlaces {
			out = append(out, fmt.Sprintf(fault, strings.Join(places[:maxPlaces], ", ")+" and others"))
		} else if len(places) > 0 {
			out = append(out, fmt.Sprintf(fault, strings.Join(places, ", ")))
		}
	}
	return out
}

// setHeader makes h the titles of the rows that follow.
func (l *namesList) setHeader(h header) {
	l.header = h
	for i, title := range h.titles {
		if title != "" && !h.reads(i) {
			l.report(faultTitle, fmt.Sprintf("%.40q", title))
		}
	}
}

func (l *namesList) addRow(row namesRow) {
	h, line := l.header, "line "+strconv.Itoa(row.line)
	patient, p := cleanPseudonym(h.cell(row.cells, "patient")), h.readPerson(row.cells)
	switch long := len(row.cells) > len(h.titles); {
	case patient == "" && p.Name == "" && p.Known == "": // an empty bed
		return
	case long && h.isShifted(row):
		l.report(faultShifted, line)
		p = Person{}
	case !config.ValidID(patient):
		l.report(faultPseudonym, line)
	case h.isShifted(row):
		l.report(faultMisplaced, line)
		p = Person{}
	case long && !h.isPadded(row, l.uniform):
		l.report(faultSurplus, line)
	}
	for i, cell := range row.cells[:min(len(row.cells), len(h.titles))] {
		if cell != "" && h.titles[i] == "" {
			l.report(faultUntitled, "column "+strconv.Itoa(i+1))
		}
	}
	if !config.ValidID(patient) {
		return
	}
	if old, known := l.names[patient]; known && old != p {
		l.report(faultTwice, patient)
		p = Person{} // either line could be wrong
	}
	l.names[patient] = p
}

// cleanPseudonym undoes what word processors do to a pseudonym: capitals, dashes and invisible characters.
func cleanPseudonym(cell string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.Is(unicode.Dash, r):
			return '-'
		}
		return unicode.ToLower(r)
	}, cell)
}
