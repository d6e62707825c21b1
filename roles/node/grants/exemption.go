// Package grants says what follows from a policy, for the tools that write one: which queries are
// individual-level, and which grants exclude each other. No node applies it.
package grants

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/stat"
)

// UnnamedIn reports whether a querier's rules allow a clinical query about a cohort, and returns those
// of its patients about whom they do not allow the same by name, for every window. Without any, the
// ledger marks the query as individual-level.
func UnnamedIn(rules []config.Rule, spec stat.Spec, cohort string, patients []string) (unnamed []string, allowed bool) {
	i := slices.IndexFunc(rules, func(r config.Rule) bool { return AllowsClinical(r, spec) && slices.Contains(r.Cohorts, cohort) })
	if i < 0 {
		return nil, false
	}
	unnamed = slices.Clone(patients)
	for _, r := range rules {
		if AllowsClinical(r, spec) && rules[i].Grain%r.Grain == 0 {
			unnamed = slices.DeleteFunc(unnamed, func(p string) bool { return slices.Contains(r.Patients, p) })
		}
	}
	return unnamed, true
}

// AllowsClinical reports whether a rule allows a statistic of a signal for the purpose clinical.
func AllowsClinical(r config.Rule, spec stat.Spec) bool {
	return r.Purpose == "clinical" && allows(r, spec)
}

func allows(r config.Rule, spec stat.Spec) bool {
	return fsm.Covers(r, spec) && slices.Contains(r.Signals, string(spec.Signal))
}

// PatientsSpec returns the only form of the statistic patients.
func PatientsSpec() stat.Spec { return stat.Spec{Statistic: stat.Patients, Signal: stat.RR} }

// CohortQueries lists the kinds of cohort query that rules can tell apart.
func CohortQueries() []stat.Spec { return append(pooledQueries(), PatientsSpec()) }

// pooledQueries is like [CohortQueries], without the statistic patients.
func pooledQueries() (out []stat.Spec) {
	for _, statistic := range stat.Statistics() {
		for _, signal := range []stat.Signal{stat.RR, stat.HR} {
			if statistic != stat.Trend {
				out = append(out, stat.Spec{Statistic: statistic, Signal: signal})
			}
			if statistic == stat.Summary || statistic == stat.Profile {
				out = append(out, stat.Spec{Statistic: statistic, Signal: signal, Rhythm: true})
			}
		}
	}
	return out
}
