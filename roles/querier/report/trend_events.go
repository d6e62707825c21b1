package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
)

const (
	// longGap is the duration from which lost signal or artefact has a place among the reported events.
	longGap = 5 * time.Minute

	// eventsPerPriority is how many events of one priority a terminal lists for a patient.
	eventsPerPriority = 5
)

// patientFinding is the trend of a patient with its finding.
type patientFinding struct {
	stat.PatientTrend
	finding TrendFinding
}

// reportedEvents returns a patient's events, most urgent first, without the short gaps and artefact
// that only count as time not read.
func reportedEvents(p patientFinding) []stat.Event {
	beside := map[stat.Event]bool{}
	for _, e := range p.finding.Events {
		beside[e] = true
		for _, lost := range []*stat.Event{p.SignalLostBefore(e), p.SignalLostAfter(e)} {
			if lost != nil {
				beside[*lost] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(p.Events), func(e stat.Event) bool {
		return e.Kind.Unread() && e.Duration() < longGap && !beside[e]
	})
}

// byPriority splits events, ordered by urgency, into the groups of one priority.
func byPriority(events []stat.Event) (groups [][]stat.Event) {
	for _, e := range events {
		i := slices.IndexFunc(groups, func(g []stat.Event) bool { return g[0].Priority() == e.Priority() })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], e)
	}
	return groups
}

// eventRows lists a patient's events, AF, ectopic beats, rates and unread time for a terminal.
func eventRows(p patientFinding, window time.Duration) (rows [][]string) {
	clock := clockOf(p.PatientTrend, window)
	hasOwnRow := func(e stat.Event) bool { return isShortSVT(e) || isLateStart(e) }
	for _, group := range withOneGroupOfPauses(byPriority(slices.DeleteFunc(reportedEvents(p), hasOwnRow))) {
		for _, e := range group[:min(len(group), eventsPerPriority)] {
			rows = append(rows, []string{"  event", describeWithLoss(p.PatientTrend, e, clock)})
		}
		if text := describeRest(p, group, clock); text != "" {
			rows = append(rows, []string{"", text})
		}
	}
	if mean := p.finding.Mean; mean != nil && len(p.finding.Events) > 0 {
		rows = append(rows, []string{"  event", describeMean(*mean)})
	}
	if p.finding.ShortSVT != "" {
		rows = append(rows, []string{"  event", p.finding.ShortSVT})
	}
	if text := unlistedText(p.PatientTrend); text != "" {
		rows = append(rows, []string{"  event", text})
	}
	rows = append(rows, []string{"  AF", describeBurden(p.PatientTrend)}, []string{"  ventricular", describeVentricular(p.PatientTrend)},
		[]string{"  supraventr.", describeSupraventricular(p.PatientTrend)}, []string{"  heart rate", describeRates(p.PatientTrend, clock)})
	if p.finding.Absences != "" {
		rows = append(rows, []string{"  absent", p.finding.Absences})
	}
	if p.finding.Elsewhere != "" {
		rows = append(rows, []string{"  earlier data", listElsewhere(p.PatientTrend, window)})
	}
	if p.finding.NotRead != AllRead {
		rows = append(rows, []string{"  not read", strings.TrimPrefix(p.finding.NotRead, notReadLabel)})
	}
	return rows
}

// describeRest refers to the events of a group that have no row. It counts them unless the headline does.
func describeRest(p patientFinding, group []stat.Event, clock func(time.Time) string) string {
	pauses := p.Total(event.Pause)
	hasUnlisted := group[0].Kind == event.Pause && pauses.Unlisted > 0
	isHeadline := len(p.finding.Events) > 0 && group[0] == p.finding.Events[0] && NeedsLook(group[0])
	switch {
	case hasUnlisted && isHeadline:
		return "and more, of which some were counted but not listed"
	case hasUnlisted:
		return countUnlistedPauses(pauses) + describeOthers(group, true, clock)
	case len(group) <= eventsPerPriority:
		return ""
	case isHeadline:
		return "and more, which --output json lists"
	}
	var more uint64
	for _, e := range group[eventsPerPriority:] {
		more += max(e.Untimed, 1)
	}
	return fmt.Sprintf("and %d more, which --output json lists%s", more, describeOthers(group, false, clock))
}

func countUnlistedPauses(pauses stat.EventTotal) string {
	return fmt.Sprintf("%d pauses, %d of them counted but not listed", pauses.Count, pauses.Unlisted)
}

// describeRates words the minimum, mean and maximum rate of a trend.
func describeRates(c stat.PatientTrend, clock func(time.Time) string) string {
	text := "no reliable heart rate"
	switch mean := c.MeanRate(); {
	case c.Slowest != nil && c.Fastest != nil:
		text = fmt.Sprintf("minimum %s at %s, mean %s, maximum %s/min at %s (five-minute means)",
			rateText(c.Slowest.HeartRate), clock(c.Slowest.From), rateText(mean), rateText(c.Fastest.HeartRate), clock(c.Fastest.From))
	case !mean.Absent():
		text = "mean " + rateText(mean) + "/min"
	}
	unreliable := 0
	for _, f := range c.FiveMinutes {
		if f.RateUnreliable {
			unreliable++
		}
	}
	if unreliable > 0 {
		text += "; excluded as unreliable: " + FormatSeconds(uint64(unreliable)*stat.EpochSeconds)
	}
	return text
}

func describeVentricular(c stat.PatientTrend) string {
	share, _ := c.VentricularShare()
	return describeEctopy(c.VentricularBeats, share, observedSeconds(c, func(f stat.FiveMinutes) bool { return f.ECGAnalysed }))
}

// observedSeconds returns the observed time of the analysed epochs. It is 0 only if there are none.
func observedSeconds(c stat.PatientTrend, isAnalysed func(stat.FiveMinutes) bool) (n uint64) {
	for _, f := range c.FiveMinutes {
		if isAnalysed(f) {
			n = max(n+f.ObservedSeconds, 1)
		}
	}
	return n
}

// describeEctopy words the count and the share of ectopic beats.
func describeEctopy(beats uint64, share float64, analysedSeconds uint64) string {
	if analysedSeconds == 0 {
		return notLookedFor
	}
	text := cli.Count(int(beats), "beat")
	switch {
	case share >= 0.001:
		text += ", " + chart.Grouped(100*share, 1) + " % of all beats"
	case share > 0:
		text += ", under 0.1 % of all beats"
	}
	return text + " in " + FormatSeconds(analysedSeconds) + " of analysed ECG"
}

// The line of a patient among several keeps the figures of her dangerous events.

// selectDangerous returns the dangerous events that need words beside the title of a finding: of each
// priority the most urgent one, and the one with the worst rate. It counts the remaining ones, except
// those of the headline's priority, which the headline counts.
func selectDangerous(c stat.PatientTrend, f TrendFinding) (selected []stat.Event, omitted int) {
	end := windowEndOf(c)
	dangerous := slices.DeleteFunc(slices.Clone(f.Events), func(e stat.Event) bool {
		isEnd := f.Ended != nil && e == *f.Ended
		return isEnd || !c.Notifies(e, end)
	})
	for _, group := range byPriority(dangerous) {
		worst := slices.Compact([]stat.Event{group[0], c.WithWorstRate(group)})
		if group[0].Priority() != f.Events[0].Priority() {
			omitted += len(group) - len(worst)
		}
		selected = append(selected, worst...)
	}
	return slices.DeleteFunc(selected, func(e stat.Event) bool { return e == f.Events[0] }), omitted
}

// describeDangerous words an event, with its worst five minutes if its mean rate hides them.
func describeDangerous(c stat.PatientTrend, e stat.Event, clock func(time.Time) string) string {
	e.Slowest = 0 // it is set only for a very slow rate
	text := describeWithLoss(c, e, clock)
	switch worst := c.WorstRate(e); {
	case worst > e.HeartRate:
		return fmt.Sprintf("%s, up to %d/min", text, worst)
	case worst < e.HeartRate:
		return fmt.Sprintf("%s, down to %d/min", text, worst)
	}
	return text
}
