package table

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/test/must"
)

// FuzzParsePlain checks the fast path bit by bit, because the digests of imports cover its results.
func FuzzParsePlain(f *testing.F) {
	for _, cell := range []string{"0", "-0", "-0.0415", ".5", "5.", "1.2.3", "-", "999999999999999", "0.1234567890123", "9007199254740993.5",
		"-0,0415", "1,2.3", "900719925474099.5", "9007199254740993", "1773300000.002778", "-4.150000000000000217e-02",
		"1.000_00000000000000001", "0x1.00000000000000p-2", "-0x1.0000000000000p-2", "1.00000000000000000e999"} {
		f.Add(cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		got, ok := parsePlain([]byte(cell))
		if want, isNumber := new(column).parseFinite([]byte(cell)); ok && (!isNumber || math.Float64bits(got) != math.Float64bits(want)) {
			t.Errorf("%q: got %v, want %v, %v", cell, got, want, isNumber)
		}
	})
}

func TestRoundIsThatOfTheLibrary(t *testing.T) {
	for _, x := range []float64{0, 0.5, 1.5, 2.5, 1e9 + 0.5, 1<<52 - 0.5, 1<<52 + 1, 1 << 53, math.Inf(1)} {
		for _, x := range []float64{x, -x, math.Nextafter(x, 0), math.Nextafter(-x, 0), math.Nextafter(x, math.Inf(1))} {
			must.Equal(t, math.Float64bits(round(x)), math.Float64bits(math.Round(x)))
		}
	}
}

func TestTheRowsOfASecondHaveTheTimesThatTheirTextGives(t *testing.T) {
	for _, cells := range [][]string{
		{"2026-03-01T10:00:00.250Z", "2026-03-01T10:00:00.999Z", "2026-03-01T10:00:01.000Z", "2026-03-01T10:00:01.5Z", "2026-03-01T10:00:01Z"},
		{"2026-03-01T10:00:00.25+01:00", "2026-03-01T10:00:00.26+02:00", "2026-03-01T10:00:00.2x+02:00"},
		{"01.03.2026 10:00:00,123456789012", "01.03.2026 10:00:00,999999999999", "01.04.2026 10:00:00,999999999999"},
		{"1969-12-31T23:59:58.1234567Z", "1969-12-31T23:59:58.7654321Z"},
		{"2300-01-01T00:00:00.1Z", "2300-01-01T00:00:00.9Z"},
		{"3/1/2026 1:00:00.1 AM", "3/1/2026 1:00:00.2 PM"},
		{"0:00.000", "0:00.004", "0:00.008", "0:00.01"},
	} {
		c := &column{places: []int{0}, layout: layoutOf([]byte(cells[0]))}
		c.dated = slices.Contains(dates, c.layout)
		var table Table
		for _, cell := range cells {
			got := table.value([][]byte{[]byte(cell)}, c)
			want, ok := c.date(nil, []byte(cell))
			if must.Equal(t, table.err == nil, ok); ok {
				must.Equal(t, got, want[0])
			}
		}
	}
}

func TestARowIsParsedWithoutAllocations(t *testing.T) {
	table, times, values := new(Table), &column{places: []int{0}, layout: time.RFC3339, dated: true}, &column{places: []int{1}}
	for separator, line := range map[byte]string{
		',': `2026-03-01T10:00:00.250000000+01:00,"-0.125"`, ';': "2026-03-01T10:00:00.250Z;-0,125", ' ': "2026-03-01T10:00:00.250Z  -1.250000000000000000e-01",
	} {
		text, cells := []byte(line), [][]byte(nil)
		must.Equal(t, testing.AllocsPerRun(10, func() {
			cells = split(cells[:0], text, separator)
			table.value(cells, times)
			table.value(cells, values)
		}), 0)
	}
}

// FuzzSplit checks that the bytes behind a line, which are read a word at a time, do not matter.
func FuzzSplit(f *testing.F) {
	for _, line := range []string{"0.004,-12", `"1,5","2"`, "1650, [812, 838],3", "1234567,12345678,123456789", "a[1,2],\u00a0'b'"} {
		f.Add(line, `,"[`)
	}
	f.Fuzz(func(t *testing.T, line, behind string) {
		first, _, _ := strings.Cut(line, ",")
		padded := []byte(line + behind + "00000000")[:len(line)]
		must.Equal(t, plainPrefix(padded, ',') <= len(first), true)
		must.Equal(t, split(nil, padded, ','), split(nil, slices.Clip(padded), ','))
	})
}
