package fsm

import (
	"cmp"
	"slices"

	"statnet/chain/record"
)

// Reason says why a result lacks a part of a patient's time. Its values appear in JSON output.
type Reason string

// Reasons of a [Missing] part.
const (
	GatewaySilent   Reason = "gateway_silent"   // it did not answer in time
	GatewayExcluded Reason = "gateway_excluded" // it declined, its answer was rejected, or it is suspended or removed
	DataLost        Reason = "data_lost"
	NotCommitted    Reason = "not_committed" // or not imported yet
	Erased          Reason = "erased"
	Suppressed      Reason = "suppressed" // by disclosure control
	NoRight         Reason = "no_right"
	BeforeUpgrade   Reason = "before_upgrade" // see [record.BeforeUpgrade]
)

// Missing is a part of a stay that a result lacks.
type Missing struct {
	Segment
	Reason Reason
}

// Missing returns what the result of q lacks, sorted by patient and time. The parts do not overlap.
// Time in which a patient wore no patch, or was not admitted, is not missing.
//
// The answers of q must be loaded. first is the attempt that q repeats, with its answers loaded, or
// nil. It supplies the reason of the gaps that stand for what the first attempt lacked.
func (q *Query) Missing(first *Query) (out []Missing) {
	earlier := map[record.Pseudonym][]Missing{}
	if first != nil {
		for _, m := range first.Missing(nil) {
			earlier[m.Patient] = append(earlier[m.Patient], m)
		}
	}
	closed := record.Subtract(q.Record.Window(), Windows(q.Record)...)
	for _, p := range q.Patients {
		var own missingParts
		stays := slices.Clone(q.Record.StaysOf(p))
		slices.SortStableFunc(stays, func(a, b record.Stay) int { return cmp.Compare(b.Access, a.Access) }) // the ledger's reasons come first
		for _, stay := range stays {
			q.addMissing(&own, stay, earlier[p], closed)
		}
		slices.SortFunc(own, func(a, b Missing) int { return cmp.Compare(a.From, b.From) })
		out = append(out, own...)
	}
	return out
}

// addMissing adds what the result lacks of one stay. closed are the closed cells of a profile.
func (q *Query) addMissing(to *missingParts, stay record.Stay, earlier []Missing, closed []record.Span) {
	whole := Segment{Patient: stay.Patient, Gateway: q.settings().gatewayOf(stay), Span: stay.Span()}
	switch {
	case stay.Access == record.NotAdmitted || whole.Gateway == "":
		return
	case stay.Access == record.NoRight:
		to.add(whole, whole.Span, NoRight)
	case stay.Access == record.BeforeUpgrade:
		to.add(whole, whole.Span, BeforeUpgrade)
	case !q.settings().answers(whole.Gateway):
		to.add(whole, whole.Span, GatewayExcluded)
	}
	covered := q.Record.Covered(stay)
	for _, span := range covered {
		q.addUnanswered(to, whole, span)
	}
	for _, gap := range slices.Concat(record.Subtract(whole.Span, covered...), closed) {
		for _, m := range earlier {
			to.add(whole, gap.Intersect(m.Span), m.Reason)
		}
		to.add(whole, gap, Suppressed)
	}
}

// addUnanswered adds what the gateway's answer lacks of a span about which it was asked.
func (q *Query) addUnanswered(to *missingParts, stay Segment, span record.Span) {
	switch a := q.Answers[stay.Gateway]; {
	case a == nil:
		to.add(stay, span, GatewaySilent)
	case a.Reason == record.DeclinedImporting.Exclusion():
		to.add(stay, span, NotCommitted)
	case !a.Stands():
		to.add(stay, span, GatewayExcluded)
	default:
		for _, o := range a.Record.OmissionsOf(stay.Patient) {
			if reason, missing := omissionReasons[o.Cause]; missing {
				to.add(stay, span.Intersect(o.Span()), reason)
			}
		}
	}
}

// omissionReasons lacks [record.CauseNoBeats], which stands for time without heartbeats.
var omissionReasons = map[record.Cause]Reason{record.CauseLost: DataLost, record.CauseErased: Erased, record.CauseNotCommitted: NotCommitted}

// missingParts collects what a result lacks of one patient.
type missingParts []Missing

// add adds the part of a span that lies in the stay and has no reason yet.
func (m *missingParts) add(stay Segment, span record.Span, reason Reason) {
	known := make([]record.Span, len(*m))
	for i, x := range *m {
		known[i] = x.Span
	}
	for _, rest := range record.Subtract(span.Intersect(stay.Span), known...) {
		*m = append(*m, Missing{Segment{Patient: stay.Patient, Gateway: stay.Gateway, Span: rest}, reason})
	}
}
