package report

import (
	"fmt"
	"slices"
	"time"

	"statnet/stat"
)

// The functions below keep the figures of dangerous events in the line of a patient among several.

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
