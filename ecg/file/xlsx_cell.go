package file

import (
	"encoding/xml"
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// cell collects the content of a workbook's cell or shared string.
type cell struct {
	kind, style string
	value       []byte
	formula     bool
	phonetic    bool // inside a pronunciation guide, which is not part of the text
}

func (c *cell) start(e xml.StartElement) { c.phonetic = c.phonetic || e.Name.Local == "rPh" }

func (c *cell) end(name string, text []byte) {
	switch {
	case name == "rPh":
		c.phonetic = false
	case name == "f":
		c.formula = true
	case name == "v" || name == "t" && !c.phonetic:
		c.value = append(c.value, text...)
	}
}

// text returns the value on one line and without tabs.
func (c *cell) text() string { return strings.Join(strings.Fields(string(c.value)), " ") }

// readStrings reads the shared strings, if there is such a part.
func (w *workbook) readStrings(part string) error {
	if part == "" {
		return nil
	}
	var c cell
	return w.scan(part, c.start, func(name string, text []byte) error {
		if c.end(name, text); name == "si" {
			w.shared, c = append(w.shared, c.text()), cell{}
		}
		return nil
	})
}

// literals matches what is no placeholder in a number format: text, colours, locales.
var literals = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]{3,}\]`)

// timeFormat matches the placeholders of a time, among them seconds alone: "[ss].000".
var timeFormat = regexp.MustCompile(`h|:s|^\[?ss?\]?(\.0+)?$`)

// display is what a style shows a number as.
type display int

const (
	asNumber display = iota
	asDate           // without a time of day
	asTime           // with or without a date
)

func parseDisplay(formatCode string) display {
	switch code := literals.ReplaceAllString(strings.ToLower(formatCode), ""); {
	case timeFormat.MatchString(code):
		return asTime
	case strings.ContainsAny(code, "yd"):
		return asDate
	}
	return asNumber
}

// builtInDisplay knows the formats that a workbook does not define (ECMA-376, part 1, 18.8.30).
func builtInDisplay(id int) display {
	switch {
	case id >= 18 && id <= 22 || id >= 32 && id <= 35 || id >= 45 && id <= 47:
		return asTime
	case id >= 14 && id <= 17 || id >= 27 && id <= 36 || id >= 50 && id <= 58:
		return asDate
	}
	return asNumber
}

// readStyles finds the styles that show a number as a date or a time, if there is such a part.
func (w *workbook) readStyles(part string) error {
	if part == "" {
		return nil
	}
	custom, inCells := map[int]display{}, false
	return w.scan(part, func(e xml.StartElement) {
		id, _ := strconv.Atoi(attribute(e, "numFmtId"))
		switch name := e.Name.Local; {
		case name == "numFmt":
			custom[id] = parseDisplay(attribute(e, "formatCode"))
		case name == "cellXfs":
			inCells = true
		case name == "xf" && inCells:
			d, found := custom[id]
			if !found {
				d = builtInDisplay(id)
			}
			w.styles = append(w.styles, d)
		}
	}, func(name string, _ []byte) error {
		inCells = inCells && name != "cellXfs"
		return nil
	})
}

// format returns a cell as text; a formula counts by its stored value.
func (w *workbook) format(c *cell) (string, error) {
	text := c.text()
	switch {
	case c.formula && (text == "" && c.kind != "str" || text == "0" && w.placeholders):
		w.uncalculated = true
		return "#VALUE!", nil
	case text == "":
		return "", nil
	case c.kind == "s":
		i, err := strconv.Atoi(text)
		if err != nil || i < 0 || i >= len(w.shared) {
			return "", errors.New("a cell refers to a missing string")
		}
		return w.shared[i], nil
	case c.kind == "b":
		return strconv.FormatBool(text != "0"), nil
	case c.kind != "" && c.kind != "n":
		return text, nil
	}
	v, err := strconv.ParseFloat(text, 64)
	style, _ := strconv.Atoi(c.style)
	switch {
	case err != nil:
		return text, nil
	case style >= 0 && style < len(w.styles) && w.styles[style] != asNumber && v >= 0 && v < 100_000:
		return w.formatTime(v, w.styles[style]), nil
	case v == math.Trunc(v) && math.Abs(v) < 1e20:
		return strconv.FormatFloat(v, 'f', -1, 64), nil
	}
	return strconv.FormatFloat(v, 'g', 15, 64), nil // as a spreadsheet shows 0.84299999999999997
}

// formatTime writes a number of days as a date, or as a time of day if it is too small to be one.
// It rounds to 10 µs, which is what 15 digits can hold. A plain date gets no time, because midnight
// would take the place of the time of day in the next column.
func (w *workbook) formatTime(days float64, d display) string {
	origin, layout := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC), "2006-01-02 15:04:05.00000"
	if w.from1904 {
		origin = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	if days < 366 {
		layout = "15:04:05.00000"
	} else if d == asDate && days == math.Trunc(days) {
		layout = time.DateOnly
	}
	return origin.Add(time.Duration(math.Round(days*86_400e5)) * 10 * time.Microsecond).Format(layout)
}
