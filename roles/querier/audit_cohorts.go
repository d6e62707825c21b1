package querier

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/roles/node/numbered"
)

// cohortsOfPatient is the kind of member that [compareCohorts] compares.
const cohortsOfPatient = "value/*/cohorts"

// cohortsInReceipt is [Querier.cohortsByPatient] for the policies that a receipt has.
func cohortsInReceipt(checked *receipt.Report) map[record.Pseudonym][]string {
	cohorts := map[record.Pseudonym][]string{}
	for _, c := range numbered.Cohorts(checked.Cluster()) {
		for _, p := range checked.CohortMembers(c.ID) {
			if !slices.Contains(cohorts[p], c.ID) {
				cohorts[p] = append(cohorts[p], c.ID)
			}
		}
	}
	return cohorts
}

// compareCohorts names each patient whose stated cohorts differ from the computed ones, together
// with the latter. A trend that states no cohort, as those of older releases, has no such patient.
func compareCohorts(stated, computed figures) (differing []string) {
	isCohorts := func(name string) bool { return kindOfMember(name) == cohortsOfPatient }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(stated)), isCohorts) {
		return nil
	}
	asWords := strings.NewReplacer("[", "", "]", "", `"`, "", ",", " ")
	for _, name := range namesOf(stated, computed) {
		if isCohorts(name) && stated[name] != computed[name] {
			patient := strings.Split(name, "/")[1]
			differing = append(differing, patient+" ("+cmp.Or(asWords.Replace(computed[name]), "none")+")")
		}
	}
	return differing
}
