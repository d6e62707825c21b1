package table

import (
	"bytes"
	"regexp"
	"slices"
)

// duration matches a length of time, such as "5 min" or "two hours", but neither the unit
// "1/128 s" nor the sampling period "0.004 sec".
var duration = regexp.MustCompile(`(?i)((?:^|[^\pL\d/.,]|\D,)(?:\d{1,3}(?:[.,]\d)?|one|two|three|four|five|six|ten|fifteen|twenty|thirty|sixty)[ _-]*)` +
	`(?:s|se[ck]s?|seconds?|sekunden?|min\pL*|h|hrs?|hours?|std|stunden?|heures?|horas?)($|[^\pL\d/])`)

// withoutDurations returns the last lines above the data as they describe the columns. A duration is
// no unit, so it is masked. A title that names one is left out, with what stands above it.
func withoutDurations(above [][][]byte) (headings [][][]byte) {
	for i := max(len(above)-2, 0); i < len(above); i++ {
		line, text := slices.Clone(above[i]), bytes.Join(above[i], []byte(" "))
		if !duration.Match(text) || fractionIn(string(text)) != "" {
			headings = append(headings, line)
			continue
		}
		isSplit := !slices.ContainsFunc(line, duration.Match) // by blanks that separate the columns
		for p, cell := range line {
			line[p] = duration.ReplaceAll(cell, []byte("$1?$2")) // the number still tells columns apart
		}
		isAboveHeadings := i+1 < len(above) && slices.ContainsFunc(above[i+1], isHeading)
		isLoneTitle := blank(line[1:]) && (isAboveHeadings || !declaresSeries(line[0]))
		if isSplit || isLoneTitle {
			headings = nil
		} else {
			headings = append(headings, line)
		}
	}
	return headings
}

// declaresSeries reports whether a cell names a signal or a unit, as "RR" and "beat time (ms)" do.
func declaresSeries(cell []byte) bool {
	r, u := meaningOf(cell)
	isSignal := r != unknown && r != isTime
	return isSignal || u != "" || longUnitIn(cell) != ""
}
