package notify

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

// A slow heart has a ladder of grades, and an event has every grade that it reaches. Its highest one
// is then news even while a milder event defers the others.

// slowGrade is a grade beyond slowRate. An epoch reaches it if it is under its rate, 1/min, and has its number of pauses.
type slowGrade struct {
	grade
	below  int
	pauses uint64
}

var slowGrades = []slowGrade{
	{verySlowRate, stat.VerySlowBelow, 0},
	{criticalRate, stat.CriticalBelow, 0},
	{pausingRate, stat.CriticalBelow, 4}, // enough for a longPauseRun, which the notes may have no room to list
	{extremeRate, stat.ExtremeBelow, 0},
	{lowestRate, lowestBelow, 0},
}

func (g slowGrade) isReachedBy(f stat.FiveMinutes, rate int) bool {
	return rate < g.below && f.Pauses >= g.pauses
}

// recovery is the time without a critical rate since the last epoch of a grave grade. After as long as that grade
// waits, a fall is a new episode. After less, the rate only wavers.
type recovery time.Duration

func (r *recovery) add(rate int) {
	if rate >= stat.CriticalBelow {
		*r += recovery(epoch)
	}
}

func (r *recovery) isComplete() bool { return time.Duration(*r) >= graveDeferral }

// episodesIn returns the episodes of the grade in a bradycardia. One lasts from the first to the last epoch that reaches the
// grade, so that a dip in a slow night does not stand for a later fall. That of a grave grade also ends with a
// [recovery]. If only the mean reaches the grade, the episode is the whole event.
func (g slowGrade) episodesIn(c stat.PatientTrend, e stat.Event) (parts []episode) {
	var since recovery
	for _, f := range c.FiveMinutes {
		hasEnded := parts == nil || g.isGrave() && since.isComplete()
		switch rate, ok := f.RateWithin(e); {
		case !ok:
		case !g.isReachedBy(f, rate):
			since.add(rate)
		case hasEnded:
			parts, since = append(parts, episode{g.grade, f.From, f.From.Add(epoch)}), 0
		default:
			parts[len(parts)-1].To, since = f.From.Add(epoch), 0
		}
	}
	if parts == nil && g.pauses == 0 && c.IsUnder(e, g.below) {
		return []episode{{g.grade, e.From, e.To}}
	}
	return parts
}

// slowParts returns the episodes of all slowGrades in a bradycardia.
func slowParts(c stat.PatientTrend, e stat.Event) (parts []episode) {
	for _, g := range slowGrades {
		parts = append(parts, g.episodesIn(c, e)...)
	}
	return parts
}

// pauseRuns returns the episodes of consecutive pauses.
func pauseRuns(c stat.PatientTrend) (episodes []episode) {
	for _, run := range stat.PauseRuns(c.Events) {
		if slices.ContainsFunc(c.Events, func(e stat.Event) bool { return isRhythmOf(c, e, run) }) {
			continue
		}
		episodes = append(episodes, episode{pauseRun, run.From, run.To})
		if run.To.Sub(run.From) >= event.MinAsystole {
			episodes = append(episodes, episode{longPauseRun, run.From, run.To})
		}
	}
	return episodes
}

// isRhythmOf reports whether a run consists of ordinary intervals of a bradycardia that has a grave grade at
// that time. Such a bradycardia is full of runs, and must not send a notice for each.
func isRhythmOf(c stat.PatientTrend, e stat.Event, run stat.PauseRun) bool {
	const tolerance = 1.25 // by which the bradycardia may be faster than the run
	if e.Kind != event.Bradycardia || !e.From.Before(run.To) || !run.From.Before(e.To) {
		return false
	}
	if isIsolated(c, run) {
		return false
	}
	similar := int(tolerance * float64(run.Count) / run.To.Sub(run.From).Minutes())
	if e.HeartRate > 0 && e.HeartRate <= min(similar, stat.ExtremeBelow-1) {
		return true
	}
	// The episode may resume with this run, unless the rate has recovered since its last epoch.
	var since recovery
	isOrdinary := false
	for _, f := range c.FiveMinutes {
		rate, ok := f.RateWithin(e)
		isGrave := func(g slowGrade) bool { return g.isGrave() && g.isReachedBy(f, rate) }
		switch {
		case !ok, f.From.Sub(run.To) > epoch:
		case rate <= similar && slices.ContainsFunc(slowGrades, isGrave):
			isOrdinary, since = true, 0
		case f.From.Before(run.From):
			since.add(rate)
		}
	}
	return isOrdinary && !since.isComplete()
}

// isIsolated reports whether the epochs before, at and after a run are known, and none has a critical rate.
func isIsolated(c stat.PatientTrend, run stat.PauseRun) bool {
	isRecovered := func(at time.Time) bool {
		return slices.ContainsFunc(c.FiveMinutes, func(f stat.FiveMinutes) bool {
			rate, _ := f.HeartRate.Float()
			return f.HasReliableRate() && f.From.Equal(at.Truncate(epoch)) && rate >= stat.CriticalBelow
		})
	}
	isRecoveredDuring := isRecovered(run.From) && isRecovered(run.To)
	return isRecovered(run.From.Add(-epoch)) && isRecoveredDuring && isRecovered(run.To.Add(epoch))
}
