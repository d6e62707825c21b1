package course

import (
	"cmp"
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/stat"
)

const (
	mostUrgent   = 8 // strips up to which further urgent events come before anything else
	mostEpisodes = 4
)

// Epochs are the steps from state to state.
func (c Course) Epochs() (out []stat.Epoch) {
	for i := 1; i < len(c.Points); i++ {
		t, err := Totals(c.Points[i].State).Sub(Totals(c.Points[i-1].State))
		if err == nil { // Decode takes none that fall
			out = append(out, stat.Epoch{Number: int64(c.Points[i].Epoch), Totals: t, ECG: c.Points[i].Notes.Notes.Events})
		}
	}
	return out
}

// Describe returns what the states and notes say of a patient over the window [from, to), without strips.
func (c Course) Describe(patient, gateway string, from, to time.Time) stat.PatientCourse {
	epochs := c.Epochs()
	of := stat.CourseOf(patient, gateway, epochs)
	for _, p := range c.Points[min(1, len(c.Points)):] {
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

// Telling lists the epochs of the window [from, to) that have a strip, in the order in which a doctor
// wants to see them: the worst event of each priority, further urgent events, the longest irregular
// episodes, the fastest and the slowest epoch, then the rest evenly over the window.
func (c Course) Telling(from, to time.Time) []int64 {
	s := selection{kept: map[int64]*event.Summary{}}
	var all []int64
	for _, p := range c.Points[min(1, len(c.Points)):] {
		if p.Notes.Notes.Strip != [32]byte{} {
			s.kept[int64(p.Epoch)], all = p.Notes.Notes.Events, append(all, int64(p.Epoch))
		}
	}
	seen := c.Describe("", "", from, to)
	s.takeEvents(seen.Events)
	slices.SortStableFunc(seen.Episodes, func(a, b stat.Episode) int { return cmp.Compare(b.To.Sub(b.From), a.To.Sub(a.From)) })
	for _, e := range seen.Episodes[:min(mostEpisodes, len(seen.Episodes))] {
		s.take((epochOf(e.From) + epochOf(e.To)) / 2)
		s.take(epochOf(e.From))
	}
	for _, x := range []*stat.Extreme{seen.Fastest, seen.Slowest} {
		if x != nil {
			s.take(epochOf(x.From))
		}
	}
	for step := len(all); step > 0; step /= 2 { // ever closer to each other
		for i := step / 2; i < len(all); i += step {
			s.take(all[i])
		}
	}
	return s.taken
}

func epochOf(t time.Time) int64 { return t.Unix() / stat.EpochSeconds }

// selection holds the state of Telling.
type selection struct {
	kept  map[int64]*event.Summary // the epochs with a strip; nil for notes of version 1
	taken []int64
}

// take adds an epoch, and reports whether it has a strip.
func (s *selection) take(k int64) bool {
	_, ok := s.kept[k]
	if ok && !slices.Contains(s.taken, k) {
		s.taken = append(s.taken, k)
	}
	return ok
}

// takeEvents adds the worst event of each priority that a strip shows, then further urgent ones.
// There are no more priorities than a course has strips. events are ordered by urgency.
func (s *selection) takeEvents(events []stat.Event) {
	ended := slices.IndexFunc(events, func(e stat.Event) bool { return e.Kind == event.SignalLost && e.Ongoing })
	shown := map[event.Priority]bool{}
	for _, e := range events {
		if e.Kind == event.SignalLost && ended >= 0 && !shown[e.Priority()] { // it matters more than a longer loss
			shown[e.Priority()] = s.takeEvent(events[ended])
		}
		if !shown[e.Priority()] {
			shown[e.Priority()] = s.takeEvent(e)
		}
	}
	for _, e := range events {
		if e.Urgent() && len(s.taken) < mostUrgent {
			s.takeEvent(e)
		}
	}
}

// takeEvent adds the first epoch whose strip shows an event, and reports whether there is one.
func (s *selection) takeEvent(e stat.Event) bool {
	first, last := epochOf(e.From), epochOf(e.To.Add(-time.Microsecond))
	switch {
	case e.Kind == event.SignalLost: // the last ECG before the loss, even if it shows something more urgent
		return s.take(epochOf(e.From.Add(-time.Microsecond)))
	case e.Kind == event.Irregular: // its bounds are only known to five minutes
		first = (first + last + 1) / 2
	case e.Source == stat.FromSums && (e.Kind == event.Pause || e.Kind == event.Asystole) && s.kept[last] == nil:
		first = last // version 1 notes a pause in the epoch in which it ends
	}
	for k := first; k <= last; k++ {
		if shows(s.kept[k], e) && s.take(k) {
			return true
		}
	}
	return false
}

// shows reports whether the strip of an epoch that an event touches shows it, and not another one.
func shows(summary *event.Summary, e stat.Event) bool {
	if summary == nil {
		return true
	}
	focus, ok := strip.Focus(summary.Events)
	if e.Kind == event.Irregular {
		return !ok || focus.Kind == event.Tachycardia || focus.Kind == event.Bradycardia
	}
	return ok && focus.From < e.To.UnixMicro() && e.From.UnixMicro() < focus.To && family(focus.Kind) == family(e.Kind)
}

// family returns one kind for those that a piece may change between when it is joined.
func family(k event.Kind) event.Kind {
	switch k {
	case event.Asystole:
		return event.Pause
	case event.VentricularFibrillation:
		return event.VentricularTachycardia
	}
	return k
}
