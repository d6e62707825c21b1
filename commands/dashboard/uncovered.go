package dashboard

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"statnet/chain/receipt"
	"statnet/commands/dashboard/web"
	"statnet/ecg/event"
	"statnet/stat"
)

// A doctor who queries 24 hours on Friday and on Monday has not seen the weekend. The page Today says so.

// span is a half-open interval in Unix seconds.
type span struct{ from, to int64 }

func (s span) String() string {
	from, to, now := time.Unix(s.from, 0), time.Unix(s.to, 0), time.Now()
	return web.FormatDateTime(from, now) + " to " + web.FormatDateTime(to, now) + " (" + event.FormatDuration(to.Sub(from)) + ")"
}

func (s span) length() time.Duration { return time.Duration(s.to-s.from) * time.Second }

// isShorterThan reports whether a window is shorter than another by more than two days can differ.
func (s span) isShorterThan(other span) bool {
	const slack = 24*time.Hour - wholeDay
	return other.length()-s.length() > slack
}

// subtract returns the parts of the spans that lie outside cut.
func subtract(spans []span, cut span) (out []span) {
	for _, s := range spans {
		for _, rest := range []span{{s.from, min(s.to, cut.from)}, {max(s.from, cut.to), s.to}} {
			if rest.from < rest.to {
				out = append(out, rest)
			}
		}
	}
	return out
}

// finalReasons are the reasons for missing time that another query would give again.
var finalReasons = []string{stat.NotAdmitted, receipt.MissingData, "declined_no_data", "data_lost", "erased", "no_right", "before_upgrade"}

// coverage holds the time that a result covers, for each patient whom it includes.
type coverage map[string][]span

func coverageOf(trends []stat.PatientTrend, window span) coverage {
	out := coverage{}
	for _, c := range trends {
		out[c.Patient] = nil
		if c.Missing != "" && !slices.Contains(finalReasons, c.Missing) {
			continue
		}
		covered := []span{window}
		for _, a := range c.Absences {
			if !slices.Contains(finalReasons, a.Reason) {
				covered = subtract(covered, span{a.From.Unix(), a.To.Unix()})
			}
		}
		out[c.Patient] = covered
	}
	return out
}

// uncoveredWithin returns the parts of some periods that none of a patient's results covers, and that follow the
// beginning of the doctor's first trend.
func uncoveredWithin(entries []entry, patient string, periods []span) []span {
	gaps, first := periods, int64(openEnd)
	for _, e := range entries {
		if e.hasTrends() {
			first = min(first, e.window().from)
		}
		for _, covered := range e.covered[patient] {
			gaps = subtract(gaps, covered)
		}
	}
	return subtract(gaps, span{0, first})
}

// maxGaps is how many periods the page lists, beginning with the latest.
const maxGaps = 3

// describeUncovered returns a sentence for each period before a row's window that no result covers, as far back as
// the page can query, and one about the remedy. The rows themselves say what their windows lack.
func describeUncovered(o overview, entries []entry, admissionsOf func(patient string) []span) (out []string) {
	horizon := o.To().Add(-todayWindows[len(todayWindows)-1].length).Unix()
	patients := map[span][]string{}
	for _, r := range o.Rows {
		if r.day == nil {
			continue
		}
		earlier := subtract(admissionsOf(r.Patient), span{r.day.window().from, openEnd})
		for _, gap := range uncoveredWithin(entries, r.Patient, earlier) {
			if gap.to >= horizon {
				patients[gap] = append(patients[gap], r.Patient)
			}
		}
	}
	gaps := slices.SortedFunc(maps.Keys(patients), func(a, b span) int { return cmp.Or(cmp.Compare(b.from, a.from), cmp.Compare(b.to, a.to)) })
	if len(gaps) == 0 {
		return nil
	}
	for _, gap := range gaps[:min(len(gaps), maxGaps)] {
		text := "No result covers " + gap.String()
		if who := patients[gap]; len(who) < len(o.Rows) {
			slices.SortFunc(who, web.CompareNatural)
			text += " for " + insertNames(o.known, describeSubject("", who))
		}
		out = append(out, text+".")
	}
	earliest := time.Unix(gaps[len(gaps)-1].from, 0)
	if len(gaps) > maxGaps {
		out = append(out, "There are further gaps, back to "+web.FormatDateTime(earliest, time.Now())+".")
	}
	return append(out, adviseOnGap(earliest))
}

// adviseOnGap names the shortest query that reaches back to a time.
func adviseOnGap(begin time.Time) string {
	for _, w := range todayWindows {
		if from, _ := w.endingNow(); !from.After(begin) {
			return "Query the last " + w.Title + " to see that time."
		}
	}
	return "This page reaches back 7 days. For an earlier time, ask for one patient’s events and ECG on the page Query."
}
