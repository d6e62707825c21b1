package dashboard

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/internal/report"
	"statnet/stat"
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
		if findingKey(f.Kind) != finding {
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
	if k := shortKind(s.Kind); s.Key != "" && s.Targets[0].Untimed == 0 && (k == event.VentricularTachycardia || k == event.Pause) {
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

// Note returns the note that a new reading starts from: the last one of the most urgent target that has one.
func (s subject) Note() string {
	for _, v := range s.Targets {
		if len(v.History) > 0 && v.History[0].Note != "" {
			return v.History[0].Note
		}
	}
	return ""
}

// has reports whether a verdict and a note are already in force for all targets.
func (s subject) has(verdict, note string) bool {
	return !slices.ContainsFunc(s.Targets, func(v review) bool {
		if v.Current == nil {
			return verdict != "" || note != "" || len(v.History) > 0
		}
		return v.Current.Verdict != verdict || v.Current.Note != note
	})
}

// newReading returns a reading of the subject, made now.
func (s subject) newReading(patient, reader, verdict, note string) reading {
	r := reading{Patient: patient, Finding: findingKey(s.Kind), Verdict: verdict, Note: note, Reader: reader, Single: s.Key != "", Read: time.Now().UTC().Truncate(time.Second)}
	for _, v := range s.Targets {
		r.Events = append(r.Events, v.Event)
	}
	r.Times = epochsOf(r.Events...)
	return r
}

// readingForm is the form in which a doctor reads a subject.
type readingForm struct {
	subject
	Day                    *day
	Patient, Finding, Name string
	Pane, MaxNote          int
}

func (p patient) form(d *day, s subject, pane int) readingForm {
	return readingForm{subject: s, Day: d, Patient: p.Patient, Finding: findingKey(s.Kind), Name: p.nameSubject(s), Pane: pane, MaxNote: maxNote}
}

// button is one verdict that a doctor can give. Pressing it again withdraws the verdict.
type button struct {
	Title, Value string
	Pressed      bool
}

// Buttons returns the verdicts to choose from.
func (f readingForm) Buttons() (out []button) {
	for _, v := range f.verdicts() {
		b := button{v, v, f.Verdict() == v}
		if b.Pressed {
			b.Value = ""
		}
		out = append(out, b)
	}
	return out
}

// formsUnder returns the forms of a pane: one for each of its events, and one for the events together of
// each kind that it shows first.
func (p patient) formsUnder(d *day, pane report.Pane) (out []readingForm) {
	for _, f := range p.Found {
		for _, v := range f.Events {
			if slices.Contains(pane.Events, v.Event) {
				out = append(out, p.form(d, f.alone(v), pane.Number))
			}
		}
		if len(f.Events) > 1 && slices.Contains(pane.Kinds, f.Kind.String()) {
			if s := f.together(); !s.Targets[0].hasOwnReading() {
				out = append(out, p.form(d, s, pane.Number))
			}
		}
	}
	return out
}

// maxForms bounds the forms of a kind's events without a strip, for each verdict. A day can have
// thousands of pauses; the next ones appear as these are read.
const maxForms = 30

// formList holds the forms of a kind's events that no pane shows.
type formList struct {
	Kind    event.Kind
	Forms   []readingForm
	Omitted int
	Open    bool // the doctor has just read one of them
}

// Count returns the number of the list's events.
func (l formList) Count() int { return len(l.Forms) + l.Omitted }

// formsBeside returns the forms of all events but those that panes show.
func (p patient) formsBeside(d *day, shown []stat.Event, openFinding string) (out []formList) {
	for _, f := range p.Found {
		list, count := formList{Kind: f.Kind, Open: findingKey(f.Kind) == openFinding}, map[string]int{}
		for _, v := range f.Events {
			switch {
			case slices.Contains(shown, v.Event):
			case v.hasOwnReading():
				list.Forms = append(list.Forms, p.form(d, f.alone(v), 0))
			case count[v.verdict()] < maxForms:
				count[v.verdict()]++
				list.Forms = append(list.Forms, p.form(d, f.alone(v), 0))
			default:
				list.Omitted++
			}
		}
		if list.Forms != nil {
			out = append(out, list)
		}
	}
	return out
}
