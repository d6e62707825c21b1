package table

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// labels describes the columns beside a series that may identify each row's
// patient or kind of value.
type labels struct {
	kindPlace  int    // of the column that names the kind of each row
	kindLabel  []byte // marks the rows with intervals; nil if all rows count
	labelsECG  bool   // that column marks the rows of an ECG instead
	tags       []tag
	exclusions []int // columns of an export that say why an interval is in no statistic
	vacant     []int // columns that are headed like the series, but empty in the first rows
}

// tag is a column whose cells should be the same in all rows of one series.
type tag struct {
	place  int
	person bool // its heading says that it names people
}

// maxLabels is how many different labels of a column are remembered.
const maxLabels = 64

// selectKind keeps the rows with intervals of a table that has a row for each event, such as
// "InterBeatInterval,843" between "HeartRate,71". It returns the unit that the label names.
func (l *labels) selectKind(rows [][][]byte, first int, places []int) ([][][]byte, unit) {
	if first > 0 && slices.ContainsFunc(rows[first-1], func(c []byte) bool { r, _ := meaningOf(c); return r == isInterval || r == isECG }) {
		return rows, ""
	}
	tried := map[string]bool{}
	for _, row := range rows[first:] {
		for p, cell := range row {
			if len(cell) < 2 || cell[0] < 'A' || slices.Contains(places, p) || tried[string(cell)] || len(tried) == maxLabels {
				continue
			}
			tried[string(cell)] = true
			r, u := meaningOf(cell)
			if r != isInterval || bytes.EqualFold(cell, []byte("NN")) { // NN is a class of interval, beside NV
				continue
			}
			kept := slices.DeleteFunc(slices.Clone(rows[first:]), func(row [][]byte) bool { return !hasCell(row, p) || !bytes.Equal(row[p], cell) })
			if len(kept) >= 3 { // else it is a remark
				l.kindPlace, l.kindLabel = p, cell
				return append(slices.Clone(rows[:first]), kept...), u
			}
		}
	}
	return rows, ""
}

// selectECG drops the rows with heart rates from a table whose rows are labelled, such as "Heart Rate,71" between
// "ECG,-15". A row with any other label stays, because that may name a phase or the signal's quality.
func (l *labels) selectECG(rows [][][]byte, first int, places []int) [][][]byte {
	const leading = 16 // rows, of which one is a sample
	for _, row := range rows[first:min(first+leading, len(rows))] {
		for p, cell := range row {
			if r, _ := meaningOf(cell); r != isECG || slices.Contains(places, p) {
				continue
			}
			l.kindPlace, l.labelsECG = p, true
			isHeartRate := func(row [][]byte) bool { return isHeartRateRow(row, p) }
			return append(slices.Clone(rows[:first]), slices.DeleteFunc(slices.Clone(rows[first:]), isHeartRate)...)
		}
	}
	return rows
}

// heartRateLabels mark the rows that a strap's logger writes among those of its ECG.
var heartRateLabels = []string{"heart rate", "heartrate", "heart_rate", "heart rate (bpm)", "hr", "bpm", "herzfrequenz", "rr", "rri", "ibi"}

func isHeartRateRow(row [][]byte, place int) bool {
	return hasCell(row, place) && slices.ContainsFunc(heartRateLabels, func(label string) bool { return strings.EqualFold(string(row[place]), label) })
}

// findTags lists the columns that are watched for a second person or kind. Classes of
// heartbeats, notes and dates change within one series.
func (l *labels) findTags(headings [][]byte, row [][]byte, places []int) {
	for p := range max(len(headings), len(row)) {
		var parts []string
		r := unknown
		if p < len(headings) {
			parts = words(camelCase.ReplaceAll(headings[p], []byte("$1 $2")))
			r, _ = heading(headings[p])
		}
		switch text := hasCell(row, p) && !slices.Contains(places, p); {
		case l.kindLabel != nil && p == l.kindPlace:
		case len(parts) > 0 && len(parts) <= 2 && hasWord(parts[:1], people) && (len(parts) == 1 || hasWord(parts[1:], "id no nr number name code")):
			l.tags = append(l.tags, tag{p, true})
		case r != unknown || hasWord(parts, "note notes comment annotation beat symbol flag quality status valid artefact artifact contact"):
		case hasWord(parts, "id"), text && !bytes.EqualFold(row[p], []byte("N")) && row[p][0] >= 'A':
			l.tags = append(l.tags, tag{p, false})
		}
	}
}

const people = "subject subj patient participant person user userid subjectid patientid pid name athlete proband sujet sujeto paciente"

// The labels of WFDB annotations: those of common heartbeats, and the marks for a change of rhythm or
// of the signal's quality, a blocked P wave, flutter, an artefact, and the limits of a wave.
const beatLabels, nonBeatMarks = "NLRAV/", "+~x!|[]()"

// tally counts what the rows read so far hold beside the series.
type tally struct {
	seen       []labelCount // for each tag
	otherKinds int          // rows with another label
	marks      int          // a bit for each column that has one of nonBeatMarks
	beats      int          // likewise for beatLabels
	stray      int          // numbers in columns that the first rows did not have
}

type labelCount struct {
	last     []byte
	distinct map[string]bool
	changes  int
}

func (c *labelCount) add(cell []byte) {
	if bytes.Equal(cell, c.last) {
		return
	}
	if c.distinct == nil {
		c.distinct = map[string]bool{}
	}
	if c.last, c.changes = append(c.last[:0], cell...), c.changes+1; len(c.distinct) < maxLabels && !c.distinct[string(cell)] {
		c.distinct[string(cell)] = true
	}
}

// groups reports whether the labels divide the rows into groups, as opposed to
// identifying each row.
func (c *labelCount) groups(rows int) bool {
	n := len(c.distinct)
	return n > 1 && (n < maxLabels && 3*n <= rows || 5*c.changes <= rows)
}

// hasLabels reports whether [Table.admits] may find anything in rows that are no wider than usual.
func (t *Table) hasLabels() bool {
	return t.Intervals() || t.labelsECG || t.kindLabel != nil || len(t.tags)+len(t.vacant) > 0
}

// admits reports whether a row belongs to the chosen series, and tallies its
// other cells. [Table.hasLabels] must cover each of its cases.
func (t *Table) admits(cells [][]byte) bool {
	if t.tally.seen == nil {
		t.tally.seen = make([]labelCount, len(t.tags))
	}
	if t.isOfOtherKind(cells) {
		t.tally.otherKinds++
		return false
	}
	for i, tag := range t.tags {
		if hasCell(cells, tag.place) {
			t.tally.seen[i].add(cells[tag.place])
		}
	}
	for p, cell := range cells {
		if len(cell) == 1 && t.Intervals() {
			t.tally.beats |= strings.Count(beatLabels, string(cell)) << p
			t.tally.marks |= strings.Count(nonBeatMarks, string(cell)) << p
		}
		surplus := p >= t.width && !(t.openEnded && t.kind == asIntervals) // else [Table.takeSurplus] reads it
		if (surplus || slices.Contains(t.vacant, p)) && len(cell) > 0 && !slices.Contains(t.values.places, p) && !slices.Contains(t.known, p) && numeric(cell) && !isAbsent(cell) {
			t.tally.stray++
		}
	}
	return true
}

func (t *Table) isOfOtherKind(cells [][]byte) bool {
	if t.labelsECG {
		return isHeartRateRow(cells, t.kindPlace)
	}
	return t.kindLabel != nil && !(hasCell(cells, t.kindPlace) && bytes.Equal(cells[t.kindPlace], t.kindLabel))
}

// reportLabels adds to f what admits has counted. It repeats no label, which may be a name.
func (t *Table) reportLabels(f *Facts) {
	for i, seen := range t.tally.seen {
		tag, n := t.tags[i], fmt.Sprint(len(seen.distinct))
		if !seen.groups(t.rows) || slices.Contains(t.values.places, tag.place) {
			continue
		}
		if len(seen.distinct) == maxLabels {
			n += " or more"
		}
		switch {
		case tag.person && !t.chosen:
			f.Question = fmt.Sprintf("column %d names %s people, whose rows would be read as one recording; save each person's rows in a file of its own", tag.place+1, n)
		case tag.person:
			f.warn("column %d names %s people, and their rows are read as one recording", tag.place+1, n)
		default:
			f.warn("column %d holds %s different labels; if they name people or kinds of value, save the rows of each in a file of its own", tag.place+1, n)
		}
	}
	if n := t.tally.otherKinds; n > 0 {
		kind := "intervals"
		if t.labelsECG {
			kind = "an ECG"
		}
		f.warn("column %d names several kinds of value: only the rows with %s are read, ignoring %s of other kinds", t.kindPlace+1, kind, plural(n, "row"))
	}
	if t.tally.marks&t.tally.beats != 0 {
		f.AddDoubt("the labels of annotations are not read, so every row counts as a heartbeat; remove the rows that are none, such as those with +, ~ or x")
	}
	if n := t.tally.stray; n > 0 {
		f.Passed += n
		f.warn("%s ignored in columns that are empty in the first rows", plural(n, "number"))
	}
}
