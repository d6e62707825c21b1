package disclosure

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// presence holds the verifiers' knowledge of the recorded epochs of a query's patients in its
// window. It is the only place in which the audits of queries with and without proofs differ.
type presence struct {
	known    bool // false before any gateway has declared its epochs
	asked    Sum  // the stays for which a gateway can be asked, whatever the query's gaps
	recorded Sum  // epochs with heartbeats
	idle     Sum  // epochs without any
	possible Sum  // epochs that an answer may contain: the recorded ones, and those still undeclared
}

// presenceOf reads the commitments that were accepted before q or, without proofs, the declarations
// in the loaded answers of the given attempts. An attempt may be nil.
func (x *Planner) presenceOf(s *fsm.State, q *fsm.Query, attempts ...*fsm.Query) (presence, error) {
	out := presence{known: q.Proven(), asked: Sum{}, recorded: Sum{}, idle: Sum{}, possible: Sum{}}
	if q.Proven() && !x.hasCommitments(s, q) {
		return out, ErrBehind
	}
	for _, stay := range q.AnswerableStays() {
		p, possible := stay.Patient, []Span{epochsOf(stay.Span)}
		out.asked.Add(p, possible[0])
		if q.Proven() {
			runs, conclusive, err := x.committedSpans(s, q, p, stay.Span)
			if err != nil {
				return out, err
			}
			out.recorded.set(p, union(out.recorded[p], runs))
			out.idle.set(p, union(out.idle[p], minus([]Span{conclusive}, runs)))
			possible = runs
		}
		out.possible.set(p, union(out.possible[p], possible))
	}
	for _, attempt := range attempts {
		if attempt == nil {
			continue
		}
		if out.dropWithheld(attempt); attempt.Declares() {
			out.addDeclarations(attempt)
		}
	}
	return out, nil
}

// dropWithheld removes the segments of which a gateway has stated that it has nothing, as after an
// erasure. The release history keeps their epochs, so a plan must suppress other patients to cover them.
func (k *presence) dropWithheld(answered *fsm.Query) {
	for gateway, a := range answered.Answers {
		if !a.Stands() || len(a.Record.Omissions) == 0 {
			continue
		}
		summed := answered.AnsweredSegments(gateway, a.Record)
		for _, x := range answered.SegmentsAt(gateway) {
			if !slices.Contains(summed, x) {
				k.possible.set(x.Patient, minus(k.possible[x.Patient], []Span{epochsOf(x.Span)}))
			}
		}
	}
}

// addDeclarations adds the declarations in the answers to a query. A patient without a declaration
// contributes nothing, but does not count as idle: the gateway may have heartbeats that it did not
// deliver.
func (k *presence) addDeclarations(answered *fsm.Query) {
	k.known = true
	declared := sumOf(answered.Declared())
	for _, p := range answered.Patients {
		undeclared := minus(spansOf(answered.Record, p), declared[p])
		k.possible.set(p, minus(k.possible[p], undeclared))
		if declared[p] != nil {
			k.recorded.set(p, union(k.recorded[p], declared[p]))
			k.idle.set(p, minus(union(k.idle[p], undeclared), k.recorded[p]))
		}
	}
}

// ErrBehind reports that the index lacks commitments that were accepted before a query.
var ErrBehind = errors.New("the commitments of a BATCH have not been fetched yet")

// hasCommitments reports whether the index has every BATCH before q. A query from before ledger
// protocol version 5 does not name its BATCH.
func (x *Planner) hasCommitments(s *fsm.State, q *fsm.Query) bool {
	at, begun := x.commitments.At()
	return begun && at >= cmp.Or(q.Record.Batch, s.LastBatch())
}

// committedSpans returns the runs of the commitments that q opens in a span of one stay; see
// samples.Index.Recorded.
func (x *Planner) committedSpans(s *fsm.State, q *fsm.Query, p record.Pseudonym, span record.Span) (runs []Span, conclusive Span, err error) {
	all, known, err := x.commitments.Recorded(s.ChainOfSpan(q, p, span), record.Span(epochsOf(span)), q.Leaf)
	if err != nil {
		return nil, Span{}, fmt.Errorf("read the committed epochs of a patient: %w", err)
	}
	runs = make([]Span, len(all))
	for i, r := range all {
		runs[i] = Span(r)
	}
	return runs, Span(known), nil
}

// spansOf returns the epochs that a query covers for a patient: one span for each segment.
func spansOf(q *record.Query, p record.Pseudonym) (out []Span) {
	for _, s := range q.Spans(p) {
		out = append(out, epochsOf(s))
	}
	return out
}

// windowsOf returns one window for each sum that the result of q releases. A profile has one for
// each open cell, and any other query has its own window.
func windowsOf(q *record.Query) (out []Span) {
	for _, w := range fsm.Windows(q) {
		out = append(out, epochsOf(w))
	}
	return out
}

// sumOf decodes declared epochs into a [Sum].
func sumOf(declared map[record.Pseudonym]record.Epochs) Sum {
	out := make(Sum, len(declared))
	for p, epochs := range declared {
		for _, s := range epochs.Spans() {
			out.Add(p, epochsOf(s))
		}
	}
	return out
}
