package querier

import (
	"fmt"
	"slices"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// RuleAmong returns the rule under which the ledger would allow the request's statistic and signal for its
// cohort or patients, or false if there is none. It knows neither the window nor earlier queries.
func (a Request) RuleAmong(c *config.Cluster, rules []config.Rule) (config.Rule, bool) {
	spec := a.Spec
	if spec.Statistic == stat.Profile {
		spec.Cells = 1 // the window decides them
	}
	i := slices.IndexFunc(rules, a.allowedBy)
	if i < 0 || spec.Validate() != nil {
		return config.Rule{}, false
	}
	cohort, isCohort := c.Cohort(a.Cohort)
	switch {
	case spec.Statistic == stat.Trend:
		return rules[i], !isCohort
	case spec.Statistic == stat.Patients && isCohort:
		isUnnamed := func(p string) bool {
			return !slices.ContainsFunc(rules, Request{Spec: spec, Patients: []string{p}}.allowedBy)
		}
		return rules[i], rules[i].IsResearch() || !slices.ContainsFunc(cohort.Patients, isUnnamed)
	}
	return rules[i], spec.Statistic != stat.Patients
}

// allowedQuery returns an example from the first rule that allows a query of the last 24 hours.
func (q *Querier) allowedQuery() failure.Allowed {
	rules := q.rules()
	for _, r := range rules {
		for _, statistic := range r.Statistics {
			for _, signal := range r.Signals {
				ask := Request{Spec: stat.Spec{Statistic: stat.Statistic(statistic), Signal: stat.Signal(signal)}, Purpose: r.Purpose}
				example := failure.Allowed{Querier: q.ID, Statistic: statistic, Signal: signal, Purpose: r.Purpose, Flags: q.Flags}
				switch named := patientsOf(r); {
				case len(r.Cohorts) > 0 && ask.Spec.Statistic != stat.Trend:
					ask.Cohort, example.Cohort = r.Cohorts[0], r.Cohorts[0]
				case len(named) > 0:
					ask.Patients, example.Patient = named[:1], named[0]
				default:
					continue
				}
				if rule, ok := ask.RuleAmong(q.Cluster, rules); ok && ask.FitsGrain(rule.Grain, 24*time.Hour) {
					return example
				}
			}
		}
	}
	return failure.Allowed{Querier: q.ID}
}

// storedResultOf returns the id of the newest stored result that rec would repeat, or zero. A part has no
// result of its own to open.
func (q *Querier) storedResultOf(rec *record.Query) record.Hash {
	stored, _ := q.History() // without it, the refusal only lacks a link
	signal := StoredQuery{Record: rec}.Spec().Signal
	for _, k := range stored {
		isAlike := k.Record.Statistic == rec.Statistic && k.Spec().Signal == signal
		if k.Read && !k.IsPart && isAlike && k.Record.CohortHash == rec.CohortHash && k.Record.Window() == rec.Window() {
			return k.ID
		}
	}
	return record.Hash{}
}

// neededGrant returns the right that would allow a query.
func (q *Querier) neededGrant(ask Request) failure.Grant {
	g := failure.Grant{Querier: q.ID, Spec: ask.Spec, ByName: len(ask.Patients) > 0 || ask.Spec.Statistic == stat.Trend}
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
	if r.Rule == "P6" {
		k := failure.PolicyRefusal{Refusal: factsOf(planning, r), Stored: q.storedResultOf(rec)}
		if failure.RequiresAll(rec) {
			k.Allowed.Repeats = q.repeatedResult(rec)
		}
		return failure.Wrap(k, refusal)
	}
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

// flagsOf returns [Querier.Flags], or else flags that ask for rec.
func (q *Querier) flagsOf(rec *record.Query) failure.Flags {
	if q.Flags != nil {
		return q.Flags
	}
	spec := StoredQuery{Record: rec}.Spec()
	flags := failure.Flags{"--stat " + config.Word(rec.Statistic), "--signal " + string(spec.Signal), "--cohort " + rec.Cohort, "--purpose " + rec.Purpose}
	flags = append(append(flags, failure.WindowFlags(unixTime(rec.From), unixTime(rec.To))...), fmt.Sprint("--min-cohort ", rec.MinCohort))
	switch {
	case spec.Statistic == stat.Quantile:
		return append(flags, fmt.Sprint("--quantile ", float64(spec.QuantilePPM)/1e6))
	case spec.Bins != 0:
		return append(flags, fmt.Sprint("--bins ", spec.Bins))
	}
	return flags
}

// nextWindowEnd returns the time from which the default window of rec's cohort reaches further than now.
func (q *Querier) nextWindowEnd(rec *record.Query) time.Time {
	rule, _ := q.ruleOf(rec)
	step := rule.Grain.CommonStep(hour)
	return time.Unix((q.Now().Add(-EpochDelay).Unix()/step+1)*step, 0).Add(EpochDelay)
}

// smallCell returns the refusal that a result of rec about some patients would meet, because it would form a cell
// of fewer than k with the earlier results about the same recordings. It returns nil if it would not.
func (q *Querier) smallCell(rec *record.Query, patients []record.Pseudonym, k uint64) (refusal *failure.UsedUp) {
	isWhole := q.isOfStudy(rec) // the end of its window then does not matter
	results := [][]record.Pseudonym{patients}
	q.Ledger.View(func(s *fsm.State) {
		for _, earlier := range s.ReleasedQueries(0) {
			r := earlier.Record
			isAlike := fsm.CountsPatients(r) == fsm.CountsPatients(rec) && (fsm.CountsPatients(r) || r.Window() == rec.Window() || isWhole && r.From == rec.From)
			if !isAlike || len(sharedPatients(earlier, patients)) == 0 {
				continue
			}
			results = append(results, earlier.IncludedPatients())
			if n, _ := disclosure.SmallestCell(results...); uint64(n) < k {
				refusal = &failure.UsedUp{Query: rec, Whose: q.earlierResult(earlier), Flags: q.flagsOf(rec), Why: fmt.Sprintf(disclosure.SmallCell, n, k), IsSmallCell: true}
				refusal.Earlier, _ = s.Query(earlier.ID)
				return
			}
		}
	})
	return refusal
}
