package fsm

import (
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/stat"
)

// A profile is one question about the course of one to three days. Its record names the
// cells that it opens, and the others never leave a gateway. Each open cell must meet
// what an hour asked alone would:
//
//	grain            its edges, when it is registered
//	budget           it counts as one question for each open cell
//	minimum cohort   verifiers count the patients with heartbeats in each cell, by their
//	                 commitments or declarations; if an open one has some, but too few,
//	                 nothing is decrypted, and the query comes again without that cell

// Profile reports whether the query is one.
func (q *Query) Profile() bool { return q.Record.Statistic == string(stat.Profile) }

// knowsRhythm refuses what gateways cannot answer, or not prove, yet.
func (s *State) knowsRhythm(q *record.Query) error {
	question, err := stat.ParseQuestion(q.Statistic, q.Params)
	switch {
	case err != nil || !question.NeedsRhythm():
		return nil // decide says what is wrong
	case s.ProofSystem() == record.ProofGroth16:
		return refuse(Unsupported, "QUERY: the keys of the proofs cannot show the rhythm; statnet ceremony run makes new ones")
	}
	return nil
}

// profile checks the cells of a profile and returns how many it opens.
func (g grant) profile(question stat.Question, q *record.Query) (open int, err error) {
	cells, err := stat.Cells(int64(q.From), int64(q.To))
	if err != nil {
		return 0, policy("P0", "%v", err)
	}
	if question.Cells>>len(cells) != 0 {
		return 0, refuse(Malformed, "QUERY: opens cells behind the end of its window")
	}
	if question.Rhythm && len(q.Pseudonyms) != 1 {
		return 0, policy("P2", "the irregular time of each cell is shown of one named patient only")
	}
	for i, c := range cells {
		if question.Cells>>i&1 == 0 {
			continue
		}
		open++
		if !g.onGrain(&record.Query{From: uint64(c.From), To: uint64(c.To)}) {
			return 0, policy("P4", "cells of %s do not begin and end at a multiple of %s", time.Duration(c.To-c.From)*time.Second, g.Grain)
		}
	}
	return open, nil
}

// cells lists the cells of a profile and the mask of the open ones; none for every other
// question.
func (q *Query) cells() ([]stat.Window, uint32) {
	question, err := stat.ParseQuestion(q.Record.Statistic, q.Record.Params)
	if err != nil || question.Statistic != stat.Profile {
		return nil, 0
	}
	cells, err := stat.Cells(int64(q.Record.From), int64(q.Record.To))
	if err != nil {
		return nil, 0 // refused before
	}
	return cells, question.Cells
}

// CellPatients adds up how many patients of the accepted answers have heartbeats in each
// cell of a profile; nil for every other question.
func (q *Query) CellPatients() []uint64 {
	if len(q.Tallies) > 0 {
		return q.Tallies[0].Cells
	}
	return q.answeredCells()
}

func (q *Query) answeredCells() []uint64 {
	cells, _ := q.cells()
	if cells == nil {
		return nil
	}
	out := make([]uint64, len(cells))
	for _, a := range q.Answers {
		if a.Decision != Accepted {
			continue
		}
		for i, n := range a.Record.Cells { // before rules 6
			out[i] += n
		}
		for _, epochs := range a.Record.Recorded {
			runs := epochs.Spans()
			for i, w := range cells {
				if slices.ContainsFunc(runs, func(run record.Span) bool { return !run.Cut(spanOf(w)).Empty() }) {
					out[i]++
				}
			}
		}
	}
	return out
}

// smallIn reports whether an open cell is about somebody, but too few.
func (q *Query) smallIn(cells []uint64) bool {
	_, open := q.cells()
	for i, n := range cells {
		if open>>i&1 != 0 && n > 0 && n < q.Minimum {
			return true
		}
	}
	return false
}

// CellPatients counts, for a TALLY of the answers taken, the patients in each cell of a profile: with
// proofs those of whom something was committed to in it, else those whom the ANSWERs say.
func (s *State) CellPatients(q *Query) []uint64 {
	out := q.answeredCells()
	if !q.Proven() {
		return out
	}
	cells, _ := q.cells()
	for i, w := range cells {
		out[i] = uint64(len(s.dataWithin(spanOf(w), q.Leaf, q.acceptedPatients())))
	}
	return out
}

// Windows are those whose sums an answer shows: of a profile its open cells.
func Windows(q *record.Query) (out []record.Span) {
	cells, open := (&Query{Record: q}).cells()
	if cells == nil {
		return []record.Span{q.Window()}
	}
	for i, c := range cells {
		if open>>i&1 != 0 {
			out = append(out, spanOf(c))
		}
	}
	return out
}

func spanOf(w stat.Window) record.Span { return record.Span{From: uint64(w.From), To: uint64(w.To)} }
