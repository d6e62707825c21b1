package dashboard

import (
	"net/url"
	"slices"
	"strconv"

	"statnet/roles/querier/report"
	"statnet/stat"
)

// readingForm is the form in which a doctor reads a subject.
type readingForm struct {
	subject
	Finding, Name string
	Action        string // to which its buttons send the page's form
	Moment        string // see [report.Holter.MomentOf]
	MaxNote       int
}

// form returns the form of a subject under a pane, or under none if pane is 0. action is that of the page's form.
func (p patient) form(action url.URL, s subject, pane int) readingForm {
	f := readingForm{subject: s, Finding: findingKey(s.Topic), Name: p.nameSubject(s), MaxNote: maxNote}
	query := action.Query()
	query.Set("finding", f.Finding)
	query.Set("pane", strconv.Itoa(pane))
	query.Set("revision", strconv.Itoa(s.Revision()))
	if s.Key != "" {
		query.Set("event", s.Key)
		f.Moment = p.MomentOf(s.Targets[0].Event)
	}
	action.RawQuery = query.Encode()
	f.Action = action.String()
	return f
}

// NoteField returns the name of the field for a note.
func (f readingForm) NoteField(note string) string { return noteField(f.Finding, f.Key, note) }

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
func (p patient) formsUnder(action url.URL, pane report.Pane) (out []readingForm) {
	for _, f := range p.Found {
		for _, v := range f.Events {
			if slices.Contains(pane.Events, v.Event) {
				out = append(out, p.form(action, f.alone(v), pane.Number))
			}
		}
		if len(f.Events) > 1 && slices.Contains(pane.Kinds, f.Topic.String()) {
			if s := f.together(); !s.Targets[0].hasOwnReading() {
				out = append(out, p.form(action, s, pane.Number))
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
	Topic   stat.Topic
	Forms   []readingForm
	Count   int  // of its events
	Omitted int  // those of them without a form
	Open    bool // the doctor has just read one of them, or has dismissed an event and one of them is next
}

// formsBeside returns the forms of all events but those that panes show.
func (p patient) formsBeside(action url.URL, shown []stat.Event, openFinding string) (out []formList) {
	for _, f := range p.Found {
		list, count := formList{Topic: f.Topic, Open: findingKey(f.Topic) == openFinding}, map[string]int{}
		for _, v := range f.Events {
			if slices.Contains(shown, v.Event) {
				continue
			}
			n := countEvents([]review{v})
			switch list.Count += n; {
			case v.hasOwnReading():
				list.Forms = append(list.Forms, p.form(action, f.alone(v), 0))
			case count[v.verdict()] < maxForms:
				count[v.verdict()]++
				list.Forms = append(list.Forms, p.form(action, f.alone(v), 0))
			default:
				list.Omitted += n
			}
		}
		isNext := func(form readingForm) bool { return p.leadsWith(form.Targets[0].Event) }
		list.Open = list.Open || len(p.Dismissed) > 0 && slices.ContainsFunc(list.Forms, isNext)
		if list.Forms != nil {
			out = append(out, list)
		}
	}
	return out
}
