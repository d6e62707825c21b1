package table

import (
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"
)

// cursor holds the state of reading the rows.
type cursor struct {
	numbers []float64 // of the last cell

	rows   int // read so far
	used   int // numbers delivered
	unused int // numbers passed over
	absent int // those of them that are zero or empty, which marks a missing interval
	empty  int // samples whose cell is empty or a marker such as NaN
	gaps   int // places where beats are missing
	end    int // line where another section begins, 0 without

	cut       bool      // the file says that something is missing before this row
	flagged   bool      // a column says so
	lastFlags []float64 // of the row before, for each of gapFlags
	timeline  timeline
	second    lastSecond
	balance   balance

	impossible impossibles

	start time.Time // see Facts

	warnings []string // see Facts
	warned   []string // their formats
}

// row is a line of data. A row without cells marks missing data. One that is yielded is valid until the next.
type row struct {
	text    []byte
	cells   [][]byte
	line    int
	blanks  int  // empty lines above it that were skipped
	restart bool // it is a repeated heading
}

// data yields the cells of each data row in time order. It yields nil for
// missing data: a gap comment, or a blank line among samples. It sets t.cut and
// t.flagged for each row, and stops early if t.err is set.
func (t *Table) data(yield func([][]byte) bool) {
	rows := t.withoutSummary(t.inSection)
	if t.reversed {
		rows = t.backwards(rows)
	}
	restart, flagged, hasLabels := false, false, t.hasLabels()
	for r := range rows {
		if r.restart {
			t.warn("%s repeats the heading; the parts are read as one recording", t.where(r.line))
			restart, t.timeline.restart = t.times == nil, true // times show whether there is a gap
			continue
		}
		if r.cells != nil {
			if (hasLabels || len(r.cells) > t.width) && !t.admits(r.cells) {
				continue
			}
			if r.blanks > 0 && t.rows > 0 && !restart {
				t.reportBlanks(r)
			}
			var before, after bool
			if len(t.gapFlags) > 0 {
				before, after = t.readGapFlags(r.cells)
			}
			t.rows, t.flagged, t.cut = t.rows+1, flagged || before, flagged || before || restart
			restart, flagged = false, after
		}
		read := t.line
		t.line = r.line // a fault names the row, which may have been read earlier
		if !yield(r.cells) || t.err != nil {
			return
		}
		t.line, t.cut = read, false
	}
}

// reportBlanks warns of empty lines above a row that may stand for missing values, unless times show
// whether they do. A single one is layout in a list of intervals, and in a file with one after each row.
func (t *Table) reportBlanks(r *row) {
	if t.times == nil && t.kind != asTimes && (r.blanks > 1 || r.blanks == 1 && !t.spaced && !t.Intervals()) {
		t.warn("empty lines were skipped, first %d above %s; if values are missing there, write NaN in their place, or all later heartbeats are too early", r.blanks, t.where(r.line))
	}
}

// inSection yields the rows of the chosen section in the order of the file.
func (t *Table) inSection(yield func(*row) bool) {
	var cells [][]byte
	var b border
	var above preamble
	r, blanks := new(row), 0
	for line := range t.all {
		*r = row{}
		r.line = t.line
		if t.line < t.first {
			above.add(line)
			continue
		}
		if r.restart = t.line > t.first && above.holds(line); r.restart {
			line = nil
		}
		switch cells = split(cells[:0], line, t.separator); {
		case (b.blank || !beginsBare(line)) && b.startsSection(line) && t.line > t.first:
			t.end = t.line
			return
		case (beginsBare(line) || !isNote(line)) && !blank(cells):
			r.text, r.cells, r.blanks, blanks = line, cells, blanks, 0
		case !r.restart && !isGap(line) && (isNote(line) || t.Intervals() || t.separator != 0 || t.spaced):
			if !isNote(line) {
				blanks++
			}
			continue
		}
		if !yield(r) {
			return
		}
	}
}

// maxBackwards bounds a table whose newest row is first, in bytes: it is held in memory.
const maxBackwards = 64 << 20

// backwards yields rows from the last to the first.
func (t *Table) backwards(rows iter.Seq[*row]) iter.Seq[*row] {
	const trailer = 7 // behind a row's text: its line, its length and whether it is a restart
	return func(yield func(*row) bool) {
		var all []byte
		size := 0
		for r := range rows {
			if size += len(r.text) + 1; size > maxBackwards || len(all) > 3*maxBackwards {
				t.refuse("its times decrease, and a table with the newest row first is limited to %d MB; sort it by time", maxBackwards>>20)
				return
			}
			all = binary.LittleEndian.AppendUint32(append(all, r.text...), uint32(r.line))
			if all = append(binary.LittleEndian.AppendUint16(all, uint16(len(r.text))), 0); r.restart {
				all[len(all)-1] = 1
			}
		}
		if t.times != nil && !t.values.packed() && slices.Contains(t.times.steps(), 0) {
			t.warn("the newest row is first; rows that share a time were taken to be in that order, too")
		}
		var cells [][]byte
		r := new(row)
		for len(all) > 0 && t.err == nil {
			end := len(all) - trailer
			*r = row{line: int(binary.LittleEndian.Uint32(all[end:])), restart: all[end+6] == 1}
			from := end - int(binary.LittleEndian.Uint16(all[end+4:]))
			if from < end {
				cells = split(cells[:0], all[from:end], t.separator)
				r.cells = cells
			}
			if all = all[:from]; !yield(r) {
				return
			}
		}
	}
}

// warn records a warning for the user, once per format.
func (t *Table) warn(format string, args ...any) {
	if !slices.Contains(t.warned, format) {
		t.warned, t.warnings = append(t.warned, format), append(t.warnings, fmt.Sprintf(format, args...))
	}
}

// refuseHeading records an error if the row is a heading, which must differ
// from the first one.
func (t *Table) refuseHeading(cells [][]byte) {
	if !slices.ContainsFunc(cells, numeric) && slices.ContainsFunc(cells, isHeading) {
		t.refuse("a heading whose columns differ from those above; save each part in a file of its own")
	}
}

// rowValues returns a row's numbers in a column, or one NaN if it has none.
func (t *Table) rowValues(cells [][]byte, c *column) []float64 {
	var ok bool
	if t.numbers, ok = c.read(t.numbers[:0], cells); !ok {
		t.refuseHeading(cells)
		t.refuse("column %d holds no number", c.places[0]+1)
	}
	if len(t.numbers) == 0 {
		t.numbers = append(t.numbers, math.NaN())
	}
	return t.numbers
}

// value returns a row's number or time in a column, or NaN if it has none.
func (t *Table) value(cells [][]byte, c *column) float64 {
	var cell []byte
	if p := c.places[0]; p < len(cells) && len(c.places) == 1 && !c.grouped && !c.commas {
		cell = cells[p]
	}
	if c.layout == "" {
		if v, ok := parsePlain(cell); ok {
			return v
		}
	} else if us, ok := t.second.read(c, cell); ok {
		return us
	}
	all := t.rowValues(cells, c)
	if len(all) > 1 {
		t.refuse("column %d holds several numbers in a cell; save one in each row", c.places[0]+1)
	}
	if c.layout != "" {
		t.second.remember(c, cell, all[0])
	}
	return all[0]
}
