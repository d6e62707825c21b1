package dashboard

import (
	"slices"
	"time"

	"statnet/ecg/event"
)

// subject is what one form reads: a single event, or the events of a kind together.
type subject struct {
	found
	Key     string   // of the single event; else ""
	Targets []review // not empty
}

// alone returns the subject that is one of the finding's events.
func (f found) alone(v review) subject { return subject{f, v.key(), []review{v}} }

// together returns the subject that is all events without a reading of their own, or all events if each has one.
func (f found) together() subject {
	if rest := slices.DeleteFunc(slices.Clone(f.Events), review.hasOwnReading); len(rest) > 0 {
		return subject{found: f, Targets: rest}
	}
	return subject{found: f, Targets: f.Events}
}

// findSubject returns the subject that the fields finding and event of a form name.
func (p patient) findSubject(finding, key string) (s subject, ok bool) {
	for _, f := range p.Found {
		if findingKey(f.Topic) != finding {
			continue
		}
		if key == "" {
			return f.together(), true
		}
		if i := slices.IndexFunc(f.Events, func(v review) bool { return v.key() == key }); i >= 0 {
			return f.alone(f.Events[i]), true
		}
	}
	return s, false
}

// verdicts returns the verdicts that the subject can get. Artefacts are marked one at a time, so that
// no true event moves down unseen among them.
func (s subject) verdicts() []string {
	if k := shortKind(s.Topic.Kind); s.Key != "" && s.Targets[0].Untimed == 0 && (k == event.VentricularTachycardia || k == event.Pause) {
		return []string{confirmed, notSo, cannotTell, artefact}
	}
	return []string{confirmed, notSo, cannotTell}
}

// Revision returns a number that rises with every reading that changes the subject's form.
func (s subject) Revision() (n int) {
	if s.Key != "" {
		return len(s.Targets[0].History)
	}
	for _, v := range s.Events {
		n += len(v.History)
	}
	return n
}

// Verdict returns the verdict that all targets have, or "".
func (s subject) Verdict() string {
	first := s.Targets[0].verdict()
	if slices.ContainsFunc(s.Targets, func(v review) bool { return v.verdict() != first }) {
		return ""
	}
	return first
}

// splitByVerdict returns a subject for each verdict that some targets have.
func (s subject) splitByVerdict() (parts []subject) {
	for _, v := range s.Targets {
		i := slices.IndexFunc(parts, func(p subject) bool { return p.Targets[0].verdict() == v.verdict() })
		if i < 0 {
			i, parts = len(parts), append(parts, subject{found: s.found, Key: s.Key})
		}
		parts[i].Targets = append(parts[i].Targets, v)
	}
	return parts
}

// Note returns the note that a new reading starts from: that of the most urgent target that has one.
func (s subject) Note() string {
	for _, v := range s.Targets {
		if note := v.note(); note != "" {
			return note
		}
	}
	return ""
}

// notes returns all notes on the targets that are in force.
func (s subject) notes() (all []eventNote) {
	for _, v := range s.Targets {
		all = append(all, v.Notes...)
	}
	return all
}

// OtherNotes returns the notes in force beside [subject.Note], such as those on an hour of an episode.
func (s subject) OtherNotes() []eventNote {
	own := s.Note()
	return slices.DeleteFunc(distinctNotes(s.notes()), func(n eventNote) bool { return n.Note == own })
}

// distinctNotes returns the first note with each text, because a verdict repeats the note of its form.
func distinctNotes(all []eventNote) (out []eventNote) {
	for _, n := range all {
		if !slices.ContainsFunc(out, func(o eventNote) bool { return o.Note == n.Note }) {
			out = append(out, n)
		}
	}
	return out
}

// has reports whether a verdict and a note are already in force for all targets.
func (s subject) has(verdict, note string) bool {
	return !slices.ContainsFunc(s.Targets, func(v review) bool {
		if v.Current == nil {
			return verdict != "" || note != "" || len(v.History) > 0
		}
		return v.Current.Verdict != verdict || v.note() != note
	})
}

// newReading returns a reading of the subject, made now.
func (s subject) newReading(patient, reader, verdict, note string) reading {
	r := reading{Patient: patient, Finding: findingKey(s.Topic), Verdict: verdict, Note: note, Reader: reader, Single: s.Key != "", Read: time.Now().UTC().Truncate(time.Second)}
	for _, v := range s.Targets {
		r.Events = append(r.Events, v.Event)
	}
	r.Times = epochsOf(r.Events...)
	return r
}
