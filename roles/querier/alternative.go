package querier

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/grants"
	"statnet/roles/node/health"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// addAlternative adds to the error of a typed query the nearest one that [Querier.Preview] does not
// refuse: the same at the time of a study's files or from the start of the proofs, or else that of the patients of one rule by name.
// It registers nothing. The ledger's follower must be running.
func (q *Querier) addAlternative(ctx context.Context, ask Request, err error, isDryRun bool) {
	e, isFailure := errors.AsType[*failure.Error](err)
	if !isFailure || q.Flags == nil || !ask.HasWindow() {
		return
	}
	refusal, _ := e.Kind.(failure.PolicyRefusal)
	isUnproven := refusal.Rule == "P9" && !q.provenPart(ask).From.IsZero()
	if mayLackFiles := hasTooFew(err) || errors.Is(err, failure.ErrNoData); !mayLackFiles && !isUnproven && !needsNamedPatients(e) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	locate := q.locateFiles(ctx)
	files, candidates := locate(ask), ask.byOwnPatients(q.Cluster, q.rules())
	if !files.From.IsZero() || isUnproven {
		candidates = slices.Insert(candidates, 0, ask)
	} else if !needsNamedPatients(e) {
		return
	}
	e.Alternative = &failure.Alternative{Files: files}
	for _, next := range candidates {
		files := locate(next)
		window := cmp.Or(files, q.provenPart(next))
		if !window.From.IsZero() {
			next.From, next.To, next.EndsNow = window.From, window.To, false
		}
		f, err := q.Preview(ctx, next)
		if err != nil || f.planned == nil || f.planned.plan.Cost > f.planned.plan.Budget || q.predictUse(f) != nil {
			continue
		}
		e.Alternative = &failure.Alternative{Flags: q.Flags, Files: files, Window: window, IsAllowed: true, IsAudited: !f.Individual,
			IsDryRun: isDryRun, DropsMinimum: next.MinCohort != ask.MinCohort}
		if len(ask.Patients) == 0 {
			e.Alternative.Patients = next.Patients
		}
		return
	}
}

// provenPart returns the part of a request's window, on its grain, in which heartbeats are proven. It is zero if that
// is all or nothing.
func (q *Querier) provenPart(ask Request) (part stat.Period) {
	var proofsFrom uint64
	q.Ledger.View(func(s *fsm.State) { proofsFrom = s.ProofsFrom() })
	if ask.Spec.Statistic == stat.Trend {
		ask, _ = q.resolvePatients(ask) // the request has got past its errors
	}
	rule, err := q.setSubject(new(record.Query), ask)
	_, part.From = q.roundBothWays(unixTime(proofsFrom), rule.Grain)
	part.To, _ = q.roundBothWays(ask.To, rule.Grain)
	if err != nil || !ask.From.Before(unixTime(proofsFrom)) || !part.From.Before(part.To) {
		return stat.Period{}
	}
	return part
}

// needsNamedPatients reports whether a query has failed because the querier has no cohort, or one
// that is too small or has too few patients whom she may not name.
func needsNamedPatients(e *failure.Error) bool {
	switch k := e.Kind.(type) {
	case failure.CohortRequired:
		return true
	case failure.TooFewOthers:
		return k.Isolates()
	case failure.PolicyRefusal:
		return k.Rule == "P3"
	case failure.StaysRefused:
		return k.Rule == "P3"
	}
	return false
}

// byOwnPatients returns a cohort's request for the patients of each rule that allows it by name, the
// most first. It has only members if it names its cohort, and former patients only if the rule has
// no others. It loses a minimum that these patients cannot meet.
func (a Request) byOwnPatients(c *config.Cluster, rules []config.Rule) (requests []Request) {
	if len(a.Patients) > 0 || a.Spec.Statistic == stat.Trend || a.Spec.Statistic == stat.Patients {
		return nil
	}
	cohort, ok := c.Cohort(a.Cohort)
	isOutside := func(p string) bool { return a.Cohort != "" && (!ok || !slices.Contains(cohort.Patients, p)) }
	for _, r := range rules {
		next, patients := a, r.Patients
		if len(patients) == 0 {
			patients = patientsOf(r)
		}
		next.Cohort, next.Patients = "", slices.DeleteFunc(unique(patients), isOutside)
		if a.MinCohort > uint64(len(next.Patients)) {
			next.MinCohort = 0
		}
		if len(next.Patients) > 0 && a.coveredBy(r) && !r.IsResearch() {
			requests = append(requests, next)
		}
	}
	slices.SortStableFunc(requests, func(a, b Request) int { return cmp.Compare(len(b.Patients), len(a.Patients)) })
	return requests
}

// AdaptTo returns the request as a querier with these rules can run it, and reports whether she can.
// It names her own patients if she has no cohort, or if that or its unnamed part is too small. Like
// [Request.RuleAmong], it knows neither the window nor earlier queries.
func (a Request) AdaptTo(c *config.Cluster, rules []config.Rule) (Request, bool) {
	i, own := slices.IndexFunc(rules, a.allowedBy), a.byOwnPatients(c, rules)
	switch {
	case a.Spec.Statistic == stat.Trend && len(a.Patients) == 0:
		return a, slices.ContainsFunc(rules, a.coveredBy)
	case len(own) == 0:
		return a, i >= 0
	case i < 0:
		return own[0], true
	}
	if cohort, ok := c.Cohort(cmp.Or(a.Cohort, rules[i].Cohorts[0])); ok && len(cohort.Patients) >= rules[i].MinCohort {
		if unnamed, _ := grants.UnnamedIn(rules, a.Spec, cohort.ID, cohort.Patients); len(unnamed) == 0 || len(unnamed) >= rules[i].MinCohort {
			return a, true
		}
	}
	return own[0], true
}

// locateFiles returns a function that gives the period on a request's grain in which a study's
// gateways have dated the files of its patients. Only a patient whom the querier may name has a report
// with those dates; for any other it takes the study's window, which every party knows.
//
// The period is zero outside a study, if the request's window already has it, and for research, whose
// gateways decline such a window themselves.
func (q *Querier) locateFiles(ctx context.Context) func(Request) stat.Period {
	if q.Patches == nil || !q.hasResearchRule() {
		return func(Request) stat.Period { return stat.Period{} }
	}
	reports, detail := q.Patches(ctx), q.serverDetails(ctx)
	var proofsFrom uint64
	q.Ledger.View(func(s *fsm.State) { proofsFrom = s.ProofsFrom() })
	return func(ask Request) (files stat.Period) {
		if ask.Spec.Statistic == stat.Trend {
			ask, _ = q.resolvePatients(ask) // the request has got past its errors
		}
		rec := new(record.Query)
		rule, err := q.setSubject(rec, ask)
		if err != nil || rule.IsResearch() {
			return files
		}
		study := studyWindow(q.Created, q.Now(), proofsFrom, rule.Grain)
		var times []time.Time
		for _, patient := range slices.Concat(ask.Patients, q.membersOf(rec.Cohort)) {
			i := slices.IndexFunc(reports, func(p health.Patch) bool { return p.Patient == patient })
			switch _, ofFiles := q.gatewaysBySource(detail, []string{patient}); {
			case i >= 0 && !reports[i].ImportFrom.IsZero():
				times = append(times, reports[i].ImportFrom, reports[i].ImportTo)
			case i < 0 && len(ofFiles) > 0:
				times = append(times, unixTime(study.From), unixTime(study.To))
			}
		}
		if !slices.ContainsFunc(times, func(t time.Time) bool { return t.Before(ask.From) || t.After(ask.To) }) {
			return files
		}
		if isHourly(ask.Spec.Statistic) {
			rule.Grain = max(rule.Grain, config.Duration(time.Hour))
		}
		files.From, _ = q.roundBothWays(slices.MinFunc(times, time.Time.Compare), rule.Grain)
		_, files.To = q.roundBothWays(slices.MaxFunc(times, time.Time.Compare), rule.Grain)
		_, proven := q.roundBothWays(unixTime(proofsFrom), rule.Grain)
		return files.Since(proven)
	}
}

// hasResearchRule reports whether the cluster may be a study, whose gateways date their files.
func (q *Querier) hasResearchRule() bool {
	return q.beganAsResearch || slices.ContainsFunc(q.Cluster.Policy, config.Rule.IsResearch)
}
