package grants

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/stat"
)

// An audited pooled result uses up its time for the statistic patients, so one query could end a study
// for good. The tools that write a policy therefore refuse to grant both. The ledger does not, because
// an admission may bring the combination about, and no node checks it when it starts.

// CohortGrant is what one rule grants on one cohort.
type CohortGrant struct {
	Querier, Purpose, Cohort string

	Rule       int      // counted from 1 among the querier's rules, as a preview counts them
	Statistics []string // those that take part in the conflict

	merged []string // all cohorts for which the grant stands; see [byRule]
}

// cohorts names the cohorts of the grant.
func (g CohortGrant) cohorts() string {
	if len(g.merged) > 1 {
		return "cohorts " + strings.Join(g.merged, ", ")
	}
	return "cohort " + g.Cohort
}

// Conflict is a research grant of the statistic patients, and a grant of audited pooled statistics on
// some of the same patients.
type Conflict struct{ Patients, Pooled CohortGrant }

// String names both rules.
func (c Conflict) String() string {
	return fmt.Sprintf("rule %d of %s grants patients on %s for research, and rule %d of %s grants pooled statistics on %s",
		c.Patients.Rule, c.Patients.Querier, c.Patients.cohorts(), c.Pooled.Rule, c.Pooled.Querier, c.Pooled.cohorts())
}

// AddedConflicts returns the conflicts of the policy of next that the policy of before lacks. before is
// nil for a first policy. A further pooled statistic, querier or cohort adds to a conflict, but further
// patients or another rule for the same rights do not.
func AddedConflicts(before, next *config.Cluster) (added []Conflict) {
	known := map[conflictKey]bool{}
	if before != nil {
		for _, c := range conflictsOf(before) {
			for _, spec := range c.audited {
				known[c.key(spec)] = true
			}
		}
	}
	for _, c := range conflictsOf(next) {
		if slices.ContainsFunc(c.audited, func(spec stat.Spec) bool { return !known[c.key(spec)] }) {
			added = append(added, c.Conflict)
		}
	}
	return added
}

// conflict is a [Conflict] with the pooled queries that make it one.
type conflict struct {
	Conflict
	audited []stat.Spec
}

// conflictKey identifies a conflict about one kind of query, whichever rules grant it.
type conflictKey struct {
	researcher, studied, querier, purpose, cohort string

	spec stat.Spec
}

func (c conflict) key(spec stat.Spec) conflictKey {
	return conflictKey{c.Patients.Querier, c.Patients.Cohort, c.Pooled.Querier, c.Pooled.Purpose, c.Pooled.Cohort, spec}
}

func conflictsOf(c *config.Cluster) (out []conflict) {
	all := cohortGrants(c)
	for _, study := range all {
		if study.Purpose != "research" || !allows(study.ruleIn(c), PatientsSpec()) {
			continue
		}
		study.Statistics = []string{config.PerPatient}
		studied := heldMembers(c, study.Cohort)
		for _, pooled := range all {
			if !slices.ContainsFunc(heldMembers(c, pooled.Cohort), func(p string) bool { return slices.Contains(studied, p) }) {
				continue
			}
			if audited := pooled.auditedQueries(c); len(audited) > 0 {
				pooled.Statistics = namesOf(audited, pooled.ruleIn(c))
				out = append(out, conflict{Conflict{study, pooled}, audited})
			}
		}
	}
	return out
}

// cohortGrants lists each cohort of each rule, except for the queriers who have been removed.
func cohortGrants(c *config.Cluster) (out []CohortGrant) {
	rules := map[string]int{}
	for _, r := range c.Policy {
		if q, ok := c.Querier(r.Querier); ok && q.Removed {
			continue
		}
		rules[r.Querier]++
		for _, cohort := range r.Cohorts {
			out = append(out, CohortGrant{Querier: r.Querier, Purpose: r.Purpose, Cohort: cohort, Rule: rules[r.Querier]})
		}
	}
	return out
}

func (g CohortGrant) ruleIn(c *config.Cluster) config.Rule { return c.Rules(g.Querier)[g.Rule-1] }

// auditedQueries returns the pooled queries that the grant allows, and that are not individual-level.
func (g CohortGrant) auditedQueries(c *config.Cluster) []stat.Spec {
	rule, rules, members := g.ruleIn(c), c.Rules(g.Querier), heldMembers(c, g.Cohort)
	return slices.DeleteFunc(pooledQueries(), func(spec stat.Spec) bool {
		if !AllowsClinical(rule, spec) {
			return !allows(rule, spec)
		}
		unnamed, _ := UnnamedIn(rules, spec, g.Cohort, members)
		return len(unnamed) == 0
	})
}

// namesOf returns the statistics of a rule without which it would allow none of the queries.
func namesOf(queries []stat.Spec, r config.Rule) []string {
	return slices.DeleteFunc(slices.Clone(r.Statistics), func(name string) bool {
		return !slices.ContainsFunc(queries, func(spec stat.Spec) bool {
			return fsm.Covers(config.Rule{Statistics: []string{name}}, stat.Spec{Statistic: spec.Statistic})
		})
	})
}

// heldMembers returns the patients of a cohort, except those of removed gateways, who are in no sum.
func heldMembers(c *config.Cluster, cohort string) []string {
	h, ok := c.Cohort(cohort)
	if !ok {
		return nil
	}
	members := slices.Clone(h.Patients)
	for _, g := range c.Gateways {
		if g.Removed {
			members = slices.DeleteFunc(members, func(p string) bool { return slices.Contains(g.Patients, p) })
		}
	}
	return members
}

// Remedies words the ways out of a conflict, as edits of a file or as commands.
type Remedies struct {
	Drop func(CohortGrant) string // takes a grant away
	Name func(CohortGrant) string // lets the querier name the whole cohort

	isByRule bool // one remedy covers all cohorts of a rule
}

// Edits returns the remedies for a policy in a file.
func Edits() Remedies {
	return Remedies{
		isByRule: true,
		Drop: func(g CohortGrant) string {
			return fmt.Sprintf("remove %s from the statistics of rule %d of %s, or the %s from that rule, or the whole rule", strings.Join(g.Statistics, ", "), g.Rule, g.Querier, g.cohorts())
		},
		Name: func(g CohortGrant) string {
			return fmt.Sprintf("list every patient of %s under patients in rule %d of %s", g.cohorts(), g.Rule, g.Querier)
		},
	}
}

// Refuse returns the error that asks to choose between the grants of each conflict. subject names the
// policy, and conflicts must not be empty.
func (r Remedies) Refuse(code cli.Code, subject string, conflicts []Conflict) *cli.Error {
	var causes, compare, pool, both []string
	isClinical := true
	for _, c := range conflicts {
		if r.isByRule {
			c = byRule(c, conflicts)
		}
		causes, both = appendOnce(causes, c.String()), appendOnce(both, "  "+r.Name(c.Pooled))
		compare, pool = appendOnce(compare, "  "+r.Drop(c.Pooled)), appendOnce(pool, "  "+r.Drop(c.Patients))
		isClinical = isClinical && c.Pooled.Purpose == "clinical"
	}
	choices := slices.Concat([]string{"To compare groups with --stat patients:"}, compare, []string{"To have pooled results:"}, pool)
	if isClinical {
		choices = slices.Concat(choices, []string{"To have both, if the pooled results are for those who treat all these patients:"}, both)
	}
	return &cli.Error{Code: code, Detail: strings.Join(causes, "\n"), After: choices,
		What:  subject + " grants the statistic patients and pooled statistics on some of the same patients",
		Cause: "a pooled result uses up its time for --stat patients, and that cannot be undone",
		Next:  "choose one of the following, and repeat the command"}
}

// byRule widens both grants of c to the cohorts and statistics with which their rules take the same side in any conflict.
func byRule(c Conflict, all []Conflict) Conflict {
	c.Patients.Statistics, c.Pooled.Statistics = nil, nil
	for _, other := range all {
		c.Patients.merge(other.Patients)
		c.Pooled.merge(other.Pooled)
	}
	return c
}

func (g *CohortGrant) merge(other CohortGrant) {
	if other.Querier != g.Querier || other.Rule != g.Rule {
		return
	}
	g.merged = appendOnce(g.merged, other.Cohort)
	for _, name := range other.Statistics {
		g.Statistics = appendOnce(g.Statistics, name)
	}
}

func appendOnce(lines []string, line string) []string {
	if slices.Contains(lines, line) {
		return lines
	}
	return append(lines, line)
}

// CheckFirstPolicy refuses the file of a new cluster if its policy has a conflict.
func CheckFirstPolicy(file string, c *config.Cluster) error {
	if conflicts := AddedConflicts(nil, c); len(conflicts) > 0 {
		return Edits().Refuse(cli.Usage, file, conflicts)
	}
	return nil
}

// CheckWardPolicy is [CheckFirstPolicy] for a ward.yaml.
func CheckWardPolicy(file string, w *config.Ward) error {
	return CheckFirstPolicy(file, w.Cluster(func(string, string) config.Hex { return nil }))
}
