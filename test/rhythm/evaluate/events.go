package evaluate

import (
	"math"
	"slices"
	"sort"

	"statnet/ecg/event"
)

// beatWindow is how far a reported beat or event may lie from its label, in seconds.
const beatWindow = 0.15

// Findings is what an analysis reports about one record, in microseconds from its first sample.
type Findings struct {
	Events           []event.Event // joined
	VentricularBeats []int64
}

func spanOf(e event.Event) Span { return Span{float64(e.From) / 1e6, float64(e.To) / 1e6} }

// spans returns the events of the given kinds.
func (f Findings) spans(kinds ...event.Kind) (spans Spans) {
	for _, e := range f.Events {
		if slices.Contains(kinds, e.Kind) {
			spans = append(spans, spanOf(e))
		}
	}
	return spans
}

func (f Findings) ventricular() Spans {
	return f.spans(event.VentricularFibrillation, event.VentricularTachycardia)
}

func (f Findings) pauses() Spans { return f.spans(event.Pause, event.Asystole) }

// urgent returns the pauses, asystoles, ventricular rhythms, and tachycardias
// of 150/min or more.
func (f Findings) urgent() (events []event.Event) {
	for _, e := range f.Events {
		if e.Priority() <= event.PriorityNonSustainedVT && e.Kind != event.Bradycardia {
			events = append(events, e)
		}
	}
	return events
}

// Tally compares one kind of report with its labels.
type Tally struct {
	Labelled, Found int // labels, and those of them that were reported
	True, False     int // reports; some count neither way
}

func (t *Tally) add(o Tally) {
	*t = Tally{t.Labelled + o.Labelled, t.Found + o.Found, t.True + o.True, t.False + o.False}
}

// Counts is the score of one record, or the sum of several.
type Counts struct {
	Database Database
	Quiet    bool // the labels have no run, ventricular rhythm or pause

	Seconds, Unread float64 // Unread: in artefact or lost signal

	Beats, Runs, Pauses, Asystoles Tally
	AsystolesNotSilent             int // a pause, an asystole or a lost signal overlaps the label

	Sustained, SustainedFlagged, SustainedNamed int     // episodes; those with 5 s of urgent, and of ventricular, events
	SustainedSeconds, SustainedNamedSeconds     float64 // without labelled noise
	NamedSeconds, NamedTrueSeconds              float64 // in ventricular events; within 2 s of such a label

	FalseUrgent int // urgent events that no label supports
	FalseGrave  int // those that are asystole, fibrillation or sustained ventricular tachycardia
}

// Count scores findings against the labels, in the manner of ANSI/AAMI EC57 but without a learning period.
func (l *Labels) Count(f Findings) Counts {
	c := Counts{Database: l.Database, Quiet: len(l.Runs)+len(l.Ventricular)+len(l.Pauses) == 0, Seconds: l.Seconds,
		Unread: f.spans(event.SignalLost, event.Artefact).Cover(Span{0, l.Seconds})}
	if l.HasBeatClasses() {
		c.Beats, c.Runs = l.countBeats(f.VentricularBeats), l.countRuns(f.ventricular())
	}
	l.countSustained(f, &c)
	if l.Database == Malignant || l.Database == Creighton {
		l.countVentricularTime(f.ventricular(), &c)
		l.countAsystoles(f, &c)
	} else {
		c.Pauses = l.countPauses(f.pauses())
		l.countFalseUrgent(f, &c)
	}
	return c
}

// countBeats matches reported ventricular beats one to one with the nearest label. A report on a
// fusion or unknown beat, or in flutter, counts neither way.
func (l *Labels) countBeats(reported []int64) (t Tally) {
	scored := func(at float64) bool { return !l.Flutter.Touch(Span{at, at}) }
	for _, b := range l.Beats {
		if b.Class == Ventricular && scored(b.At) {
			t.Labelled++
		}
	}
	matched := map[int]bool{}
	for _, us := range slices.Sorted(slices.Values(reported)) {
		at := float64(us) / 1e6
		if !scored(at) {
			continue
		}
		i := l.nearestBeat(at, matched)
		matched[i] = true
		if i < 0 || l.Beats[i].Class == Other {
			t.False++
		} else if l.Beats[i].Class == Ventricular && scored(l.Beats[i].At) {
			t.True++
		}
	}
	t.Found = t.True
	return t
}

// BeatAt returns the labelled beat within 150 ms of a time in seconds.
func (l *Labels) BeatAt(at float64) (_ LabelledBeat, ok bool) {
	if i := l.nearestBeat(at, nil); i >= 0 {
		return l.Beats[i], true
	}
	return LabelledBeat{}, false
}

// nearestBeat returns the index of the closer neighbour within the window that is not yet matched, or -1.
func (l *Labels) nearestBeat(at float64, matched map[int]bool) int {
	best, next := -1, l.beatsBefore(at)
	for i := max(next-1, 0); i <= next && i < len(l.Beats); i++ {
		if d := math.Abs(l.Beats[i].At - at); d <= beatWindow && !matched[i] && (best < 0 || d < at-l.Beats[best].At) {
			best = i
		}
	}
	return best
}

func (l *Labels) beatsBefore(at float64) int {
	return sort.Search(len(l.Beats), func(i int) bool { return l.Beats[i].At >= at })
}

// countRuns counts one true event for each run at most. An event on a salvo that is no run counts neither way.
func (l *Labels) countRuns(reported Spans) Tally {
	found := l.Runs.count(reported.Touch)
	return Tally{len(l.Runs), found, min(found, reported.count(l.Runs.Touch)), len(reported) - reported.count(l.Salvos.Touch)}
}

// countPauses counts a pause as found if events cover more than half of it. An
// event on an interval of 2.8 to 3 s is neither true nor false.
func (l *Labels) countPauses(reported Spans) Tally {
	if l.Database == NoiseOnly {
		return Tally{}
	}
	found := l.Pauses.count(reported.coverMost)
	return Tally{len(l.Pauses), found, min(found, reported.count(l.Pauses.coverMost)), len(reported) - reported.count(l.Gaps.coverMost)}
}

func (l *Labels) countSustained(f Findings, c *Counts) {
	var urgent Spans
	for _, e := range f.urgent() {
		urgent = append(urgent, spanOf(e))
	}
	named := f.ventricular()
	c.Sustained = len(l.Sustained)
	c.SustainedFlagged = l.Sustained.count(func(s Span) bool { return urgent.Cover(s) >= 5 })
	c.SustainedNamed = l.Sustained.count(func(s Span) bool { return named.Cover(s) >= 5 })
	for _, s := range l.Sustained {
		noise := l.Noise.Cover(s)
		c.SustainedSeconds += s.Length() - noise
		c.SustainedNamedSeconds += slices.Concat(named, l.Noise).Cover(s) - noise
	}
}

func (l *Labels) countVentricularTime(named Spans, c *Counts) {
	var near Spans
	for _, s := range slices.Concat(l.Ventricular, l.Sustained) {
		near = append(near, Span{s.From - 2, s.To + 2})
	}
	c.NamedSeconds = named.Cover(Span{0, l.Seconds})
	for _, s := range named.Merge(0) {
		c.NamedTrueSeconds += near.Cover(s)
	}
}

func (l *Labels) countAsystoles(f Findings, c *Counts) {
	overlapped := func(by Spans) int { return l.Asystole.count(func(s Span) bool { return by.Cover(s) > 0 }) }
	c.Asystoles = Tally{Labelled: len(l.Asystole), Found: overlapped(f.pauses())}
	c.AsystolesNotSilent = overlapped(f.spans(event.Pause, event.Asystole, event.SignalLost))
	if reported := f.spans(event.Asystole); l.Database == Malignant {
		c.Asystoles.True = reported.count(l.Asystole.Touch)
		c.Asystoles.False = len(reported) - c.Asystoles.True
	}
}

func (l *Labels) countFalseUrgent(f Findings, c *Counts) {
	for _, e := range f.urgent() {
		if !l.Contradicts(e) {
			continue
		}
		c.FalseUrgent++
		if isGrave(e) {
			c.FalseGrave++
		}
	}
}

func isGrave(e event.Event) bool { return e.Priority() <= event.PrioritySustainedVT }

// Contradicts reports whether the labelled beats show an urgent event to be false.
func (l *Labels) Contradicts(e event.Event) bool {
	s := spanOf(e)
	switch {
	case e.Kind == event.Pause || e.Kind == event.Asystole:
		return !l.Gaps.coverMost(s)
	case l.Database == Monitors: // their runs of wide beats have no label
		return false
	case e.Kind == event.Tachycardia:
		beats := l.beatsBefore(math.Nextafter(s.To, math.Inf(1))) - l.beatsBefore(s.From)
		return 60*float64(beats)/max(s.Length(), 1) < 135
	case isGrave(e):
		return l.Salvos.Cover(s) < s.Length()/4
	}
	return !l.Salvos.Touch(s)
}
