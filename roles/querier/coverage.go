package querier

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
)

// coverage says for each patient with a stay in a window what a query requests and its result lacks.
type coverage map[record.Pseudonym]patientTime

// patientTime is one patient's entry in a [coverage].
type patientTime struct {
	id        string
	requested []record.Span // her stays, joined
	missing   []fsm.Missing // parts of them, ascending
}

// newCoverage returns the coverage of a result that is about the segments and lacks the missing parts.
func (q *Querier) newCoverage(segments []fsm.Segment, missing []fsm.Missing) coverage {
	c := coverage{}
	for _, x := range segments {
		if x.Gateway != "" {
			c.add(x.Patient, patientTime{requested: []record.Span{x.Span}})
		}
	}
	for _, m := range missing {
		c.add(m.Patient, patientTime{requested: []record.Span{m.Span}, missing: []fsm.Missing{m}})
	}
	q.Ledger.View(func(s *fsm.State) {
		for p, t := range c {
			t.id = patientID(s, p)
			c[p] = t
		}
	})
	return c
}

// patientID returns the id by which the policy has named a patient.
func patientID(s *fsm.State, p record.Pseudonym) string {
	if id, ok := s.PatientID(p); ok {
		return id
	}
	return "an unknown patient"
}

// add adds to a patient's entry. Its missing parts must follow those that the entry has; one that
// continues the last is joined with it.
func (c coverage) add(p record.Pseudonym, more patientTime) {
	t := c[p]
	t.id, t.requested = more.id, record.Join(append(t.requested, more.requested...))
	for _, m := range more.missing {
		if n := len(t.missing) - 1; n >= 0 && t.missing[n].To == m.From && t.missing[n].Gateway == m.Gateway && t.missing[n].Reason == m.Reason {
			t.missing[n].To = m.To
		} else {
			t.missing = append(t.missing, m)
		}
	}
	c[p] = t
}

// join adds the coverage of a later window.
func (c coverage) join(later coverage) {
	for p, t := range later {
		c.add(p, t)
	}
}

// covered returns the requested time that the result has.
func (t patientTime) covered() (out []record.Span) {
	holes := make([]record.Span, len(t.missing))
	for i, m := range t.missing {
		holes[i] = m.Span
	}
	for _, span := range t.requested {
		out = append(out, record.Subtract(span, holes...)...)
	}
	return out
}

func secondsOf(spans []record.Span) (n uint64) {
	for _, s := range spans {
		n += s.To - s.From
	}
	return n
}

// parts returns the missing parts for a reader, in no order.
func (c coverage) parts() (out []report.MissingPart) {
	for _, t := range c {
		for _, m := range t.missing {
			part := report.MissingPart{Patient: t.id, Gateway: trimRole(m.Gateway), From: unixTime(m.From), To: unixTime(m.To), Reason: string(m.Reason)}
			if m.Reason == unprovable {
				part.Reason, part.Unprovable = string(fsm.NotCommitted), true
			}
			out = append(out, part)
		}
	}
	return out
}

// shortfall describes what is covered of a window and what is missing, or returns nil if nothing is.
func (c coverage) shortfall(w Window, suppressed *report.LeftOut) *report.Shortfall {
	parts := c.parts()
	if len(parts) == 0 {
		return nil
	}
	s, all := &report.Shortfall{}, slices.Collect(maps.Values(c))
	first, alike := all[0].covered(), true
	for _, t := range all {
		covered := t.covered()
		s.RequestedSeconds, s.CoveredSeconds = s.RequestedSeconds+secondsOf(t.requested), s.CoveredSeconds+secondsOf(covered)
		alike = alike && slices.Equal(covered, first) && slices.Equal(t.requested, all[0].requested)
	}
	if !alike || len(first) == 0 {
		s.Title = "Partial result: covers " + describeGroups(all, uint64(w.To-w.From)) + "."
	} else {
		s.Title = fmt.Sprintf("Partial result: covers %s of the %s requested.", report.FormatSeconds(secondsOf(first)), report.FormatSeconds(secondsOf(all[0].requested)))
		if len(first) == 1 {
			s.Text = "That is " + report.FormatWindow(unixTime(first[0].From), unixTime(first[0].To)) + "."
		}
	}
	if s.SetMissing(parts); suppressed != nil {
		s.Text += " " + suppressed.Title()
	}
	return s
}

// describeGroups says for how many patients all, some and none of their time in a window of so many
// seconds is covered.
func describeGroups(all []patientTime, window uint64) string {
	var whole, some []uint64
	none := 0
	for _, t := range all {
		switch covered := secondsOf(t.covered()); {
		case len(t.missing) == 0:
			whole = append(whole, covered)
		case covered == 0:
			none++
		default:
			some = append(some, covered)
		}
	}
	var parts []string
	of := " of " + report.CountPatients(len(all))
	add := func(n int, time string) { parts, of = append(parts, fmt.Sprintf("%s for %d%s", time, n, of)), "" }
	switch {
	case len(whole) == 0:
	case slices.Min(whole) < window:
		add(len(whole), "the whole stay")
	default:
		add(len(whole), report.FormatSeconds(window))
	}
	switch {
	case len(some) == 0:
	case len(whole) == 0:
		add(len(some), report.FormatRange(some)+" of "+report.FormatSeconds(window))
	default:
		add(len(some), report.FormatRange(some))
	}
	if none > 0 {
		add(none, "nothing")
	}
	return strings.Join(parts, ", ")
}
