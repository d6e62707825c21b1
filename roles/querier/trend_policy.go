package querier

import (
	"cmp"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// resolvePatients checks the patients of a trend against the policy. If ask names none, it fills
// in the present patients of the rule that names the most, and records in ask.otherPatients all others
// whose trends are granted, with or without ECG.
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
		return ask, q.noTrendRuleError(ask, all)
	}
	var known []string
	for _, r := range rules {
		known = append(known, ask.nameable(r)...)
	}
	known = unique(known)
	if len(ask.Patients) == 0 && len(rules) > 0 {
		most := slices.MaxFunc(rules, func(a, b config.Rule) int { return cmp.Compare(len(unique(a.Patients)), len(unique(b.Patients))) })
		ask.Patients = most.Patients
		ask.otherPatients = slices.DeleteFunc(PatientsOf(DividePatients(q.Cluster, q.ID, false)), func(p string) bool { return slices.Contains(most.Patients, p) })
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

// nameable returns the patients of a rule that the trend could be about. A former patient is in a trend
// only by name.
func (a Request) nameable(r config.Rule) []string {
	if len(a.Patients) == 0 {
		return r.Patients
	}
	return patientsOf(r)
}

// unique returns the names sorted and without duplicates.
func unique(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// noTrendRuleError refuses a trend that no rule with named patients covers, and says what the policy lacks.
func (q *Querier) noTrendRuleError(ask Request, all []config.Rule) error {
	if i := slices.IndexFunc(all, func(r config.Rule) bool { return len(r.Former) > 0 && ask.coveredBy(r) }); i >= 0 {
		return failure.Wrap(failure.OnlyFormerPatients{Querier: q.ID, Example: all[i].Former[0].Patient}, failure.ErrNoResult)
	}
	rule, found := closestRule(ask, all)
	switch {
	case !found:
		return failure.Wrap(failure.NoTrendRule{Change: failure.RuleChange{Grant: q.neededGrant(ask)}}, failure.ErrNoResult)
	case ask.withoutECG().coveredBy(rule):
		return q.noECGRuleError(ask, rule)
	}
	return failure.Wrap(failure.NoTrendRule{Change: q.neededChange(ask, rule)}, failure.ErrNoResult)
}

// noECGRuleError refuses a trend with ECG that a rule would allow without it.
func (q *Querier) noECGRuleError(ask Request, r config.Rule) error {
	return failure.Wrap(failure.NoECGRule{Change: q.neededChange(ask, r)}, failure.ErrNoResult)
}

// withoutECG returns the same query without ECG strips.
func (a Request) withoutECG() Request {
	a.Spec.ECG = false
	return a
}

// closestRule returns the rule with named patients that is closest to covering a trend. It prefers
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

// neededChange says how a rule that does not cover a trend could be made to.
func (q *Querier) neededChange(ask Request, r config.Rule) failure.RuleChange {
	change := failure.RuleChange{Patients: ask.nameable(r)}
	ask.Purpose = ""
	if ask.coveredBy(r) {
		change.Purpose = r.Purpose
	}
	if len(ask.Patients) == 0 {
		ask.Patients = r.Patients
	}
	change.Grant = q.neededGrant(ask)
	return change
}

// noCommonRuleError refuses a trend whose patients no single rule names together.
func (q *Querier) noCommonRuleError(ask Request, rules []config.Rule, known []string) error {
	strangers := slices.DeleteFunc(slices.Clone(ask.Patients), func(p string) bool { return slices.Contains(known, p) })
	for _, p := range strangers {
		if err := q.checkPatient(p); err != nil {
			return err
		}
	}
	if len(strangers) == 0 {
		return failure.Wrap(failure.SeveralRules{Example: patientsOf(rules[0])}, failure.ErrNoResult)
	}
	return failure.Wrap(failure.PatientsNotGranted{Patients: strangers, Granted: known, Grant: q.neededGrant(ask)}, failure.ErrNoResult)
}

// checkTrendWindow refuses a trend that is longer than a week, or so old that gateways store only
// hourly sums.
func (q *Querier) checkTrendWindow(w Window) error {
	var grain uint64
	q.Ledger.View(func(s *fsm.State) { grain = s.Grain(uint64(w.From)) })
	switch length := w.To - w.From; {
	case length/record.WindowGrain > stat.MaxTrend:
		return failure.New(failure.TrendTooLong{Days: (length + day - 1) / day, MaxDays: stat.MaxTrend * record.WindowGrain / day})
	case grain > record.WindowGrain:
		return failure.New(failure.TrendTooOld{})
	}
	return nil
}
