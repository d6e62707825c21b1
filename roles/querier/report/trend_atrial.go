package report

import (
	"fmt"
	"slices"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
)

// The functions below word atrial fibrillation (AF) and supraventricular tachycardia (SVT).

const (
	notLookedFor = "not looked for"
	continuous   = "continuous or nearly so" // see [stat.PatientTrend.HasContinuousAF]
)

func hasAF(c stat.PatientTrend) bool { return c.AF != nil && c.AF.Episodes > 0 }

// burdenPercent writes the AF burden of a trend that was searched for AF.
func burdenPercent(c stat.PatientTrend) string {
	burden, ok := c.AF.Burden.Float()
	return orAbsent(ok, percent(burden))
}

// DescribeAF returns a patient's AF in one line, such as "AF burden 13.2 % of 24 h: 3 episodes, longest 3 h,
// mean 102/min". It is empty if no episode was found.
func DescribeAF(c stat.PatientTrend) string {
	if !hasAF(c) {
		return ""
	}
	return "AF " + describeBurden(c)
}

// describeBurden says how much AF was found in how much time, or why that is not known.
func describeBurden(c stat.PatientTrend) string {
	if c.AF == nil {
		return "episodes " + notLookedFor + ", only irregular rhythm"
	}
	readable := event.FormatDuration(seconds(c.AF.ReadableSeconds))
	switch {
	case c.AF.ReadableSeconds == 0:
		return "no readable time" + describeUnsearched(c)
	case hasAF(c):
	case c.AFBurden().Absent():
		return "cannot be judged: " + readable + " not analysable" + describeUnsearched(c)
	default:
		return "none found in " + describeTimeWithoutAF(c)
	}
	episodes := cli.Count(int(c.AF.Episodes), "episode") + ", "
	if c.AF.Episodes > 1 {
		episodes += "longest "
	}
	episodes += describeLongestAF(c)
	if c.HasContinuousAF() {
		episodes = continuous
	}
	return fmt.Sprintf("burden %s %% of %s: %s%s%s", burdenPercent(c), readable, episodes, describeRateInAF(c), describeUnsearched(c))
}

// describeTimeWithoutAF returns the analysable time of a trend without AF, and the recorded time of
// which that says nothing.
func describeTimeWithoutAF(c stat.PatientTrend) string {
	unanalysable := min(c.UnanalysableAFSeconds(), c.AF.ReadableSeconds)
	text := event.FormatDuration(seconds(c.AF.ReadableSeconds - unanalysable))
	if unanalysable > 0 {
		text += "; " + event.FormatDuration(seconds(unanalysable)) + " not analysable"
	}
	return text + describeUnsearched(c)
}

// describeRateInAF returns a clause with the mean rate in AF, or "" if there is none.
func describeRateInAF(c stat.PatientTrend) string {
	if c.AF.HeartRate == 0 {
		return ""
	}
	return fmt.Sprintf(", mean %d/min", c.AF.HeartRate)
}

// describeOutrankedAF names the AF among events that another one leads. A pause of 3 s is more urgent, but
// the AF decides the treatment. VF, asystole and sustained VT in an ECG keep the headline to themselves.
func describeOutrankedAF(c stat.PatientTrend, events []stat.Event) string {
	isOutranked := slices.IndexFunc(events, func(e stat.Event) bool { return e.Kind == event.AtrialFibrillation }) > 0
	if !isOutranked || !hasAF(c) {
		return ""
	}
	if first := events[0]; first.Priority() < event.PriorityPause && !first.MayBeMissedBeats {
		return ""
	}
	return event.AtrialFibrillation.Title() + ", burden " + burdenPercent(c) + " %"
}

// describeUnsearched returns a clause to append to a burden that does not cover all of the recorded time.
func describeUnsearched(c stat.PatientTrend) string {
	if c.AF.UnsearchedSeconds == 0 {
		return ""
	}
	return "; " + event.FormatDuration(seconds(c.AF.UnsearchedSeconds)) + " not searched"
}

func describeLongestAF(c stat.PatientTrend) string {
	e := c.LongestAF()
	if e == nil { // the caller has removed it from the events
		return event.FormatDuration(seconds(c.AF.LongestSeconds))
	}
	return atLeast(e.Ongoing || e.BeganEarlier) + event.FormatDuration(e.Duration())
}

func atLeast(is bool) string {
	if is {
		return "at least "
	}
	return ""
}

// afInAll names the patients with AF, whose headline may be a more urgent event.
func afInAll(all []stat.PatientTrend) string {
	var parts []string
	for _, c := range all {
		if hasAF(c) {
			parts = append(parts, burdenPercent(c)+" % in "+c.Patient)
		}
	}
	if parts == nil {
		return ""
	}
	return "AF burden: " + ListNames(parts)
}

// isShortSVT reports whether an event is a non-sustained SVT. Such runs are common in healthy older people,
// so they are reported but do not call for a look.
func isShortSVT(e stat.Event) bool {
	return e.Kind == event.SupraventricularTachycardia && e.Duration() < event.Sustained
}

// describeShortSVT sums up the short runs of SVT, with those that had no slot; empty if there are none.
func describeShortSVT(c stat.PatientTrend) string {
	runs := slices.DeleteFunc(slices.Clone(c.Events), func(e stat.Event) bool { return !isShortSVT(e) })
	n := len(runs) + int(c.Total(event.SupraventricularTachycardia).Unlisted)
	text := cli.Count(n, "short SVT run")
	switch {
	case n == 0:
		return ""
	case len(runs) == 0:
		return text
	case n == 1:
		return text + ", " + describeExtent(runs[0])
	}
	fastest := slices.MaxFunc(runs, func(a, b stat.Event) int { return a.HeartRate - b.HeartRate })
	return fmt.Sprintf("%s, longest %s, fastest %d/min", text, event.FormatDuration(runs[0].Duration()), fastest.HeartRate)
}

// atrialSeconds returns the observed time that was searched for supraventricular beats.
func atrialSeconds(c stat.PatientTrend) uint64 {
	return observedSeconds(c, stat.FiveMinutes.AtrialAnalysed)
}

func describeSupraventricular(c stat.PatientTrend) string {
	share, _ := c.SupraventricularShare()
	return describeEctopy(c.SupraventricularBeats, share, atrialSeconds(c))
}
