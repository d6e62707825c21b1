package fsm

import (
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/stat"
)

// A profile is one query that divides one to three days into cells. Its record names the open
// cells, and the others never leave a gateway. Each open cell must meet the conditions of a
// separate query:
//
//	grain            its edges are checked at registration
//	budget           each open cell counts as one query
//	minimum cohort   verifiers count the patients with heartbeats in each cell, from their
//	                 commitments or declarations; if an open cell has some but too few,
//	                 nothing is decrypted, and the query is repeated without that cell

// Profile reports whether the query asks for a profile.
func (q *Query) Profile() bool { return q.Record.Statistic == string(stat.Profile) }

// checkRhythmProvable refuses a query about the rhythm if the cluster's proof system does not cover
// it.
func (s *State) checkRhythmProvable(q *record.Query) error {
	spec, err := stat.ParseSpec(q.Statistic, q.Params)
	switch {
	case err != nil || !spec.NeedsRhythm():
		return nil // authorise reports malformed parameters
	case s.ProofSystem() == record.ProofGroth16:
		return refuse(Unsupported, "QUERY: the proving keys do not cover the rhythm; statnet ceremony run makes new ones")
	}
	return nil
}

// profileCost validates the cells of a profile and returns the number of open ones.
func (g grant) profileCost(spec stat.Spec, q *record.Query) (open int, err error) {
	cells, err := stat.Cells(int64(q.From), int64(q.To))
	if err != nil {
		return 0, refuseByPolicy("P0", "%v", err)
	}
	if spec.Cells>>len(cells) != 0 {
		return 0, refuse(Malformed, "QUERY: opens cells beyond the end of its window")
	}
	if spec.Rhythm && len(q.Pseudonyms) != 1 {
		return 0, refuseByPolicy("P2", "the irregular time of each cell is shown of one named patient only")
	}
	for i, c := range cells {
		if spec.Cells>>i&1 == 0 {
			continue
		}
		open++
		if !g.onGrain(&record.Query{From: uint64(c.From), To: uint64(c.To)}) {
			return 0, refuseByPolicy("P4", "cells of %s do not begin and end at a multiple of %s", time.Duration(c.To-c.From)*time.Second, g.Grain)
		}
	}
	return open, nil
}

// cells returns the cells of a profile and the mask of the open ones, or nil for any other query.
func (q *Query) cells() ([]stat.Window, uint32) {
	spec, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
	if err != nil || spec.Statistic != stat.Profile {
		return nil, 0
	}
	cells, err := stat.Cells(int64(q.Record.From), int64(q.Record.To))
	if err != nil {
		return nil, 0 // registration has refused it
	}
	return cells, spec.Cells
}

// CellPatients returns the number of patients with heartbeats in each cell of a profile, from the
// TALLY or else from the accepted answers. It returns nil for any other query.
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
		for i, n := range a.Record.Cells { // before version 6
			out[i] += n
		}
	}
	for _, epochs := range q.Declared() {
		runs := epochs.Spans()
		for i, w := range cells {
			if slices.ContainsFunc(runs, func(run record.Span) bool { return !run.Intersect(spanOf(w)).Empty() }) {
				out[i]++
			}
		}
	}
	return out
}

// hasSmallCell reports whether an open cell has some patients, but fewer than the minimum.
func (q *Query) hasSmallCell(cells []uint64) bool {
	_, open := q.cells()
	for i, n := range cells {
		if open>>i&1 != 0 && n > 0 && n < q.Minimum {
			return true
		}
	}
	return false
}

// CellPatients counts the patients in each cell of a profile, for a TALLY of q's loaded answers. It
// counts commitments with proofs, and the answers' declarations without.
func (s *State) CellPatients(q *Query) []uint64 {
	out := q.answeredCells()
	if !q.Proven() || out == nil {
		return out
	}
	in := make([][]record.Pseudonym, len(out))
	for _, b := range s.Bounds(q, q.summedSegments()) {
		for i, cell := range s.CellBounds(q, b) {
			if cell.recorded() {
				in[i] = append(in[i], b.Patient)
			}
		}
	}
	for i := range out {
		out[i] = uint64(len(record.SortPseudonyms(in[i])))
	}
	return out
}

// Windows returns one window for each sum that the result of q releases: the open cells of a
// profile, or the query's own window.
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
