package fsmtest

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Ask brings q up to date, registers it and posts the CUT that starts its clock.
func (l *Ledger) Ask(q *record.Query) record.Hash {
	l.T.Helper()
	if q.Cohort != "" && l.State.Has(fsm.TallyRecords) {
		q.Batch, q.Tally, q.CohortHash = l.State.LastBatch(), l.State.LastTally(), record.CohortDigest(l.State.PatientsOf(q))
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
	q := l.Query(id)
	own := slices.DeleteFunc(l.Own(gateway), func(p record.Pseudonym) bool { return !slices.Contains(q.Patients, p) || len(q.Record.Spans(p)) == 0 })
	places := l.State.Bounds(q, own)
	if q.Proven() && len(places) > 0 { // omit the patients without data in the window
		own = nil
		for _, b := range places {
			own = append(own, b.Patient)
		}
	}
	_, gw, _ := record.SplitPath(gateway)
	g, _ := l.Cluster.Gateway(gw)
	home, _ := l.State.Cluster().ServerOrSuccessor(g.Server)
	a := &record.Answer{QueryID: id, ProofSystem: record.ProofNone, HomeServer: "server/" + home.ID,
		Parts: []record.Part{{Ciphertext: Digest("ciphertext", id, gateway), Patients: own}}}
	if q.Proven() {
		a.ProofSystem = q.ProofSystem()
		a.Parts[0].Proof, a.Parts[0].ProofSize = Digest("answer proof", id, gateway), record.ProofSize
		if a.Opened = fsm.Opened(places); len(places) == 0 { // refused, as it should be
			a.Opened = make([]record.Opened, len(own))
		}
		a.Omitted, a.Anew = l.State.Omissions(q, gateway, own)
	}
	if q.Course() {
		a.Parts = l.courses(q, gateway, own)
	}
	if !q.Proven() && !q.Course() {
		l.declare(q, a)
	}
	return a
}

// declare removes the patients without heartbeats from an answer without proofs, and declares the
// recorded epochs of the others as the query's protocol version requires.
func (l *Ledger) declare(q *fsm.Query, a *record.Answer) {
	var in []record.Pseudonym
	for _, p := range a.Parts[0].Patients {
		runs := l.wornIn(p, q.Record.Spans(p))
		if len(runs) == 0 {
			continue
		}
		if in = append(in, p); q.Declares() {
			a.Recorded = append(a.Recorded, record.EncodeEpochs(runs))
		}
	}
	if a.Parts[0].Patients = in; in == nil {
		*a = record.Answer{QueryID: a.QueryID, Outcome: record.DeclinedNoData, HomeServer: a.HomeServer}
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

// courses returns the parts of an answer to a course, one for each patient.
func (l *Ledger) courses(q *fsm.Query, gateway string, patients []record.Pseudonym) (parts []record.Part) {
	for _, p := range patients {
		part := record.Part{Ciphertext: Digest("course", q.ID, gateway, p), Patients: []record.Pseudonym{p}}
		if q.Proven() {
			chain := fsm.ChainOf(l.State.Links(q, p))
			part.Proof, part.ProofSize = chain.Digest(), uint64(len(chain))
		}
		parts = append(parts, part)
	}
	return parts
}
