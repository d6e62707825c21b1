package fsmtest

import (
	"bytes"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Ask brings q up to date, registers it and posts the CUT that starts its clock.
func (l *Ledger) Ask(q *record.Query) record.Hash {
	l.T.Helper()
	if l.State.Has(fsm.TallyRecords) {
		if l.State.SetSubject("querier/dr-a", q); q.Cohort != "" {
			q.Batch, q.Tally = l.State.LastBatch(), l.State.LastTally()
		}
	}
	res, err := l.Post("querier/dr-a", q)
	if err != nil {
		l.T.Fatalf("ask: %v", err)
	}
	l.Cut(20)
	return res.Query
}

// Query returns the state of a query.
func (l *Ledger) Query(id record.Hash) *fsm.Query {
	l.T.Helper()
	q, ok := l.State.Query(id)
	if !ok {
		l.T.Fatalf("no query %x", id[:4])
	}
	return q
}

// AnswerRecord returns a gateway's honest answer.
func (l *Ledger) AnswerRecord(id record.Hash, gateway string) *record.Answer {
	return l.AnswerWithout(id, gateway, 0)
}

// AnswerWithout is like [Ledger.AnswerRecord] for a gateway that has nothing of some patients, for a cause.
func (l *Ledger) AnswerWithout(id record.Hash, gateway string, cause record.Cause, lacks ...record.Pseudonym) *record.Answer {
	q := l.Query(id)
	a := &record.Answer{QueryID: id, ProofSystem: q.ProofSystem(), HomeServer: q.HomeServer(gateway)}
	var segments []fsm.Segment
	var own []record.Pseudonym
	for _, x := range q.SegmentsAt(gateway) {
		if slices.Contains(lacks, x.Patient) {
			a.Omissions = append(a.Omissions, record.Omission{Patient: x.Patient, From: x.From, To: x.To, Cause: cause})
		} else {
			segments, own = append(segments, x), record.SortPseudonyms(append(own, x.Patient))
		}
	}
	if len(segments) == 0 && len(lacks) > 0 {
		return &record.Answer{QueryID: id, Outcome: record.DeclinedNoData, HomeServer: a.HomeServer, Omissions: a.Omissions}
	}
	a.Parts = []record.Part{{Ciphertext: Digest("ciphertext", id, gateway), Patients: own}}
	if q.Proven() {
		l.open(q, gateway, a, l.State.Bounds(q, segments))
	}
	if q.Trend() {
		a.Parts = l.trends(q, gateway, a.Parts[0].Patients, l.State.Bounds(q, segments))
	}
	if !q.Proven() && !q.Trend() {
		l.declare(q, a, segments)
	}
	return a
}

// open makes an answer open the bounds, and state the data that resets have lost.
func (l *Ledger) open(q *fsm.Query, gateway string, a *record.Answer, bounds []fsm.Bound) {
	part := &a.Parts[0]
	part.Proof, part.ProofSize = Digest("answer proof", q.ID, gateway), record.ProofSize
	if len(bounds) == 0 { // refused, as it should be
		a.Opened = make([]record.Opened, len(part.Patients))
		return
	}
	part.Patients, a.Opened = nil, fsm.Opened(bounds)
	for _, b := range bounds {
		part.Patients = append(part.Patients, b.Patient)
	}
	if !q.Has(fsm.Stays) {
		return
	}
	for _, x := range l.State.UnstatedOmissions(q, gateway, a) {
		lost := record.Omission{Patient: x.Patient, From: x.From, To: x.To, Cause: record.CauseLost}
		for _, b := range l.State.Bounds(q, []fsm.Segment{x}) {
			lost.To = l.State.Links(q, b)[1].Epoch * record.WindowGrain
		}
		a.Omissions = append(a.Omissions, lost)
	}
	slices.SortStableFunc(a.Omissions, func(a, b record.Omission) int { return bytes.Compare(a.Patient[:], b.Patient[:]) })
}

// declare removes the patients without heartbeats from an answer without proofs, and declares the
// recorded epochs of the others as the query's protocol version requires.
func (l *Ledger) declare(q *fsm.Query, a *record.Answer, segments []fsm.Segment) {
	var in []record.Pseudonym
	for _, p := range a.Parts[0].Patients {
		var spans []record.Span
		for _, x := range segments {
			if x.Patient == p {
				spans = append(spans, x.Span)
			}
		}
		runs := l.wornIn(p, record.Join(spans))
		if len(runs) == 0 {
			continue
		}
		if in = append(in, p); q.Declares() {
			a.Recorded = append(a.Recorded, record.EncodeEpochs(runs))
		}
	}
	if a.Parts[0].Patients = in; in == nil {
		*a = record.Answer{QueryID: a.QueryID, Outcome: record.DeclinedNoData, HomeServer: a.HomeServer, Omissions: a.Omissions}
		return
	}
	for range l.State.CellBounds(q, fsm.Bound{}) {
		if q.Blind() {
			a.Cells = append(a.Cells, uint64(len(in)))
		}
	}
}

// wornIn returns the parts of some spans in which a patient has heartbeats.
func (l *Ledger) wornIn(p record.Pseudonym, spans []record.Span) (runs []record.Span) {
	if l.Worn == nil {
		return spans
	}
	for _, span := range spans {
		for at := span.From; at < span.To; at += record.WindowGrain {
			switch n := len(runs); {
			case !l.Worn(p, at/record.WindowGrain):
			case n > 0 && runs[n-1].To == at:
				runs[n-1].To += record.WindowGrain
			default:
				runs = append(runs, record.Span{From: at, To: at + record.WindowGrain})
			}
		}
	}
	return runs
}

// Finish posts END and a CUT, and returns the size of the checkpoint that a receipt needs.
func (l *Ledger) Finish(id record.Hash) uint64 {
	l.T.Helper()
	switch q := l.Query(id); {
	case q.Phase == fsm.Closed:
	case q.LatestTally() != nil:
		l.Must(l.Verifiers[0], l.EndRecord(id))
	default:
		l.Must(l.Verifiers[0], l.EndOf(record.EndBody{QueryID: id, Outcome: record.OutcomeNoAnswers}))
	}
	return l.Cut(20) + 1
}

// Run takes a query from QUERY to END with all nodes honest.
func (l *Ledger) Run(q *record.Query) (id record.Hash, size uint64) {
	l.T.Helper()
	id = l.Ask(q)
	l.Must(l.Verifiers[0], l.TallyRecord(id))
	l.Cut(20)
	return id, l.Finish(id)
}

// trends returns the parts of an answer to a trend, one for each entry of patients.
func (l *Ledger) trends(q *fsm.Query, gateway string, patients []record.Pseudonym, bounds []fsm.Bound) (parts []record.Part) {
	for i, p := range patients {
		part := record.Part{Ciphertext: Digest("course", q.ID, gateway, p, i), Patients: []record.Pseudonym{p}}
		if q.Proven() && i < len(bounds) {
			chain := fsm.ChainOf(l.State.Links(q, bounds[i]))
			part.Proof, part.ProofSize = chain.Digest(), uint64(len(chain))
		}
		parts = append(parts, part)
	}
	return parts
}
