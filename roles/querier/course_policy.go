package querier

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/stat"
)

// resolvePatients checks the patients of a course against the policy. If ask names none, it fills
// in the present patients of the rule that names the most, and records those of other rules in
// ask.otherPatients.
func (q *Querier) resolvePatients(ask Request) (Request, error) {
	for _, p := range ask.Patients {
		if err := q.checkFormerPatient(p); err != nil {
			return ask, err
		}
	}
	all := q.rules()
	rules := slices.DeleteFunc(slices.Clone(all), func(r config.Rule) bool {
		return len(ask.nameable(r)) == 0 || !ask.coveredBy(r)
	})
	if len(all) > 0 && len(rules) == 0 {
		return ask, q.noCourseRuleError(ask, all)
	}
	var known []string
	for _, r := range rules {
		known = append(known, ask.nameable(r)...)
	}
	known = unique(known)
	if len(ask.Patients) == 0 && len(rules) > 0 {
		most := slices.MaxFunc(rules, func(a, b config.Rule) int { return cmp.Compare(len(unique(a.Patients)), len(unique(b.Patients))) })
		ask.Patients = most.Patients
		ask.otherPatients = slices.DeleteFunc(known, func(p string) bool { return slices.Contains(most.Patients, p) })
	}
	ask.Patients = unique(ask.Patients)
	if len(rules) == 0 || slices.ContainsFunc(rules, ask.allowedBy) {
		return ask, nil
	}
	if i := slices.IndexFunc(all, ask.withoutECG().allowedBy); i >= 0 { // another rule grants the ECG, but not of these patients
		return ask, q.noECGRuleError(ask, all[i])
	}
	return ask, q.noCommonRuleError(ask, rules, known)
}

// nameable returns the patients of a rule that the course could be about. A former patient is in a course
// only by name.
func (a Request) nameable(r config.Rule) []string {
	if len(a.Patients) == 0 {
		return r.Patients
	}
	return patientsOf(r)
}

// unique returns the names sorted and without duplicates.
func unique(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// noCourseRuleError refuses a course that no rule with named patients covers, and says what the policy lacks.
func (q *Querier) noCourseRuleError(ask Request, all []config.Rule) error {
	next := q.adviseGrant(ask)
	if i := slices.IndexFunc(all, func(r config.Rule) bool { return len(r.Former) > 0 && ask.coveredBy(r) }); i >= 0 {
		next = "name a discharged patient: " + patientFlags([]string{all[i].Former[0].Patient})
		return &cli.Error{Code: cli.Refused, What: "plan the query: refused by policy", Cause: "no rule lets " + q.ID + " see the course of a present patient", Next: next,
			Err: &PlainError{Text: "The policy names no present patient for you", error: errNoResult}}
	}
	if rule, found := closestRule(ask, all); found {
		if ask.withoutECG().coveredBy(rule) {
			return q.noECGRuleError(ask, rule)
		}
		next = q.adviseOnRule(ask, rule)
	}
	return &cli.Error{Code: cli.Refused, What: "plan the query: refused by policy", Next: next,
		Cause: "no rule lets " + q.ID + " see the course of named patients",
		Err:   &PlainError{Text: "The policy does not let you see the day of any patient", Next: "Whoever runs the network can have that changed", error: errNoResult}}
}

// noECGRuleError refuses a course with ECG that a rule would allow without it.
func (q *Querier) noECGRuleError(ask Request, r config.Rule) error {
	return &cli.Error{Code: cli.Refused, What: "plan the query: refused by policy", Next: "ask without --ecg, or " + q.adviseOnRule(ask, r),
		Cause: fmt.Sprintf("the rule that lets %s see the course of %s does not include their ECG", q.ID, report.ListNames(ask.nameable(r))),
		Err:   &PlainError{Text: "The policy does not let you see the ECG of these patients", Next: "An operator can propose a change of the policy", error: errNoResult}}
}

// withoutECG returns the same query without ECG strips.
func (a Request) withoutECG() Request {
	a.Spec.ECG = false
	return a
}

// closestRule returns the rule with named patients that is closest to covering a course. It prefers
// a rule that names the requested patients, and then one that lacks nothing but the ECG.
func closestRule(ask Request, all []config.Rule) (rule config.Rule, found bool) {
	best := -1
	for _, r := range all {
		if len(ask.nameable(r)) == 0 {
			continue
		}
		score := 0
		if !slices.ContainsFunc(ask.Patients, func(p string) bool { return !namesPatient(r, p) }) {
			score += 2
		}
		if ask.withoutECG().coveredBy(r) {
			score++
		}
		if score > best {
			rule, best = r, score
		}
	}
	return rule, best >= 0
}

// adviseOnRule says how a rule that does not cover a course would have to change.
func (q *Querier) adviseOnRule(ask Request, r config.Rule) string {
	if ask.Purpose = ""; ask.coveredBy(r) {
		return fmt.Sprintf("ask with --purpose %s, as the rule that names %s for %s requires", r.Purpose, report.ListNames(ask.nameable(r)), q.ID)
	}
	if len(ask.Patients) == 0 {
		ask.Patients = r.Patients
	}
	return q.adviseGrant(ask)
}

// noCommonRuleError refuses a course whose patients no single rule names together.
func (q *Querier) noCommonRuleError(ask Request, rules []config.Rule, known []string) error {
	strangers := slices.DeleteFunc(slices.Clone(ask.Patients), func(p string) bool { return slices.Contains(known, p) })
	for _, p := range strangers {
		if err := q.checkPatient(p); err != nil {
			return err
		}
	}
	e := &cli.Error{Code: cli.Refused, What: "plan the query: refused by policy"}
	if len(strangers) > 0 {
		what := "course"
		if ask.Spec.ECG {
			what = "course with ECG"
		}
		e.Cause = fmt.Sprintf("no rule lets %s see the %s of %s", q.ID, what, report.ListNames(strangers))
		e.Next = fmt.Sprintf("ask about %s, or %s", report.ListNames(known), q.adviseGrant(ask))
	} else {
		e.Cause = "no single rule names all of these patients, and a query must fit one rule"
		e.Next = "ask about those of one rule: " + patientFlags(patientsOf(rules[0]))
	}
	e.Err = &PlainError{Text: plainRules["P2"], error: errNoResult}
	return e
}

func patientFlags(patients []string) string {
	return "--patient " + strings.Join(patients, " --patient ")
}

// checkCourseWindow refuses a course that is longer than a week, or so old that gateways store only
// hourly sums.
func (q *Querier) checkCourseWindow(w Window) error {
	const day = 86400
	var grain uint64
	q.Ledger.View(func(s *fsm.State) { grain = s.Grain(uint64(w.From)) })
	epochs, cause := (w.To-w.From)/record.WindowGrain, ""
	switch {
	case epochs > stat.MaxCourse:
		cause = fmt.Sprintf("a trend covers at most %d days, got %d", stat.MaxCourse/288, (w.To-w.From+day-1)/day)
	case grain > record.WindowGrain:
		cause = "a trend needs five-minute data, and data older than 90 days is stored by the hour"
	default:
		return nil
	}
	e := UsageErrorf("%s: %s, e.g. %s", Arg{"stat", string(stat.Course)}, cause, Arg{"window", "24h"})
	e.Code, e.Cause = cli.Refused, "the query was not sent"
	return e
}
