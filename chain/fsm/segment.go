package fsm

import (
	"slices"

	"statnet/chain/record"
)

// Segment is the time of one patient about which a query asks one gateway:
//
//	stay ∩ membership in the cohort ∩ window, without what the querier may not read and without the gaps
//
// The asked gateways, the size and content of their answers, the sums that disclosure control audits
// and the parts that a result lacks all derive from the segments.
type Segment struct {
	Patient record.Pseudonym
	Gateway string // path; empty if no gateway holds the patient, which occurs only before [Stays]
	record.Span
}

// segmentsOf returns a patient's segments, oldest first. It is the only place that defines them.
func (cfg *settings) segmentsOf(q *record.Query, p record.Pseudonym) (out []Segment) {
	for _, stay := range q.StaysOf(p) {
		for _, span := range q.Covered(stay) {
			out = append(out, Segment{Patient: p, Gateway: cfg.gatewayOf(stay), Span: span})
		}
	}
	return out
}

// gatewayOf returns the path of a stay's gateway.
func (cfg *settings) gatewayOf(stay record.Stay) string {
	if stay.Gateway != "" {
		return gatewayPath(stay.Gateway)
	}
	return cfg.placements[stay.Patient].gateway
}

// gatewaysOf returns the gateways of the stays that a query covers, including those that its gaps
// suppress entirely, sorted.
func (cfg *settings) gatewaysOf(q *record.Query, patients ...record.Pseudonym) (paths []string) {
	for _, p := range patients {
		for _, stay := range q.StaysOf(p) {
			if path := cfg.gatewayOf(stay); stay.Covered() && path != "" {
				paths = append(paths, path)
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// answers reports whether a gateway may answer queries: it is in the roster and not suspended.
func (cfg *settings) answers(gateway string) bool {
	_, member := cfg.homeServer[gateway]
	_, suspended := cfg.suspended[gateway]
	return member && !suspended
}

// Segments returns the query's segments, sorted by patient and time. They include those at gateways
// that are not asked; see [Query.NotAsked].
func (q *Query) Segments() (out []Segment) {
	cfg := q.settings()
	for _, p := range q.Patients {
		out = append(out, cfg.segmentsOf(q.Record, p)...)
	}
	return out
}

// AnswerableStays returns the segments that the query would have without its gaps, at gateways that may
// answer. Disclosure control plans the gaps within them.
func (q *Query) AnswerableStays() []Segment {
	whole, rec := *q, *q.Record
	whole.Record, rec.Without = &rec, nil
	return slices.DeleteFunc(whole.Segments(), func(x Segment) bool { return !q.settings().answers(x.Gateway) })
}

// SegmentsAt returns one gateway's part of [Query.Segments]. Its cost does not grow with the cohort.
func (q *Query) SegmentsAt(gateway string) (out []Segment) {
	cfg := q.settings()
	patients, id := intersect(cfg.patients[gateway], q.Patients), gatewayID(gateway)
	for _, stay := range q.Record.Stays {
		if stay.Gateway == id {
			patients = append(patients, stay.Patient)
		}
	}
	for _, p := range record.SortPseudonyms(patients) {
		for _, x := range cfg.segmentsOf(q.Record, p) {
			if x.Gateway == gateway {
				out = append(out, x)
			}
		}
	}
	return out
}

// AnsweredSegments returns the segments that a gateway's answer is about: those of its patients, unless it
// withholds them.
func (q *Query) AnsweredSegments(gateway string, a *record.Answer) []Segment {
	in := record.SortPseudonyms(a.AllPatients())
	return slices.DeleteFunc(q.SegmentsAt(gateway), func(x Segment) bool { return !contains(in, x.Patient) || a.Withholds(x.Patient, x.Span) })
}

// summedSegments returns the segments of the accepted answers, by gateway.
func (q *Query) summedSegments() (out []Segment) {
	for _, gateway := range q.AcceptedGateways() {
		out = append(out, q.AnsweredSegments(gateway, q.Answers[gateway].Record)...)
	}
	return out
}

// unsummedTime returns [record.TallyBody.Without] for the loaded answers: the segments that are not in the
// sum although their patient is, because she also stayed at another gateway or at another time.
func (q *Query) unsummedTime() (out []record.Gap) {
	if !q.Proven() || !q.Has(Stays) { // declarations show the content of a sum without proofs
		return nil
	}
	summed := map[Segment]bool{}
	for _, x := range q.summedSegments() {
		summed[x] = true
	}
	cfg := q.settings()
	for _, p := range q.acceptedPatients() {
		for _, x := range cfg.segmentsOf(q.Record, p) {
			if !summed[x] {
				out = append(out, record.Gap{Patient: p, From: x.From, To: x.To})
			}
		}
	}
	return out
}

// SummedSpans returns the time of an included patient that the query's sum is about, from the TALLY
// or else from the accepted answers. Each span lies within one stay.
func (q *Query) SummedSpans() map[record.Pseudonym][]record.Span {
	var without []record.Gap
	if len(q.Tallies) > 0 {
		without = q.Tallies[0].Without
	} else {
		without = q.unsummedTime()
	}
	out := map[record.Pseudonym][]record.Span{}
	for _, p := range q.IncludedPatients() {
		out[p] = q.Record.Spans(p)
	}
	for _, g := range without {
		out[g.Patient] = slices.DeleteFunc(out[g.Patient], g.Span().Contains)
	}
	return out
}

// HomeServer returns the path of a gateway's home server at the QUERY's leaf, or "" if the gateway
// was not a member then.
func (q *Query) HomeServer(gateway string) string { return q.settings().homeServer[gateway] }

// spansOf returns the spans of one patient's segments.
func spansOf(segments []Segment, p record.Pseudonym) (out []record.Span) {
	for _, x := range segments {
		if x.Patient == p {
			out = append(out, x.Span)
		}
	}
	return out
}
