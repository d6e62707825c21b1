package querier

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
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

// unprovable replaces [fsm.NotCommitted] for time that can never be committed. The output keeps the
// released reason; see [coverage.parts].
const unprovable fsm.Reason = "unprovable"

// markUnprovable returns the missing parts of a query, with the reason [unprovable] for those that no
// wait can bring. The ledger refuses an epoch that has expired, that precedes its gateway's newest one,
// or that a BATCH has refused before.
func (q *Querier) markUnprovable(ctx context.Context, query *fsm.Query, missing []fsm.Missing) []fsm.Missing {
	isOmitted := func(m fsm.Missing) bool {
		a := query.Answers[m.Gateway]
		return m.Reason == fsm.NotCommitted && a != nil && a.Stands()
	}
	omitted := slices.DeleteFunc(slices.Clone(missing), func(m fsm.Missing) bool { return !isOmitted(m) })
	if !query.Proven() || len(omitted) == 0 {
		return missing
	}
	expired := time.UnixMilli(int64(query.T0)).Add(-fsm.MaxSampleAge)
	heads := q.headsBefore(ctx, query, omitted)
	refused := q.refusedBefore(query, omitted)
	isPending := func(m fsm.Missing) bool {
		end := unixTime(m.To)
		return end.After(expired) && end.After(heads[m.Gateway].Through) && m.To > refused[m.Gateway]
	}
	// A gateway that declines because its last epoch is still open omits its committed time too.
	overstates := map[string]bool{}
	for _, m := range omitted {
		if isPending(m) && query.Answers[m.Gateway].Decision != fsm.Accepted {
			overstates[m.Gateway] = true
		}
	}
	var out []fsm.Missing
	for _, m := range missing {
		switch end := refused[m.Gateway]; {
		case !isOmitted(m), overstates[m.Gateway]:
		case !isPending(m):
			m.Reason = unprovable
		case m.From < end: // only its beginning was refused
			lost := m
			lost.To, lost.Reason = end, unprovable
			out = append(out, lost)
			m.From = end
		}
		out = append(out, m)
	}
	return out
}

// refusedBefore returns, by gateway, the time in Unix seconds up to which BATCHes had refused the
// parts before a query. The state has only a gateway's newest refusal. One that follows the query
// does not count, because earlier epochs may have been accepted in between.
func (q *Querier) refusedBefore(query *fsm.Query, parts []fsm.Missing) map[string]uint64 {
	ends := map[string]uint64{}
	var at uint64
	q.Ledger.View(func(s *fsm.State) {
		at = s.LastBatch()
		for _, m := range parts {
			for from := max(m.From, ends[m.Gateway]); from < m.To; from += record.WindowGrain {
				if _, refused := s.RefusedSample(m.Gateway, from/record.WindowGrain); !refused {
					break
				}
				ends[m.Gateway] = from + record.WindowGrain
			}
		}
	})
	for at > query.Leaf && len(ends) > 0 {
		batch, err := samples.Reader{Leaf: q.Ledger.Leaf}.Batch(at)
		if err != nil {
			q.Log.Debug("cannot read which SAMPLEs were refused", "err", err)
			return nil
		}
		for _, r := range batch.Refused {
			delete(ends, r.Gateway)
		}
		at = batch.Previous
	}
	return ends
}

// headsBefore returns how far the gateways of the parts had committed before a query. It may omit a
// gateway that had passed none of its parts, and omits all if the BATCHes cannot be read.
func (q *Querier) headsBefore(ctx context.Context, query *fsm.Query, parts []fsm.Missing) map[string]samples.Head {
	var gateways []string
	earliest := query.Record.To
	for _, m := range parts {
		gateways = append(gateways, m.Gateway)
		earliest = min(earliest, m.To)
	}
	var batch uint64
	q.Ledger.View(func(s *fsm.State) { batch = s.LastBatch() })
	ctx, cancel := context.WithTimeout(ctx, paceTimeout)
	defer cancel()
	read, asked := q.sampleReader(ctx), time.UnixMilli(int64(query.T0))
	var heads map[string]samples.Head
	batch, err := read.Before(query.Leaf, batch)
	if err == nil {
		heads, err = read.Heads(batch, unique(gateways), asked, asked.Sub(unixTime(earliest)))
	}
	if err != nil {
		q.Log.Debug("cannot read how far gateways have committed", "err", err)
	}
	return heads
}
