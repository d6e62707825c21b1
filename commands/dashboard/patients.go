package dashboard

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/internal/report"
	"statnet/stat"
)

// patient is one patient's course, joined with the doctor's own names and readings.
type patient struct {
	person
	report.Holter
	Open  report.CourseFinding // the finding of the course without the events that are known or read
	Found []found              // most urgent first
}

// found groups a patient's events of one kind that need a look.
type found struct {
	Kind    event.Kind
	Events  []stat.Event // most urgent first
	Reading *reading     // the last one; may be nil
	Known   bool         // names.csv declares it
	Pinned  bool         // neither names.csv nor a reading moves it down
}

// settles reports whether one of the finding's events is already known or read.
func (f found) settles(e stat.Event) bool { return !f.Pinned && (f.Known || f.Reading.covers(e)) }

// isRead reports whether the reading covers all of the finding's events.
func (f found) isRead() bool {
	return !slices.ContainsFunc(f.Events, func(e stat.Event) bool { return !f.Reading.covers(e) })
}

// isSettled reports whether none of the finding's events is new.
func (f found) isSettled() bool { return !f.Pinned && (f.Known || f.isRead()) }

// pinned reports whether findings of a kind always stay among those to look at. Unread time is a
// finding only when the signal has ended.
func pinned(k event.Kind) bool {
	return k == event.VentricularFibrillation || k == event.Asystole || k == event.VentricularTachycardia || k.Unread()
}

func patientOf(c stat.PatientCourse, who person, read []reading, from, to time.Time) patient {
	p := patient{person: who, Holter: report.HolterOf(c, from, to)}
	events := slices.Clone(p.Finding.Events)
	if p.Finding.Mean != nil {
		events = append(events, *p.Finding.Mean)
	}
	for _, e := range events {
		if p.found(e.Kind) == nil {
			p.Found = append(p.Found, found{Kind: e.Kind, Reading: findReading(read, c.Patient, findingKey(e.Kind)),
				Known: e.Kind == event.Irregular && who.hasKnownAF(), Pinned: pinned(e.Kind)})
		}
		f := p.found(e.Kind)
		f.Events = append(f.Events, e)
	}
	settled := map[stat.Event]bool{}
	for _, f := range p.Found {
		for _, e := range f.Events {
			settled[e] = f.settles(e)
		}
	}
	p.Settled = func(e stat.Event) bool { return settled[e] }
	c.Events = slices.DeleteFunc(slices.Clone(c.Events), p.Settled)
	c.EventTotals = slices.DeleteFunc(slices.Clone(c.EventTotals), func(t stat.EventTotal) bool {
		f := p.found(t.Kind)
		return f != nil && f.isSettled()
	})
	p.Open = report.FindingOf(c, to.Sub(from))
	return p
}

// found returns the patient's finding of a kind; nil if there is none.
func (p patient) found(k event.Kind) *found {
	if i := slices.IndexFunc(p.Found, func(f found) bool { return f.Kind == k }); i >= 0 {
		return &p.Found[i]
	}
	return nil
}

// Title returns the patient's name, or the pseudonym if the name is unknown.
func (p patient) Title() string { return cmp.Or(p.Name, p.Patient) }

// About returns the patient's age and place.
func (p patient) About() string { return joinDetails(p.person.age(p.To), p.Place) }

// Whole returns the details that identify the patient, also in print.
func (p patient) Whole() string {
	age := p.person.age(p.To)
	if age != "" && !strings.HasSuffix(age, p.Born) {
		age += ", born " + p.Born
	}
	id := p.Patient
	if p.Name == "" {
		id = ""
	}
	return joinDetails(age, p.Place, id)
}

func joinDetails(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " · ")
}

// Groups of patients, in their order.
const (
	lookFirst = iota
	unjudged
	nothingNew
)

func (p patient) group() int {
	switch {
	case len(p.Open.Events) > 0, p.Finding.Mean != nil && !p.Settled(*p.Finding.Mean):
		return lookFirst
	case p.Open.Unjudged:
		return unjudged
	}
	return nothingNew
}

// byUrgency orders patients by what is new, then by what is known or read, then by name.
func byUrgency(a, b patient) int {
	return cmp.Or(a.Open.Compare(b.Open), a.Finding.Compare(b.Finding), strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), compareNatural(a.Patient, b.Patient))
}
