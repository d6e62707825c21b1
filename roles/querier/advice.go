package querier

import (
	"slices"

	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// allowedQuery returns an example from the first rule that names a cohort or a patient.
func (q *Querier) allowedQuery() failure.Allowed {
	for _, r := range q.rules() {
		if len(r.Statistics) == 0 || len(r.Signals) == 0 {
			continue
		}
		example := failure.Allowed{Querier: q.ID, Statistic: r.Statistics[0], Signal: r.Signals[0], Purpose: r.Purpose}
		if len(r.Cohorts) > 0 {
			example.Cohort = r.Cohorts[0]
			return example
		}
		if named := patientsOf(r); len(named) > 0 {
			example.Patient = named[0]
			return example
		}
	}
	return failure.Allowed{Querier: q.ID}
}

// neededGrant returns the right that would allow a query.
func (q *Querier) neededGrant(ask Request) failure.Grant {
	g := failure.Grant{Querier: q.ID, Spec: ask.Spec, ByName: len(ask.Patients) > 0 || ask.Spec.Statistic == stat.Course}
	if g.ByName {
		g.Former = slices.ContainsFunc(ask.Patients, q.isFormerPatient)
		unknown := func(p string) bool { _, ok := q.Cluster.GatewayOf(p); return !ok }
		if !slices.ContainsFunc(ask.Patients, unknown) {
			g.Patients = ask.Patients
		}
		return g
	}
	g.Research = ask.Purpose == "research" || ask.Spec.Statistic == stat.Patients
	cohorts := q.cohortIDs()
	if ask.Cohort == "" && len(cohorts) > 0 {
		ask.Cohort = cohorts[0]
	}
	if slices.Contains(cohorts, ask.Cohort) {
		g.Cohort, g.ExcludedBy = ask.Cohort, q.holderOfExcludingGrant(ask)
	}
	return g
}

// refusedDraftError returns the error of a drafted query that the policy refuses. If no rule of the querier
// allows the query for any purpose, the error also states the right that would.
func (q *Querier) refusedDraftError(ask Request, rec *record.Query, refusal error) error {
	r, ok := refusalOf(refusal)
	if !ok {
		return q.refusalError(planning, refusal)
	}
	ask.Cohort, ask.Purpose = rec.Cohort, rec.Purpose
	if err := q.refusedPatientsError(ask, rec, r); err != nil {
		return err
	}
	if err := q.staysError(ask, rec, r); err != nil {
		return q.blameOwnMinimum(rec, r, err)
	}
	anyPurpose := ask
	anyPurpose.Purpose = ""
	lacksRule := r.Rule == "P1" || r.Rule == "P2"
	if !lacksRule || slices.ContainsFunc(q.rules(), anyPurpose.allowedBy) {
		return q.blameOwnMinimum(rec, r, q.refusalError(planning, refusal))
	}
	return failure.Wrap(failure.PolicyRefusal{Refusal: factsOf(planning, r), Allowed: q.allowedQuery(), Grant: new(q.neededGrant(ask))}, refusal)
}
