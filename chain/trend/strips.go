package trend

import (
	"cmp"
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/stat"
)

const (
	mostUrgent   = 8 // further urgent events take precedence until this many strips are selected
	mostEpisodes = 4
	minReadable  = 2 // strips without artefact or lost signal among the first MaxStrips

	epochUs   = stat.EpochSeconds * 1_000_000
	sameOnset = 10_000_000 // µs: the strip of an onset also shows one that follows this soon
)

// Epochs returns the sums of each epoch, as the differences between consecutive states.
func (c Trend) Epochs() (out []stat.Epoch) {
	for i := 1; i < len(c.Points); i++ {
		t, err := Totals(c.Points[i].State).Sub(Totals(c.Points[i-1].State))
		if err == nil { // Decode rejects sums that decrease
			out = append(out, stat.Epoch{Number: int64(c.Points[i].Epoch), Totals: t, ECG: c.Points[i].Notes.Notes.Events})
		}
	}
	return out
}

// Describe returns the trend, pauses and events of a patient over the window [from, to), without strips.
// It joins the trends of her stays, which may be in any order but must have no epoch in common.
func Describe(patient, gateway string, from, to time.Time, stays ...Trend) stat.PatientTrend {
	var epochs []stat.Epoch
	var points []Point
	for _, c := range stays {
		epochs, points = append(epochs, c.Epochs()...), append(points, c.Points[min(1, len(c.Points)):]...)
	}
	slices.SortFunc(epochs, func(a, b stat.Epoch) int { return cmp.Compare(a.Number, b.Number) })
	slices.SortFunc(points, func(a, b Point) int { return cmp.Compare(a.Epoch, b.Epoch) })
	of := stat.TrendOf(patient, gateway, epochs)
	for _, p := range points {
		begin := time.Unix(int64(p.Epoch)*stat.EpochSeconds, 0).UTC()
		for _, pause := range p.Notes.Notes.Pauses {
			end := begin.Add(time.Duration(pause.End) * time.Millisecond)
			of.Pauses = append(of.Pauses, stat.Pause{From: end.Add(-time.Duration(pause.Ms) * time.Millisecond), Ms: uint64(pause.Ms),
				Disturbed: pause.Disturbed(), NoECG: pause.Moves == strip.NoECG})
		}
	}
	of.FindEvents(epochs, from, to)
	return of
}

// RankStrips returns the epochs of the window [from, to) that have an ECG strip, in order of clinical
// relevance: the worst event of each priority, further urgent events, the longest episodes of AF and
// of other irregular rhythm, the dismissed episodes, the fastest and the slowest epoch, then the rest spread evenly over
// the window. Two strips of readable time are among the first [MaxStrips], unless events need the room.
// stripFrom returns the time at which an epoch's strip begins, or 0 if that is gone.
func (c Trend) RankStrips(from, to time.Time, stripFrom func(epoch int64) int64) []int64 {
	s := selection{withStrip: map[int64]*event.Summary{}, stripFrom: stripFrom}
	var all []int64
	for _, p := range c.Points[min(1, len(c.Points)):] {
		if p.Notes.Notes.Strip != [32]byte{} {
			s.withStrip[int64(p.Epoch)], all = p.Notes.Notes.Events, append(all, int64(p.Epoch))
		}
	}
	seen := Describe("", "", from, to, c).ForDisplay()
	s.trend = seen
	s.addEvents(seen.Events)
	ofEvents := len(s.selected)
	seen.Episodes = slices.DeleteFunc(seen.Episodes, func(e stat.Episode) bool {
		return slices.ContainsFunc(seen.Events, func(af stat.Event) bool {
			return af.Kind == event.AtrialFibrillation && af.From.Before(e.To) && e.From.Before(af.To)
		})
	})
	slices.SortStableFunc(seen.Episodes, func(a, b stat.Episode) int { return cmp.Compare(b.To.Sub(b.From), a.To.Sub(a.From)) })
	for _, e := range seen.Episodes[:min(mostEpisodes, len(seen.Episodes))] {
		s.addEpoch((epochOf(e.From) + epochOf(e.To)) / 2)
		s.addEpoch(epochOf(e.From))
	}
	s.addDismissed(all, stripFrom)
	for _, x := range []*stat.Extreme{seen.Fastest, seen.Slowest} {
		if x != nil {
			s.addEpoch(epochOf(x.From))
		}
	}
	for step := len(all); step > 0; step /= 2 { // halve the spacing in each pass
		for i := step / 2; i < len(all); i += step {
			s.addEpoch(all[i])
		}
	}
	s.promoteReadable(max(ofEvents, MaxStrips-minReadable))
	return s.selected
}

func epochOf(t time.Time) int64 { return t.Unix() / stat.EpochSeconds }

// selection holds the state of [Trend.RankStrips].
type selection struct {
	withStrip map[int64]*event.Summary // the epochs with a strip; nil for notes of version 1
	stripFrom func(epoch int64) int64
	trend     stat.PatientTrend
	selected  []int64
}

// addEpoch adds an epoch, and reports whether it has a strip.
func (s *selection) addEpoch(k int64) bool {
	_, ok := s.withStrip[k]
	if ok && !slices.Contains(s.selected, k) {
		s.selected = append(s.selected, k)
	}
	return ok
}

// addEvents adds the worst event of each priority that a strip shows, then further urgent ones, then
// the longest episodes of AF. events are ordered by urgency.
func (s *selection) addEvents(events []stat.Event) {
	ended := slices.IndexFunc(events, func(e stat.Event) bool { return e.Kind == event.SignalLost && e.Ongoing })
	shown := map[event.Priority]bool{}
	for _, e := range events {
		if e.Kind == event.SignalLost && ended >= 0 && !shown[e.Priority()] { // it matters more than a longer loss
			shown[e.Priority()] = s.addEvent(events[ended])
		}
		if !shown[e.Priority()] {
			shown[e.Priority()] = s.addEvent(e)
		}
	}
	for _, e := range events {
		if e.Urgent() && len(s.selected) < mostUrgent {
			s.addEvent(e)
		}
	}
	episodes := 0
	for _, e := range events {
		if e.Kind == event.AtrialFibrillation && episodes < mostEpisodes && s.addEvent(e) {
			episodes++
		}
	}
}

// addDismissed adds the epochs whose strips show what the gateway has dismissed as tremor, the longest first. Only a
// doctor who sees them can tell whether it was right.
func (s *selection) addDismissed(epochs []int64, stripFrom func(epoch int64) int64) {
	var dismissed []event.Event
	for _, k := range epochs {
		summary := s.withStrip[k]
		if summary == nil || !strip.MayShowDismissed(summary.Events) {
			continue
		}
		if e, ok := strip.DismissedIn(summary.Events, stripFrom(k)); ok {
			dismissed = append(dismissed, e)
		}
	}
	slices.SortFunc(dismissed, event.ByUrgency)
	for _, e := range dismissed {
		s.addEpoch(e.From / epochUs)
	}
}

// promoteReadable moves the first strips of readable time up to a position. A noisy recording would
// otherwise bring only its artefact, which does not show the patient's rhythm.
func (s *selection) promoteReadable(position int) {
	for i, found := 0, 0; i < len(s.selected) && found < minReadable; i++ {
		k := s.selected[i]
		if !s.isReadable(k) {
			continue
		}
		if to := position + found; to < i {
			s.selected = slices.Insert(slices.Delete(s.selected, i, i+1), to, k)
		}
		found++
	}
}

// isReadable reports whether the strip of epoch k still exists, and has no listed artefact or loss of signal.
func (s *selection) isReadable(k int64) bool {
	start := s.stripFrom(k)
	from := time.UnixMicro(start)
	return start != 0 && !slices.ContainsFunc(s.trend.Events, func(e stat.Event) bool {
		return e.Kind.Unread() && e.From.Before(from.Add(strip.Length)) && from.Before(e.To)
	})
}

// addEvent adds the first epoch whose strip shows an event, and reports whether there is one.
func (s *selection) addEvent(e stat.Event) bool {
	first, last := epochOf(e.From), epochOf(e.To.Add(-time.Microsecond))
	switch {
	case e.Pattern != "", e.Slowest > 0:
		return slices.ContainsFunc(s.trend.EpochsOf(e), func(start time.Time) bool { return s.addEpoch(epochOf(start)) })
	case e.Kind == event.SignalLost: // the last ECG before the loss, even if it shows something more urgent
		return s.addEpoch(epochOf(e.From.Add(-time.Microsecond)))
	case e.Kind == event.Irregular: // its bounds are only known to five minutes
		first = (first + last + 1) / 2
	case e.Source == stat.FromSums && (e.Kind == event.Pause || e.Kind == event.Asystole) && s.withStrip[last] == nil:
		first = last // version 1 notes a pause in the epoch in which it ends
	}
	if e.IsTimedPause() && first < last && s.showsOnset(first, e) { // the notes have only a piece, which may not be their focus
		return s.addEpoch(first)
	}
	for k := first; k <= last; k++ {
		if stripShows(k, s.withStrip[k], e) && s.addEpoch(k) {
			return true
		}
	}
	return false
}

// showsOnset reports whether the strip of epoch k has the first seconds of an event.
func (s *selection) showsOnset(k int64, e stat.Event) bool {
	lead := e.From.Sub(time.UnixMicro(s.stripFrom(k)))
	return s.withStrip[k] != nil && lead >= 0 && lead+event.PauseOver <= strip.Length
}

// stripShows reports whether the strip of epoch k, which an event touches, shows it, and not another one.
func stripShows(k int64, summary *event.Summary, e stat.Event) bool {
	if summary == nil {
		return true
	}
	focus, ok := strip.Focus(summary.Events)
	showsRate := ok && (focus.Kind == event.Tachycardia || focus.Kind == event.Bradycardia)
	from, to := e.From.UnixMicro(), e.To.UnixMicro()
	switch {
	case e.Kind == event.Irregular:
		return !ok || showsRate
	case e.Kind == event.AtrialFibrillation && !ok:
		return from <= k*epochUs && (k+1)*epochUs <= to
	case showsRate && (e.Kind == event.AtrialFibrillation || e.Kind == event.SupraventricularTachycardia):
		return from-sameOnset <= focus.From && focus.From < to
	}
	isItsInterval := e.Kind == event.Bradycardia && focus.Kind == event.Pause && e.HeartRate < stat.VerySlowBelow
	showsKind := family(focus.Kind) == family(e.Kind) || isItsInterval
	return ok && focus.From < to && from < focus.To && showsKind
}

// family maps to one kind the kinds between which an event can change when its pieces from several
// epochs are joined.
func family(k event.Kind) event.Kind {
	switch k {
	case event.Asystole:
		return event.Pause
	case event.VentricularFibrillation:
		return event.VentricularTachycardia
	}
	return k
}
