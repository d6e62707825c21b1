package table

import "slices"

// Words of a heading that name a statistic. An average looks like an interval, so its name decides.
// The other words also occur in titles and initials, as in "RR VO2 max test" and "IBI_LF".
const (
	averages   = "mean avg average median mittelwert moyenne meanrr meannn avnn"
	statistics = averages + " std stdev sd rms range iqr mad variance percentile max maximum minimum sdnn sdrr sdann sdsd rmssd pnn pnni tinn vlf lf"
)

// questionStatistics keeps averages and tables of HRV results from being read as intervals.
func (r *reading) questionStatistics(h hints, summarised func() bool) {
	parts := r.values.headingWords()
	inResults := !r.confirmed && summarised()
	named := beginsWith(parts, statistics+" min")
	switch {
	case hasWord(parts, averages), inResults && namesStatistic(&r.values), named && !r.confirmed && len(h.measured) > 1:
		r.requireConfirmation("column %d: its heading says that the table holds statistics of intervals, and not single intervals", r.column())
	case inResults && !r.labelled:
		r.requireConfirmation("column %d: the table holds statistics of intervals, and not single intervals", r.column())
	case inResults:
		r.doubt("the table holds statistics of intervals; if each row describes a whole recording, column %d holds no single intervals", r.column())
	case named:
		r.objection = "its heading may name a statistic of intervals"
	}
}

// headingWords returns the words of a column's heading, without the prefix of "HRV_MaxNN".
func (c *column) headingWords() []string {
	parts := words(camelCase.ReplaceAll([]byte(c.stem), []byte("$1 $2")))
	return slices.DeleteFunc(append(parts, words([]byte(c.stem))...), func(w string) bool { return w == "hrv" }) // "pNN" is one word
}

func namesStatistic(c *column) bool {
	parts := c.headingWords()
	return hasWord(parts, statistics) || beginsWith(parts, "min") // later it means minutes
}

func beginsWith(parts []string, list string) bool { return len(parts) > 0 && hasWord(parts[:1], list) }

// holdStatistics reports whether several columns are headed as statistics, as in a table of HRV results.
func holdStatistics(columns []*column) bool {
	first := slices.IndexFunc(columns, namesStatistic)
	return first >= 0 && slices.ContainsFunc(columns[first+1:], namesStatistic)
}
