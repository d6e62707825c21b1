package evaluate

import (
	"math"
	"slices"
	"sort"

	"statnet/ecg/event"
)

// Limits of the scoring of AF, in seconds.
const (
	minEpisode  = 30
	onsetWithin = 15
	labelBridge = 4.999 // labels that are closer are one episode
)

// AtrialCounts adds up how the findings of records agree with their labels. Atrial flutter counts neither way.
type AtrialCounts struct {
	labelled, reported, agreed float64 // seconds of AF
	burdenError                float64 // summed over the records
	records, free, falsely     int     // all; those without AF or flutter; those of them that show AF

	episodes, onsets, beats, runs Tally
}

// inside returns how many seconds of s lie in the spans, which must ascend and not overlap.
func (all Spans) inside(s Span) (seconds float64) {
	for i := sort.Search(len(all), func(i int) bool { return all[i].To > s.From }); i < len(all) && all[i].From < s.To; i++ {
		seconds += min(s.To, all[i].To) - max(s.From, all[i].From)
	}
	return seconds
}

// Contain reports whether a time lies in one of the spans, which must ascend and not overlap.
func (all Spans) Contain(at float64) bool {
	return all.inside(Span{at - beatWindow, at + beatWindow}) > 0
}

func (t *Tally) label(found bool) {
	if t.Labelled++; found {
		t.Found++
	}
}

func (t *Tally) report(right bool) {
	if right {
		t.True++
	} else {
		t.False++
	}
}

// Add scores the epochs of a record that begins at time 0.
func (c *AtrialCounts) Add(l *AtrialLabels, epochs []event.Epoch) {
	var f Findings
	var early []int64
	for _, e := range epochs {
		f.Events, early = append(f.Events, e.Events...), append(early, e.SupraventricularBeats...)
	}
	f.Events = event.Join(f.Events)
	either := slices.Concat(l.AF, l.AtrialFlutter).Merge(0)
	c.addTime(l, f.spans(event.AtrialFibrillation))
	c.addEpisodes(l, f.spans(event.AtrialFibrillation), either)
	if len(epochs) > 0 && epochs[0].Scope == event.WholeECG {
		c.addBeats(l, early, either)
		c.addRuns(l, f.spans(event.SupraventricularTachycardia), either)
	}
}

// judged returns the seconds of a span outside flutter.
func (l *AtrialLabels) judged(s Span) float64 { return s.Length() - l.AtrialFlutter.inside(s) }

func (c *AtrialCounts) addTime(l *AtrialLabels, found Spans) {
	whole := Span{0, l.Seconds}
	labelled, reported := l.AF.inside(whole), 0.0
	for _, s := range found {
		reported, c.agreed = reported+l.judged(s), c.agreed+l.AF.inside(s)
	}
	c.records, c.labelled, c.reported = c.records+1, c.labelled+labelled, c.reported+reported
	c.burdenError += math.Abs(reported-labelled) / max(l.judged(whole), 1)
	if len(l.AF)+len(l.AtrialFlutter) == 0 {
		c.free, c.falsely = c.free+1, c.falsely+min(len(found), 1)
	}
}

// addEpisodes counts an episode as found, and a report as true, if the other side covers half of it.
func (c *AtrialCounts) addEpisodes(l *AtrialLabels, found, either Spans) {
	for _, s := range l.AF.Merge(labelBridge).where(func(s Span) bool { return s.Length() >= minEpisode }) {
		c.episodes.label(2*found.inside(s) >= s.Length())
		if s.From >= minEpisode && either.inside(Span{s.From - minEpisode, s.From}) == 0 {
			c.onsets.label(slices.ContainsFunc(found, func(f Span) bool { return math.Abs(f.From-s.From) <= onsetWithin }))
		}
	}
	for _, s := range found.where(func(s Span) bool { return l.judged(s) >= minEpisode }) {
		c.episodes.report(2*l.AF.inside(s) >= l.judged(s))
	}
}

// addBeats matches the supraventricular beats outside AF and flutter one to one.
func (c *AtrialCounts) addBeats(l *AtrialLabels, found []int64, either Spans) {
	matched := make([]bool, len(l.Beats))
	for _, us := range found {
		at := float64(us) / 1e6
		if either.Contain(at) {
			continue
		}
		i := sort.Search(len(l.Beats), func(i int) bool { return l.Beats[i].At >= at-beatWindow })
		right := i < len(l.Beats) && l.Beats[i].At <= at+beatWindow && l.Supraventricular[i] && !matched[i]
		if c.beats.report(right); right {
			matched[i] = true
		}
	}
	for i, b := range l.Beats {
		if l.Supraventricular[i] && !either.Contain(b.At) {
			c.beats.label(matched[i])
		}
	}
}

// addRuns scores supraventricular tachycardia. A report is true if it touches three such beats in a row.
func (c *AtrialCounts) addRuns(l *AtrialLabels, found, either Spans) {
	salvos, n := l.RhythmSpans("SVTA"), 0
	for i := 0; i <= len(l.Beats); i++ {
		if i < len(l.Beats) && l.Supraventricular[i] && !either.Contain(l.Beats[i].At) {
			n++
			continue
		}
		if n >= 3 {
			s := Span{l.Beats[i-n].At, l.Beats[i-1].At}
			if salvos = append(salvos, s); n >= 4 && s.Length() <= 0.6*float64(n-1) {
				c.runs.label(found.Touch(s))
			}
		}
		n = 0
	}
	for _, s := range found {
		if salvos.Touch(s) || either.inside(s) == 0 {
			c.runs.report(salvos.Touch(s))
		}
	}
}

// Figures returns the pooled figures. The mean error of a record's burden is in percentage points.
func (c *AtrialCounts) Figures() Figures {
	return slices.Concat(
		Figures{share("af_time_se", c.agreed, c.labelled), share("af_time_ppv", c.agreed, c.reported)},
		c.episodes.figures("af_episodes"),
		Figures{share("af_onsets", c.onsets.Found, c.onsets.Labelled), share("burden_error_mean", c.burdenError, float64(c.records)),
			share("false_af_records", c.falsely, c.free)},
		c.beats.figures("sv_beats"), c.runs.figures("svt"))
}
