package grants

import (
	"fmt"
	"strings"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

// numbered returns a cohort of the patients in some ranges, each given by its first and last number.
func numbered(id string, ends ...int) config.Cohort {
	c := config.Cohort{ID: id}
	for i := 0; i < len(ends); i += 2 {
		for n := ends[i]; n <= ends[i+1]; n++ {
			c.Patients = append(c.Patients, fmt.Sprint("p", n))
		}
	}
	return c
}

// grantedEach grants the statistic patients on each cohort to a querier of its own.
func grantedEach(k int, cohorts ...config.Cohort) *config.Cluster {
	c := &config.Cluster{Cohorts: cohorts}
	for _, h := range cohorts {
		c.Policy = append(c.Policy, config.Rule{Querier: "res-" + h.ID, Statistics: []string{config.PerPatient}, Signals: []string{"rr"},
			Cohorts: []string{h.ID}, MinCohort: k, Purpose: "research"})
	}
	return c
}

func TestCohortsExcludeEachOtherByASmallCell(t *testing.T) {
	splits := []config.Cohort{numbered("young", 1, 20), numbered("old", 21, 40), numbered("women", 1, 10, 21, 30), numbered("men", 11, 20, 31, 40), numbered("all", 1, 40)}
	for name, tt := range map[string]struct {
		cluster      *config.Cluster
		cohorts, why string
	}{
		"four cells of ten":       {grantedEach(10, splits...), "", ""},
		"the same patients":       {grantedEach(10, numbered("a", 1, 12), numbered("b", 1, 12)), "", ""},
		"one is too small anyway": {grantedEach(10, numbered("a", 1, 12), numbered("b", 1, 9)), "", ""},
		"a higher minimum":        {grantedEach(11, splits[0], splits[4], splits[2]), "young women", "in young and outside women has 10 patients, and needs 11"},
		"nine more":               {grantedEach(10, numbered("pilot", 1, 10), numbered("all", 1, 19)), "pilot all", "outside pilot and in all has 9 patients"},
		"one in common":           {grantedEach(10, numbered("a", 1, 11), numbered("b", 11, 21), numbered("c", 30, 39)), "a b", "in a and in b has 1 patient,"},
		"only three together":     {grantedEach(10, numbered("a", 1, 10), numbered("b", 11, 20), numbered("all", 1, 21)), "a b all", "outside a and outside b and in all has 1 patient,"},
	} {
		t.Run(name, func(t *testing.T) {
			var sets []string
			for _, x := range Exclusions(tt.cluster) {
				sets = append(sets, strings.Join(x.Cohorts, " "))
				must.Contains(t, x.Text, tt.why)
			}
			must.Equal(t, strings.Join(sets, "; "), tt.cohorts)
		})
	}
}

func TestAPooledResultExcludesPatients(t *testing.T) {
	c := grantedEach(10, numbered("a", 1, 10), numbered("b", 1, 20))
	c.Policy[1].Statistics = []string{"mean"}
	lines := Cautions(c)
	must.Equal(t, len(lines), 2)
	must.Contains(t, lines[0], "A pooled result of cohort b and --stat patients of cohort a exclude each other")
}
