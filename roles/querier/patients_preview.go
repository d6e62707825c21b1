package querier

import (
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/roles/node/grants"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// predictUse sets what a query would use up, and which cohorts it would exclude. It returns the refusal
// for an overlap if that is certain. If the verdict is known, a verifier has found no result in the way.
func (q *Querier) predictUse(f *Forecast) error {
	p := f.planned
	rec, isKnown := p.record, f.Unknown == ""
	if fsm.CountsPatients(rec) {
		f.awaitCommitments()
	}
	if p.individualLevel() {
		if fsm.CountsPatients(rec) {
			f.UsesUp = "nothing, because the result would be individual-level data, which is not audited"
		}
		return nil
	}
	for _, x := range grants.Exclusions(q.Cluster) {
		if slices.Contains(x.Cohorts, rec.Cohort) {
			f.Warnings = append(f.Warnings, x.Text)
		}
	}
	needsAll := p.plan.Minimum >= uint64(len(p.plan.Patients))
	if cell := q.smallCell(rec, p.plan.Patients, p.plan.Apart); cell != nil && needsAll && !isKnown && failure.RequiresAll(rec) {
		return failure.Wrap(*cell, failure.ErrNoResult)
	}
	if !fsm.CountsPatients(rec) {
		f.UsesUp = "the time of this result for --stat patients"
		return nil
	}
	whom := "up to "
	if needsAll {
		whom = "these "
	}
	f.UsesUp = report.DescribeUse(whom + report.CountPatients(len(p.plan.Patients)))
	if !q.isOfStudy(rec) {
		f.UsesUp += "; their recordings outside this window can never be added"
	}
	hasAnotherWindow := func(r *fsm.Query) bool {
		return fsm.CountsPatients(r.Record) && !r.Proven() && r.Record.Window() != rec.Window()
	}
	if r := q.resultAbout(rec.Cohort, hasAnotherWindow); r != nil && needsAll {
		return q.usedUpError(rec, r.Earlier, nil, "has counted some of these patients in another window, and without proofs")
	}
	name := func(r *failure.UsedUp) string { return fmt.Sprintf("%s (query %s)", r.Whose, shortID(r.Earlier.ID)) }
	isPooledInWindow := func(r *fsm.Query) bool {
		return !fsm.CountsPatients(r.Record) && !r.Record.Window().Intersect(rec.Window()).Empty()
	}
	if r := q.resultAbout(rec.Cohort, isPooledInWindow); r != nil && !isKnown {
		f.Warnings = append(f.Warnings, name(r)+" is about some of these patients in this window, so the query is refused if they recorded in the time that both share")
	}
	hasTheSamePatients := func(r *fsm.Query) bool {
		return fsm.CountsPatients(r.Record) && slices.Equal(r.IncludedPatients(), p.plan.Patients)
	}
	if r := q.resultAbout(rec.Cohort, hasTheSamePatients); r != nil {
		f.UsesUp = "nothing more: it repeats " + name(r) + " if it finds the same recordings, and is refused otherwise"
	}
	return nil
}

// awaitCommitments replaces the forecast of a result that would lack uncommitted time, because the statistic
// patients has no such result.
func (f *Forecast) awaitCommitments() {
	isUncommitted := func(m report.MissingPart) bool { return m.Reason == string(fsm.NotCommitted) }
	if f.Partial != nil && slices.ContainsFunc(f.Partial.Missing, isUncommitted) {
		f.Unknown, f.Partial, f.Incomplete = unknownLate, nil, false
	}
}
