package table

import (
	"bytes"
	"slices"
	"strings"
)

// firstRow returns the index of the first data row, which follows the last
// heading above three numeric rows. It skips a numeric title and a row of
// units. A row below the heading that has a number but does not fit counts as
// data, so that its fault is reported.
func firstRow(rows [][][]byte, places []int) (first int, headed bool) {
	fits := func(row [][]byte) bool {
		there := slices.DeleteFunc(slices.Clone(places), func(p int) bool { return !hasCell(row, p) })
		return len(there) > 0 && !slices.ContainsFunc(there, func(p int) bool { return !numeric(row[p]) })
	}
	heading, run := -1, 0
	for i := 0; i < len(rows) && run < 3; i++ {
		if run++; !fits(rows[i]) {
			run = 0
			if slices.ContainsFunc(rows[i], isHeading) {
				heading = i
			}
		}
	}
	for i := heading + 1; i < len(rows); i++ {
		faulty := heading >= 0 && slices.ContainsFunc(rows[i], func(c []byte) bool { return numeric(c) && !isAbsent(c) })
		if (fits(rows[i]) || faulty) && !isTitle(rows[i:]) {
			return i, heading >= 0
		}
	}
	return len(rows), false
}

// isTitle reports whether the first row is a lone number above wider rows, such
// as a patient ID or a sample count.
func isTitle(rows [][][]byte) bool {
	lone := func(row [][]byte) bool {
		return len(slices.DeleteFunc(slices.Clone(row), func(c []byte) bool { return len(c) == 0 })) < 2
	}
	return len(rows) > 3 && lone(rows[0]) && !slices.ContainsFunc(rows[1:], lone)
}

// separatorOf returns the cell separator, or 0 if there is none. The lines from
// index half on must be data.
func separatorOf(all [][]byte, half int) byte {
	rows := all[half:]
	for _, separator := range []byte{';', '\t', '|', ',', ' '} {
		n := 0
		for _, r := range rows {
			if len(split(nil, r, separator)) > 1 {
				n++
			}
		}
		if 2*n > len(rows) && !(separator == ',' && !slices.ContainsFunc(all, twoHeadings) && (decimalCommas(rows) || decimalSeconds(rows))) {
			return outerSeparator(all, rows, separator)
		}
	}
	return 0
}

// outerSeparator returns found, unless that stands only within lists of numbers, in the cells
// of a table whose heading has another separator: "time,rr" above "1650,812|838".
func outerSeparator(all, rows [][]byte, found byte) byte {
	i := slices.IndexFunc(all, func(line []byte) bool { return bytes.IndexByte(line, found) >= 0 || beginsNumber(line) })
	if i < 1 || found != ';' && found != '|' {
		return found
	}
	outer := firstOf(all[i-1], "\t,", 1)
	names := split(nil, all[i-1], outer)
	if len(names) < 2 || !slices.ContainsFunc(names, isHeading) || slices.ContainsFunc(names, func(name []byte) bool {
		return numeric(name) || spellings[strings.Join(words(name), "")] != ""
	}) {
		return found
	}
	fitting := 0
	for _, row := range rows {
		cells := split(nil, row, outer)
		if len(cells) == len(names) && !slices.ContainsFunc(cells, func(c []byte) bool { return bytes.IndexByte(c, found) >= 0 && !numeric(c) }) {
			fitting++
		}
	}
	if 10*fitting < 9*len(rows) {
		return found
	}
	return outer
}

func isHeading(cell []byte) bool { r, _ := heading(cell); return r != unknown }

// twoHeadings reports whether a line holds comma-separated headings such as
// rr_ms,time_ms.
func twoHeadings(line []byte) bool {
	cells := split(nil, line, ',')
	if len(cells) < 2 || !isHeading(cells[0]) {
		return false
	}
	flags, _ := gapHeading(cells[1])
	return flags || isHeading(cells[1])
}

// decimalCommas distinguishes one column such as 0,812 from two such as
// 1000,812. Of two columns one is a time, which rises; and among many decimal
// fractions some begin with 0.
func decimalCommas(rows [][]byte) bool {
	var columns [2]column
	zeros := 0
	for _, r := range rows {
		if bytes.Contains(r, []byte(`",`)) || bytes.Contains(r, []byte(`,"`)) {
			return false
		}
		cells := split(nil, r, ',')
		for k, c := range cells {
			v, ok := new(column).parseNumber(c)
			if k > 1 || !ok || k == 1 && !(c[0] >= '0' && c[0] <= '9') || bytes.IndexByte(c, '.') >= 0 {
				return false
			}
			if k == 1 && c[0] == '0' {
				zeros++
			}
			columns[k].sample = append(columns[k].sample, v)
		}
	}
	for _, c := range columns {
		if c.rises() && c.sample[len(c.sample)-1] >= c.sample[0]+2 {
			return false
		}
	}
	// Decimal places do not cluster around 1000, as the milliseconds in 1,996 and 1,1004 do.
	second := sorted(columns[1].sample)
	if n := len(second); zeros == 0 && n >= 4 && second[0] < 1000 && second[n-1] >= 1000 && second[n-1] < 2.5*second[0] {
		return false
	}
	return zeros > 0 || quantile(sorted(columns[0].sample), 0.99) < 10
}

// decimalSeconds reports whether rows are intervals in seconds with decimal commas, apart from some
// pauses or impossible numbers, whose whole parts look like a column of their own.
func decimalSeconds(rows [][]byte) bool {
	usual := slices.DeleteFunc(slices.Clone(rows), func(row []byte) bool {
		return len(row) < 2 || row[1] != ',' || row[0] < '0' || row[0] > '2'
	})
	return 4*len(usual) >= 3*len(rows) && decimalCommas(usual)
}

// numericPlaces returns the columns in which at least half of the cells hold
// numbers or times.
func numericPlaces(rows [][][]byte) (places []int) {
	for p, width := 0, 1; p < width; p++ {
		c := parseColumn(rows, p)
		if n := len(sorted(c.sample)); n > 0 && n >= c.words {
			places = append(places, p)
		}
		for _, r := range rows {
			width = max(width, len(r))
		}
	}
	return places
}
