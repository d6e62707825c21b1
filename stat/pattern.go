package stat

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"statnet/ecg/event"
)

// Pattern names a finding that the querier derives from the five-minute values of a trend. No gateway
// reports it, and no result stores it. [PatientTrend.ForDisplay] lists it among the events, so that a
// doctor sees and reviews it like one. read.json stores these names.
type Pattern string

// The patterns.
const (
	SlowRate          Pattern = "slow_rate"          // as in complete AV block, whose escape rhythm is often above 40/min
	VentricularRhythm Pattern = "ventricular_rhythm" // as in slow VT or in bigeminy
	VentricularBurden Pattern = "ventricular_burden" // of the whole window
)

// Patterns lists all patterns.
var Patterns = []Pattern{SlowRate, VentricularRhythm, VentricularBurden}

// The thresholds of the patterns.
const (
	slowRateBelow = 45 // 1/min
	rhythmPercent = 50 // of the beats of five minutes
	burdenPercent = 10 // of all beats
)

// Title returns the clinical name of the pattern. Gateways can count paced beats as ventricular, and
// their counts do not tell the two apart.
func (p Pattern) Title() string {
	switch p {
	case SlowRate:
		return "Slow rate"
	case VentricularRhythm:
		return "Mostly ventricular beats (may be paced)"
	}
	return "Frequent ventricular beats (may be paced)"
}

func (p Pattern) priority() event.Priority {
	switch p {
	case SlowRate:
		return event.PrioritySlowRate
	case VentricularRhythm:
		return event.PriorityVentricularRhythm
	}
	return event.PriorityVentricularBurden
}

// describePattern is [Event.Describe] for a pattern.
func (e Event) describePattern(clock func(time.Time) string) string {
	length := event.FormatDuration(e.Duration())
	if e.BeganEarlier || e.Ongoing {
		length = "at least " + length
	}
	switch e.Pattern {
	case SlowRate:
		return fmt.Sprintf("%s, %d/min for %s from %s", e.Name(), e.HeartRate, length, clock(e.From))
	case VentricularRhythm:
		return fmt.Sprintf("%s, %d %% for %s from %s", e.Name(), e.Percent, length, clock(e.From))
	}
	return fmt.Sprintf("%s, %d %% of all beats", e.Name(), e.Percent)
}

// findPatterns returns the patterns of a trend. The two that last five minutes or more leave out the epochs that an
// event of the same meaning explains.
func (c PatientTrend) findPatterns() (out []Event) {
	isSlow := func(f FiveMinutes) bool { return f.isSlow() && !c.halfCovered(f.From, f.end(), event.Bradycardia) }
	for _, run := range runsOf(c.FiveMinutes, isSlow) {
		e := c.patternOver(SlowRate, run)
		e.HeartRate = min(e.HeartRate, slowRateBelow-1) // rounding must not reach the threshold
		out = append(out, e)
	}
	isVentricular := func(f FiveMinutes) bool {
		return f.isVentricular() && !c.halfCovered(f.From, f.end(), event.VentricularTachycardia, event.VentricularFibrillation)
	}
	for _, run := range runsOf(c.FiveMinutes, isVentricular) {
		out = append(out, c.patternOver(VentricularRhythm, run))
	}
	if ventricularPercent(c.FiveMinutes) >= burdenPercent && c.RecordedSeconds >= MinRhythmSeconds {
		out = append(out, c.burden())
	}
	return out
}

// burden returns the ventricular burden of a trend that has ventricular beats. It lasts as long as the recording.
func (c PatientTrend) burden() Event {
	beating := slices.DeleteFunc(slices.Clone(c.FiveMinutes), func(f FiveMinutes) bool { return f.Beats+f.VentricularBeats == 0 })
	e := c.patternOver(VentricularBurden, beating)
	e.HeartRate, e.BeganEarlier, e.Ongoing = 0, false, false // it is no episode
	for _, lost := range c.Events {
		endsLastEpoch := lost.From.After(beating[len(beating)-1].From) && lost.From.Before(e.To) && !lost.To.Before(e.To)
		if lost.Kind == event.SignalLost && endsLastEpoch {
			e.To = lost.From
		}
	}
	return e
}

func (f FiveMinutes) end() time.Time { return f.From.Add(EpochSeconds * time.Second) }

func (f FiveMinutes) isSlow() bool {
	rate, _ := f.HeartRate.Float()
	return f.HasReliableRate() && rate > 0 && rate < slowRateBelow
}

func (f FiveMinutes) isVentricular() bool {
	return f.ObservedSeconds >= MinRhythmSeconds && ventricularPercent([]FiveMinutes{f}) >= rhythmPercent
}

// ventricularPercent returns the share of ventricular beats in the epochs whose ECG was analysed, rounded down.
func ventricularPercent(five []FiveMinutes) int {
	var ventricular, all uint64
	for _, f := range five {
		if f.ECGAnalysed {
			ventricular, all = ventricular+f.VentricularBeats, all+max(f.Beats, f.VentricularBeats)
		}
	}
	return int(100 * ventricular / max(all, 1))
}

// halfCovered reports whether events of the given kinds fill at least half of a period.
func (c PatientTrend) halfCovered(from, to time.Time, kinds ...event.Kind) bool {
	var covered int64
	for _, e := range c.Events {
		if slices.Contains(kinds, e.Kind) {
			covered += overlap(from.UnixMicro(), to.UnixMicro(), e.timed())
		}
	}
	return 2*covered >= to.Sub(from).Microseconds()
}

// runsOf returns the stretches of consecutive epochs for which is holds.
func runsOf(five []FiveMinutes, is func(FiveMinutes) bool) (runs [][]FiveMinutes) {
	var end time.Time
	for _, f := range five {
		if !is(f) {
			continue
		}
		if !f.From.Equal(end) {
			runs = append(runs, nil)
		}
		runs[len(runs)-1], end = append(runs[len(runs)-1], f), f.end()
	}
	return runs
}

// patternOver returns a pattern that lasts for some of the trend's epochs.
func (c PatientTrend) patternOver(p Pattern, run []FiveMinutes) Event {
	first, last := run[0], run[len(run)-1]
	rate, _ := meanRate(run).Float()
	e := Event{Kind: event.Bradycardia, Pattern: p, From: first.From, To: last.end(), HeartRate: int(math.Round(rate)), Source: FromSums,
		BeganEarlier: first.From.Equal(c.FiveMinutes[0].From), Ongoing: last.From.Equal(c.FiveMinutes[len(c.FiveMinutes)-1].From)}
	if p != SlowRate {
		e.Kind, e.Percent = event.Irregular, ventricularPercent(run) // the kind that includes ectopic beats
	}
	return e
}

// EpochsOf returns the starts of the epochs of a pattern or a bradycardia, with the slowest one or that with the most ventricular beats first.
func (c PatientTrend) EpochsOf(pattern Event) (starts []time.Time) {
	during := slices.DeleteFunc(slices.Clone(c.FiveMinutes), func(f FiveMinutes) bool { return f.From.Before(pattern.From) || !f.From.Before(pattern.To) })
	if pattern.Kind == event.Bradycardia {
		during = slices.DeleteFunc(during, func(f FiveMinutes) bool { _, ok := f.RateWithin(pattern); return !ok })
		rate := func(f FiveMinutes) float64 { x, _ := f.HeartRate.Float(); return x }
		slices.SortStableFunc(during, func(a, b FiveMinutes) int { return cmp.Compare(rate(a), rate(b)) })
	} else {
		during = slices.DeleteFunc(during, func(f FiveMinutes) bool { return f.VentricularBeats == 0 })
		slices.SortStableFunc(during, func(a, b FiveMinutes) int { return cmp.Compare(b.VentricularBeats, a.VentricularBeats) })
	}
	for _, f := range during {
		starts = append(starts, f.From)
	}
	return starts
}

// stripOfPattern returns the strip of the first of [PatientTrend.EpochsOf] that has one, or nil. For a burden,
// a strip that hides ectopic beats yields to that of another epoch with such a burden.
func (c PatientTrend) stripOfPattern(e Event) (lastResort *ECG) {
	if len(c.ECG) == 0 {
		return nil
	}
	byEpoch := map[int64]*ECG{}
	for i, s := range c.ECG {
		middle := s.From.Add(s.End().Sub(s.From) / 2) // a strip may begin shortly before its epoch
		byEpoch[epochOf(middle)] = &c.ECG[i]
	}
	for _, start := range c.EpochsOf(e) {
		switch s := byEpoch[epochOf(start)]; {
		case s == nil:
		case e.Pattern == VentricularBurden && c.hidesEctopy(*s):
			lastResort = cmp.Or(lastResort, s)
		case lastResort != nil && !c.hasBurdenAt(start):
		default:
			return s
		}
	}
	return lastResort
}

// hasBurdenAt reports whether the epoch that begins at a time reaches a ventricular burden by itself.
func (c PatientTrend) hasBurdenAt(start time.Time) bool {
	i := slices.IndexFunc(c.FiveMinutes, func(f FiveMinutes) bool { return f.From.Equal(start) })
	return i >= 0 && ventricularPercent(c.FiveMinutes[i:i+1]) >= burdenPercent
}

// hidesEctopy reports whether VT, VF, asystole and unread time fill at least half of a strip.
func (c PatientTrend) hidesEctopy(s ECG) bool {
	kinds := []event.Kind{event.VentricularTachycardia, event.VentricularFibrillation, event.Asystole, event.SignalLost, event.Artefact}
	return c.halfCovered(s.From, s.End(), kinds...)
}

// Topic is what an event is about: its kind, or its pattern if it has one. Pages group events by it.
type Topic struct {
	Kind    event.Kind
	Pattern Pattern
}

// Topic returns the topic of the event.
func (e Event) Topic() Topic { return Topic{e.Kind, e.Pattern} }

// Is reports whether the topic is a kind of event, and not a pattern.
func (t Topic) Is(k event.Kind) bool { return t == Topic{Kind: k} }

// String returns the name that JSON uses.
func (t Topic) String() string { return cmp.Or(string(t.Pattern), t.Kind.String()) }

// Title returns the clinical name of all events of the topic.
func (t Topic) Title() string {
	if t.Pattern != "" {
		return t.Pattern.Title()
	}
	return t.Kind.Title()
}

// Unlisted returns how many events of a topic were counted, but had no slot in their epoch's notes.
func (c PatientTrend) Unlisted(t Topic) uint64 {
	if t.Pattern != "" {
		return 0
	}
	return c.Total(t.Kind).Unlisted
}
