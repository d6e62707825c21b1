package querier

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// The ledger applies the larger of the query's and the policy's minimum, and its refusals blame the
// policy for both. These are the texts of the two that concern the minimum.
const (
	tooFewMembers  = "cohort has %d patients, policy requires %d"
	tooFewRecorded = "fewer than %d patients recorded enough in this window"
)

// ownMinimum returns the minimum that a query has set itself, or nil if that of the policy applies.
func (q *Querier) ownMinimum(rec *record.Query) *failure.OwnMinimum {
	m := &failure.OwnMinimum{Minimum: rec.MinCohort, PolicyMinimum: 1}
	if rec.Cohort != "" {
		rule, ok := q.ruleOf(rec)
		if !ok {
			return nil
		}
		m.PolicyMinimum = uint64(rule.MinCohort)
	}
	if m.Minimum <= 1 || m.Minimum < m.PolicyMinimum {
		return nil
	}
	return m
}

// ruleOf returns the first rule that allows a query about a cohort.
func (q *Querier) ruleOf(rec *record.Query) (rule config.Rule, ok bool) {
	ask, rules := Request{Spec: StoredQuery{Record: rec}.Spec(), Cohort: rec.Cohort, Purpose: rec.Purpose}, q.rules()
	if i := slices.IndexFunc(rules, ask.allowedBy); i >= 0 {
		return rules[i], true
	}
	return rule, false
}

// ownMinimumOf is [Querier.ownMinimum] for a query that has ended with too few patients. Its answers must be
// loaded. Every enrolled node may know which patients took part in a query.
func (q *Querier) ownMinimumOf(query *fsm.Query) *failure.OwnMinimum {
	m := q.ownMinimum(query.Record)
	if m == nil || m.Minimum != query.Minimum { // the policy may have changed since
		return nil
	}
	m.Absent = q.patientsOutside(query, query.IncludedPatients())
	return m
}

// patientsOutside returns the sorted ids of a query's patients, and of its cohort's later members, who are
// not among the included ones.
func (q *Querier) patientsOutside(query *fsm.Query, included []record.Pseudonym) (ids []string) {
	q.Ledger.View(func(s *fsm.State) {
		for _, p := range slices.Concat(query.Patients, laterMembers(s, query)) {
			if !slices.Contains(included, p) {
				ids = append(ids, patientID(s, p))
			}
		}
	})
	return unique(ids)
}

// blameOwnMinimum changes the kind of a draft's refusal if too few patients have a stay for the query's own
// minimum. It keeps the underlying error, on which a series depends.
func (q *Querier) blameOwnMinimum(rec *record.Query, r *fsm.Refusal, err error) error {
	var patients, minimum uint64
	if _, noMatch := fmt.Sscanf(r.Text, tooFewMembers, &patients, &minimum); noMatch != nil {
		return err
	}
	f, isFailure := errors.AsType[*failure.Error](err)
	m := q.ownMinimum(rec)
	if !isFailure || m == nil || f.Kind.Class() != failure.Refused {
		return err
	}
	k := failure.TooFewStays{OwnMinimum: *m, Patients: patients}
	k.Absent, k.Missing = q.withoutStay(rec)
	f.Kind = k
	return err
}

// withoutStay returns the members of a draft's cohort about whom no gateway would be asked, and the missing
// parts for which the ledger gives a reason.
func (q *Querier) withoutStay(rec *record.Query) (absent []string, missing []report.MissingPart) {
	draft := q.draftOf(rec)
	draft.T0 = uint64(q.Now().UnixMilli())
	var staying []record.Pseudonym
	for _, gateway := range draft.Asked {
		for _, x := range draft.SegmentsAt(gateway) {
			staying = append(staying, x.Patient)
		}
	}
	return q.patientsOutside(draft, staying), q.missingParts(rec, statedReasons(draft))
}

// tooFewRecordedError returns the error of a plan that a verifier has refused because too few patients are
// recorded for the query's own minimum. It returns nil for any other refusal.
func (q *Querier) tooFewRecordedError(ctx context.Context, rec *record.Query, r *fsm.Refusal) error {
	m := q.ownMinimum(rec)
	if m == nil || r.Text != fmt.Sprintf(tooFewRecorded, m.Minimum) {
		return nil
	}
	window := Window{int64(rec.From), int64(rec.To)}
	catchingUp := q.catchUpWarnings(ctx, q.draftOf(rec).Asked, window, math.MaxUint64, q.Now())
	return failure.Wrap(failure.TooFewRecorded{OwnMinimum: *m, CatchingUp: catchingUp}, r)
}
