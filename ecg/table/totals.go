package table

import (
	"bytes"
	"iter"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// maxSummary is how many rows a summary below the data may have.
const maxSummary = 16

// summaryWords begin the rows of a summary.
var summaryWords = strings.Fields(`total totals sum mean average avg median min minimum max maximum count sd std stdev sdnn rmssd pnn
	summe gesamt mittel mittelwert durchschnitt anzahl somme moyenne suma media promedio totale somma totaal gemiddelde`)

// summaryLabel returns the word, such as "mean", that begins a summary row, or
// "" for another line.
func summaryLabel(line []byte) string {
	if beginsBare(line) {
		return ""
	}
	line = bytes.TrimLeft(line, " \t,;|\"'")
	if len(line) > 0 && line[0] >= utf8.RuneSelf {
		if sign, _ := utf8.DecodeRune(line); strings.ContainsRune("Øø⌀∅Σ∑", sign) && len(bytes.FieldsFunc(line, isSeparator)[0]) == utf8.RuneLen(sign) {
			return string(sign)
		}
	}
	n := 0
	for n < len(line) && line[n]|0x20 >= 'a' && line[n]|0x20 <= 'z' {
		n++
	}
	if n < 2 {
		return ""
	}
	for _, word := range summaryWords {
		if len(word) == n && bytes.EqualFold(line[:n], []byte(word)) {
			return word
		}
	}
	return ""
}

// aboveSummary returns the lines of a section without a summary below its data.
func aboveSummary(lines [][]byte) [][]byte {
	var labels []string
	for i, line := range slices.Backward(lines) {
		if len(line) == 0 {
			continue
		}
		label := summaryLabel(line)
		if slices.Contains(labels, label) {
			break // the rows of data have labels
		}
		if label == "" && countNumbers(line) > 0 {
			return lines[:i+1]
		} else if label == "" {
			break // no data stand above it
		}
		labels = append(labels, label)
	}
	return lines
}

// withoutSummary leaves out the rows of totals and means that end the data or precede a
// repeated heading. Such a row is held back, and is data after all if data follow it.
func (t *Table) withoutSummary(rows iter.Seq[*row]) iter.Seq[*row] {
	return func(yield func(*row) bool) {
		var held []row
		var sum intervalSum
		begun, labelled := false, false // labelled: rows of data begin with such words
		judge := func(r *row) bool {
			label := summaryLabel(r.text)
			if label == "" && len(r.cells) > 1 && t.times == nil && t.kind == asIntervals {
				label = summaryLabel(r.cells[len(r.cells)-1]) // "842,mean"
			}
			again := label != "" && slices.ContainsFunc(held, func(h row) bool { return bytes.Equal(h.cellOfLabel(), r.cellOfLabel()) })
			switch {
			case r.restart:
				held, sum = t.skipSummary(held), intervalSum{}
			case label != "" && len(held) == 0 && !begun && t.labelsNumbers(r.cells): // above the data
				t.skipSummary([]row{*r})
				return true
			case again || len(held) == maxSummary && r.cells != nil:
			case r.cells == nil && len(held) > 0:
				if len(held) < maxSummary {
					held = append(held, *r)
				}
				return true
			case r.cells != nil && (begun && (label != "" && !labelled || t.labelsNumbers(r.cells)) || sum.matches(t, r.cells)):
				r.text = bytes.Clone(r.text)
				r.cells = split(nil, r.text, t.separator)
				held = append(held, *r)
				return true
			}
			for i, h := range held {
				if summaryLabel(h.text) != "" && t.labelsNumbers(h.cells) { // a subtotal
					t.skipSummary([]row{h})
				} else if labelled = labelled || summaryLabel(h.text) != ""; !yield(&held[i]) {
					return false
				}
			}
			held, begun, labelled = held[:0], true, labelled || label != ""
			return yield(r)
		}
		for r := range rows {
			take := judge
			if t.kind == asVoltages && beginsWhole(r.text) && begun && len(held) == 0 { // no rule applies
				take = yield
			}
			if !take(r) {
				return
			}
		}
		t.skipSummary(held)
	}
}

// labelsNumbers reports whether a row has a word in place of its time or index,
// and a number in the series. This recognises a summary in any language.
func (t *Table) labelsNumbers(cells [][]byte) bool {
	if !hasCell(cells, 0) || len(cells[0]) < 2 || cells[0][0] < 'A' || t.values.places[0] == 0 || !slices.Contains(t.known, 0) {
		return false
	}
	return !numeric(cells[0]) && hasCell(cells, t.values.places[0]) && numeric(cells[t.values.places[0]])
}

// cellOfLabel returns the row's first non-empty cell.
func (r row) cellOfLabel() []byte {
	if i := slices.IndexFunc(r.cells, func(c []byte) bool { return len(c) > 0 }); i >= 0 {
		return r.cells[i]
	}
	return nil
}

// skipSummary warns that the held summary rows were skipped, and returns held
// emptied.
func (t *Table) skipSummary(held []row) []row {
	held = slices.DeleteFunc(held, func(r row) bool { return r.cells == nil })
	if n := len(held); n == 1 {
		t.warn("%s holds a total or a mean and was ignored", t.where(held[0].line))
	} else if n > 1 {
		t.warn("%d rows from %s on hold totals or means and were ignored", n, t.where(held[0].line))
	}
	return held[:0]
}

// intervalSum adds up intervals, to recognise their sum or their mean in a row without a label.
type intervalSum struct {
	n, ms    float64
	fraction bool // an interval was no whole number of milliseconds
	numbers  []float64
}

// matches reports whether a row holds the sum or the mean of the intervals so
// far; otherwise it adds the row's intervals. A mean could be an interval, so
// it must lack a timestamp or be the only fractional value.
func (s *intervalSum) matches(t *Table, cells [][]byte) bool {
	if t.kind != asIntervals {
		return false
	}
	s.numbers, _ = t.values.read(s.numbers[:0], cells)
	for _, v := range s.numbers {
		ms := v * t.values.scale / 1e6
		fraction := math.Abs(ms-math.Round(ms)) > 1e-6
		if len(s.numbers) == 1 && s.n >= 4 {
			timeless, off := t.times != nil && !hasCell(cells, t.times.places[0]), math.Abs(ms-s.ms/s.n)
			total := ms > 3000 && ms < maxTime && math.Abs(ms-s.ms) <= 0.5 // a larger number swallows what is added to it
			if total || timeless && off <= 0.501 || fraction && !s.fraction && off <= 0.0501 {
				return true
			}
		}
		if ms == ms {
			s.n, s.ms, s.fraction = s.n+1, s.ms+ms, s.fraction || fraction
		}
	}
	return false
}
