package roster

import (
	"cmp"
	"slices"

	"statnet/config"
	"statnet/roles/node/grants"
	"statnet/stat"
)

// This file decides what a grant stands for where its flags are absent. That depends on each cohort:
//
//	the querier                           gets
//	already has a rule about the cohort   the limits of that rule
//	joins the cohort's study              the study's purpose, statistics, signals and limits
//	may name a patient of the cohort      the limits of her other rules, or three patients and five minutes
//	may name none                         ten patients or the whole cohort, and whole days

// doctorsMinCohort is the min_cohort of a doctor's first rule. No default is lower.
const doctorsMinCohort = 3

// rules returns the rules that a grant stands for. Cohorts with the same defaults share one.
func (g grant) rules(c *config.Cluster) (out []config.Rule) {
	treated := g
	treated.Cohorts = slices.DeleteFunc(slices.Clone(g.Cohorts), func(id string) bool { return !g.isForTreating(c, id) })
	if len(treated.Cohorts)+len(treated.Patients) > 0 {
		out = append(out, treated.withDefaults(c.Rules(g.Querier)))
	}
	for _, id := range without(g.Cohorts, treated.Cohorts) {
		r := g.aboutUnnamed(c, id)
		isAlike := func(o config.Rule) bool { return o.Purpose == r.Purpose && sameKind(o, r) && sameLimits(o, r) }
		if i := slices.IndexFunc(out, isAlike); i >= 0 {
			out[i].Cohorts = union(out[i].Cohorts, r.Cohorts)
		} else {
			out = append(out, r)
		}
	}
	return out
}

// isForTreating reports whether the querier gets a cohort as a doctor of its patients.
func (g grant) isForTreating(c *config.Cluster, cohort string) bool {
	h, _ := c.Cohort(cohort)
	named := union(g.Patients, namedPatients(c, g.Querier))
	switch {
	case g.Purpose == research:
		return false
	case includes(g.Patients, h.Patients):
		return true
	case slices.ContainsFunc(rulesAbout(c.Rules(g.Querier), cohort, clinical), isForWholeDays):
		return false
	case includes(named, h.Patients):
		return true
	}
	return len(common(named, h.Patients)) > 0 && g.purposeFor(c, cohort) == clinical
}

// purposeFor returns the purpose of the grant for a cohort. Without the flag it is research for a new reader
// of a study, and for a querier who has only such rules.
func (g grant) purposeFor(c *config.Cluster, cohort string) string {
	own := c.Rules(g.Querier)
	servesCare := slices.ContainsFunc(own, func(r config.Rule) bool { return r.Purpose == clinical })
	switch {
	case g.Purpose != "":
		return g.Purpose
	case len(g.Patients) > 0, len(rulesAbout(own, cohort, clinical)) > 0:
		return clinical
	case len(rulesAbout(c.Policy, cohort, research)) > 0, len(own) > 0 && !servesCare:
		return research
	}
	return clinical
}

// aboutUnnamed returns the rule for a cohort whose patients the querier does not treat.
func (g grant) aboutUnnamed(c *config.Cluster, cohort string) config.Rule {
	g.Purpose, g.Cohorts, g.Patients = g.purposeFor(c, cohort), []string{cohort}, nil
	own := slices.DeleteFunc(c.Rules(g.Querier), func(r config.Rule) bool { return r.Purpose != g.Purpose })
	extended, study := rulesAbout(own, cohort, g.Purpose), rulesAbout(c.Policy, cohort, research)
	model := g.limitsOfNewCohort(c, cohort, own)
	if g.Purpose == research {
		if known := slices.Concat(extended, study, own); len(known) > 0 {
			inherited := known[0].Statistics
			if !slices.Contains(known[0].Cohorts, cohort) { // one such result would use up the patients of this cohort
				inherited = without(inherited, []string{config.PerPatient})
			}
			g.Statistics, g.Signals = orElse(g.Statistics, inherited), orElse(g.Signals, known[0].Signals)
		}
		if len(study) > 0 {
			model = strictestOf(study)
		}
	}
	r := g.withLists()
	if len(extended) > 0 {
		model = firstRule(extended, func(o config.Rule) bool { return overlap(o, r) }, extended[0])
	}
	return withLimitsOf(r, model)
}

// limitsOfNewCohort returns the default limits for a cohort whose patients the querier does not treat. Of
// her own rules for the same purpose, the first passes on its budget and repeats, and any stricter limit.
func (g grant) limitsOfNewCohort(c *config.Cluster, cohort string, own []config.Rule) config.Rule {
	model := config.Rule{MaxRepeats: config.DefaultMaxRepeats, Budget: config.DefaultBudget}
	if len(own) > 0 {
		model = own[0]
	}
	model.Grain = max(model.Grain, grants.WholeDay)
	switch h, _ := c.Cohort(cohort); {
	case model.MinCohort > grants.UnnamedMinCohort:
	case g.Purpose == research:
		model.MinCohort = grants.UnnamedMinCohort
	default:
		model.MinCohort = max(grants.MinCohortFor(len(common(h.Patients, heldPatients(c)))), doctorsMinCohort)
	}
	return model
}

// strictestOf returns the strictest value that any of the rules has for each limit.
func strictestOf(rules []config.Rule) config.Rule {
	out := rules[0]
	for _, r := range rules[1:] {
		out.MinCohort, out.Grain = max(out.MinCohort, r.MinCohort), max(out.Grain, r.Grain)
		out.MaxRepeats, out.Budget = min(out.MaxRepeats, r.MaxRepeats), min(out.Budget, r.Budget)
	}
	return out
}

// withDefaults returns the rule that a grant to a doctor or a watch stands for. Absent limits are those of the
// first of the querier's rules that allows a part of it, else of the first rule with that purpose. A watch's
// new rule has at least [config.WatchBudget].
func (g grant) withDefaults(own []config.Rule) config.Rule {
	r := g.withLists()
	model := config.Rule{MinCohort: doctorsMinCohort, Grain: config.DefaultGrain, MaxRepeats: config.DefaultMaxRepeats, Budget: config.DefaultBudget}
	model = firstRule(own, func(o config.Rule) bool { return o.Purpose == r.Purpose }, model)
	if config.IsWatch(r.Querier) {
		model.Budget = max(model.Budget, config.WatchBudget)
	}
	model = firstRule(own, func(o config.Rule) bool { return overlap(o, r) }, model)
	if isForWholeDays(model) {
		model.MinCohort, model.Grain = doctorsMinCohort, config.DefaultGrain
	}
	return withLimitsOf(r, model)
}

// isForWholeDays reports whether a rule is of the kind that a querier gets who may name nobody. Its minimum
// and grain never pass to the patients whom she comes to treat, because they would rule out every trend.
func isForWholeDays(r config.Rule) bool {
	return len(r.Patients)+len(r.Former) == 0 && r.Grain == grants.WholeDay
}

// withLists returns the grant as a rule, with the defaults of all that is no limit.
func (g grant) withLists() config.Rule {
	r := config.Rule(g)
	r.Purpose, r.Statistics, r.Signals = cmp.Or(r.Purpose, clinical), orElse(r.Statistics, config.Statistics()), orElse(r.Signals, allSignals)
	if slices.Contains(r.Statistics, config.ECG) { // strips come with a trend of the same rule only
		r.Statistics = union(r.Statistics, []string{string(stat.Trend)})
	}
	r.Statistics, r.Signals, r.Cohorts, r.Patients = union(nil, r.Statistics), union(nil, r.Signals), union(nil, r.Cohorts), union(nil, r.Patients)
	return r
}

// withLimitsOf returns r with those limits of model that it lacks.
func withLimitsOf(r, model config.Rule) config.Rule {
	r.MinCohort, r.Grain = cmp.Or(r.MinCohort, model.MinCohort), cmp.Or(r.Grain, model.Grain)
	r.MaxRepeats, r.Budget = cmp.Or(r.MaxRepeats, model.MaxRepeats), cmp.Or(r.Budget, model.Budget)
	return r
}

// rulesAbout returns those of the rules that list a cohort for a purpose.
func rulesAbout(rules []config.Rule, cohort, purpose string) []config.Rule {
	return slices.DeleteFunc(slices.Clone(rules), func(r config.Rule) bool { return r.Purpose != purpose || !slices.Contains(r.Cohorts, cohort) })
}

func firstRule(rules []config.Rule, matches func(config.Rule) bool, otherwise config.Rule) config.Rule {
	if i := slices.IndexFunc(rules, matches); i >= 0 {
		return rules[i]
	}
	return otherwise
}

func orElse(given, otherwise []string) []string {
	if len(given) == 0 {
		return otherwise
	}
	return given
}
