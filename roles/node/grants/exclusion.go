package grants

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/disclosure"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/stat"
)

// Results of the statistic patients can be subtracted, so each cell of their Venn diagram needs as many patients as a
// result. This file foresees that from the policy. The verifiers count only the patients who are in the results.

// Exclusion is a set of cohorts that cannot all have an audited result.
type Exclusion struct {
	Cohorts []string // two or three ids
	Text    string   // a sentence that names them, and says why
}

// studied is a cohort whose statistic patients a research rule grants.
type studied struct {
	id      string
	members []string
	k       int // the least size of a cell
}

// Exclusions returns the cohorts whose results exclude each other, whoever queries them. It names three only if no two
// of them do, and never more.
func Exclusions(c *config.Cluster) (all []Exclusion) {
	cohorts := studiedCohorts(c)
	var triples []Exclusion
	excluded := map[[2]int]bool{}
	for k, last := range cohorts {
		for j, b := range cohorts[:k] {
			if x, found := exclusionOf(b, last); found {
				all, excluded[[2]int{j, k}] = append(all, x), true
				continue
			}
			for i, a := range cohorts[:j] {
				if x, found := exclusionOf(a, b, last); found && !excluded[[2]int{i, j}] && !excluded[[2]int{i, k}] {
					triples = append(triples, x)
				}
			}
		}
	}
	all = append(all, triples...)
	for _, x := range conflictsOf(c) {
		text := fmt.Sprintf("A pooled result of cohort %s and --stat patients of cohort %s exclude each other, because a recording can be in only one of the two kinds.",
			x.Pooled.Cohort, x.Patients.Cohort)
		if !slices.ContainsFunc(all, func(known Exclusion) bool { return known.Text == text }) {
			all = append(all, Exclusion{[]string{x.Pooled.Cohort, x.Patients.Cohort}, text})
		}
	}
	return all
}

// studiedCohorts omits a cohort that is too small for a result of its own.
func studiedCohorts(c *config.Cluster) (all []studied) {
	for _, g := range cohortGrants(c) {
		rule := g.ruleIn(c)
		s := studied{g.Cohort, slices.Compact(slices.Sorted(slices.Values(heldMembers(c, g.Cohort)))), max(rule.MinCohort, UnnamedMinCohort)}
		isKnown := slices.ContainsFunc(all, func(known studied) bool { return known.id == s.id })
		if g.Purpose == "research" && allows(rule, PatientsSpec()) && len(s.members) >= s.k && !isKnown {
			all = append(all, s)
		}
	}
	return all
}

// exclusionOf describes the smallest cell of some cohorts, if it has too few patients.
func exclusionOf(cohorts ...studied) (x Exclusion, found bool) {
	var members [][]string
	k := 0
	for _, s := range cohorts {
		x.Cohorts, members, k = append(x.Cohorts, s.id), append(members, s.members), max(k, s.k)
	}
	size, within := disclosure.SmallestCell(members...)
	var places []string
	for i, id := range x.Cohorts {
		place := "outside "
		if slices.Contains(within, rune(i)) {
			place = "in "
		}
		places = append(places, place+id)
	}
	last := len(cohorts) - 1
	x.Text = fmt.Sprintf("With --stat patients, the cohorts %s and %s exclude each other, so the one that is queried last is refused: the group %s has %s, and needs %d or none.",
		strings.Join(x.Cohorts[:last], ", "), x.Cohorts[last], strings.Join(places, " and "), cli.Count(size, "patient"), k)
	return x, size < k
}

// maxExclusions is the number of exclusions that [Cautions] spells out.
const maxExclusions = 10

// Cautions returns a sentence for each way in which one result for research can rule out another.
func Cautions(c *config.Cluster) (lines []string) {
	all := Exclusions(c)
	for _, x := range all[:min(len(all), maxExclusions)] {
		lines = append(lines, x.Text)
	}
	if len(all) > maxExclusions {
		lines = append(lines, fmt.Sprintf("In all, %d sets of cohorts exclude each other; statnet query --dry-run names those of one cohort.", len(all)))
	}
	isPooledResearch := func(r config.Rule) bool {
		return r.IsResearch() && slices.ContainsFunc(pooledQueries(), func(spec stat.Spec) bool { return allows(r, spec) })
	}
	if slices.ContainsFunc(c.Policy, isPooledResearch) {
		lines = append(lines, "A pooled result uses up its time for --stat patients. To compare groups, grant only patients.")
	}
	return lines
}
