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

// withoutDurations returns the last lines above the data as they describe the columns. A duration
// is no unit, so a line that names one is a title, unless it heads a signal as "RR 5 min" does.
func withoutDurations(above [][][]byte) (headings [][][]byte) {
	for i := max(len(above)-2, 0); i < len(above); i++ {
		line := above[i]
		if text := bytes.Join(line, []byte(" ")); !duration.Match(text) || fractionIn(string(text)) != "" {
			headings = append(headings, line)
			continue
		}
		isAboveHeadings := i+1 < len(above) && slices.ContainsFunc(above[i+1], isHeading)
		if isAboveHeadings || !slices.ContainsFunc(line, namesSignal) {
			headings = nil
			continue
		}
		masked := make([][]byte, len(line))
		for p, cell := range line {
			masked[p] = duration.ReplaceAll(cell, []byte("$1?$2")) // the number still tells columns apart
		}
		headings = append(headings, masked)
	}
	return headings
}

func namesSignal(cell []byte) bool {
	r, _ := meaningOf(cell)
	return r != unknown && r != isTime
}
