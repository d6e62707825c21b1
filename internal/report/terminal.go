package report

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"statnet/stat"
)

// valueRows are the numbers of an answer for a terminal of 80 columns, in the order and
// rounding of the page.
func valueRows(o Output) (out [][]string) {
	fields := fieldsOf(o)
	for _, f := range fields {
		text, unit := f.text()
		if f.bin || f.hour != nil || text == absent && o.Value.Object != nil { // drawn below; hidden
			continue
		}
		name, text := f.name, strings.TrimSpace(text+" "+unit)
		if f.parent != "" {
			name = "  " + name
		}
		if f.recordedTime != "" {
			text += " in " + f.recordedTime
		}
		if f.note != "" {
			text += ", " + f.note
		}
		out = append(out, []string{name, text})
	}
	out = slices.Concat(out, histogramRows(fields), hourRows(o))
	if left := describeRejected(o); left != "" && o.Statistic == stat.Profile { // whose cells know accepted beats only
		out = append(out, []string{"  each hour", left})
	}
	if s := recordedPercent(o.Coverage); s != "" {
		out = append(out, []string{"recorded", s + " % of time"})
	}
	return out
}

// barWidth is the longest bar, in columns.
const barWidth = 36

// histogramRows draws a histogram; empty bins at both ends are left out.
func histogramRows(fields []field) (out [][]string) {
	most := 1.0
	empty := 0 // bins at the end
	for _, f := range fields {
		if x, _ := f.exact.Float(); f.bin {
			most = max(most, x)
		}
	}
	for _, f := range fields {
		x, _ := f.exact.Float()
		if !f.bin || len(out) == 0 && x == 0 && f.hiddenBelow == 0 {
			continue
		}
		if empty++; x > 0 || f.hiddenBelow > 0 {
			empty = 0
		}
		text, _ := f.text()
		out = append(out, []string{f.name, strings.TrimSpace(strings.Repeat("█", int(barWidth*x/most)) + " " + text)})
	}
	return out[:len(out)-empty]
}

// hourRows draws the heart rate of each hour on the scale of the page's chart: one column
// for 2.5 beats a minute from 40 on.
func hourRows(o Output) (out [][]string) {
	for _, h := range hoursOf(o) {
		name := h.From.Format("Mon 15:04")
		if !h.Known {
			out = append(out, []string{name, h.gapReason()})
			continue
		}
		at := min(max(int((h.Mean-40)/2.5), 0), barWidth)
		line := fmt.Sprintf("%3.0f /min %s●", h.Mean, strings.Repeat("·", at))
		if h.Irregular > 0 {
			line += fmt.Sprintf(" irregular %d/%d", h.Irregular, h.Analysable)
		}
		out = append(out, []string{name, line})
	}
	return out
}

// terminalWidth of the terminal that every answer fits, in columns.
const terminalWidth = 80

// wrapRows breaks long values between words, so that a table has at most 80 columns.
func wrapRows(lines [][]string) (out [][]string) {
	names := 0
	for _, row := range lines {
		names = max(names, utf8.RuneCountInString(row[0]))
	}
	for _, row := range lines {
		if len(row) > 2 { // of columns that fit
			out = append(out, row)
			continue
		}
		name := row[0]
		for _, line := range wrapWords(row[1], terminalWidth-names-2) {
			out, name = append(out, []string{name, line}), ""
		}
	}
	return out
}

// wrapWords breaks a text between words into lines of at most so many columns.
func wrapWords(text string, columns int) (lines []string) {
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
