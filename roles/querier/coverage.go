package querier

import (
	"fmt"
	"maps"
	"slices"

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

// covered returns the requested time that is not missing.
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
func (c coverage) parts(isOfStudy bool) (out []report.MissingPart) {
	for _, t := range c {
		for _, m := range t.missing {
			part := report.MissingPart{Patient: t.id, Gateway: trimRole(m.Gateway), From: unixTime(m.From), To: unixTime(m.To), Reason: string(m.Reason),
				IsOfStudy: isOfStudy}
			switch m.Reason {
			case unprovable:
				part.Reason, part.Unprovable = string(fsm.NotCommitted), true
			case report.InvalidProof, report.RejectedAnswer:
				part.Reason, part.Rejection = string(fsm.GatewayExcluded), string(m.Reason)
			default:
			}
			out = append(out, part)
		}
	}
	return out
}

// shortfall describes what a result lacks, or returns nil if it lacks nothing. It makes no claim about
// the remaining time, in which the patients need not have been recorded.
func (c coverage) shortfall(suppressed *report.LeftOut, isOfStudy bool) *report.Shortfall {
	parts := c.parts(isOfStudy)
	if len(parts) == 0 {
		return nil
	}
	all := slices.Collect(maps.Values(c))
	s := &report.Shortfall{Title: "Partial result: lacks " + describeLack(all, isOfStudy) + "."}
	for _, t := range all {
		s.RequestedSeconds += secondsOf(t.requested)
		s.CoveredSeconds += secondsOf(t.covered())
	}
	if s.SetMissing(parts); suppressed != nil {
		s.Text += " " + suppressed.Title()
	}
	return s
}

// describeLack says for how many patients all of their time is missing, and for how many a part of it.
func describeLack(all []patientTime, isOfStudy bool) string {
	var requested, partly []uint64 // seconds of each patient who lacks a part
	wholly := 0
	for _, t := range all {
		switch asked, covered := secondsOf(t.requested), secondsOf(t.covered()); {
		case len(t.missing) == 0:
		case covered == 0:
			wholly++
		default:
			requested = append(requested, asked)
			partly = append(partly, asked-covered)
		}
	}
	patients := report.CountPatients(len(all))
	switch {
	case len(partly) == 0:
		return fmt.Sprintf("%d of %s", wholly, patients)
	case isOfStudy:
		return fmt.Sprintf("all or part of the recordings of %d of %s", wholly+len(partly), patients)
	case wholly > 0:
		return fmt.Sprintf("%d of %s, and %s for %d more", wholly, patients, report.FormatRange(partly), len(partly))
	case len(partly) == len(all) && slices.Min(requested) == slices.Max(requested):
		return fmt.Sprintf("%s of the %s requested", report.FormatRange(partly), report.FormatSeconds(requested[0]))
	}
	return fmt.Sprintf("%s for %d of %s", report.FormatRange(partly), len(partly), patients)
}
