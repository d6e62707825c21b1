package ward

import (
	"slices"
	"strings"

	"statnet/config"
	"statnet/roles/node/strap"
	"statnet/roles/querier/report/names"
)

// usualDoctors returns the queriers who name every present resident, and those of them who may see the ECG of each.
// In an empty ward that would be everybody, also a researcher, so it returns nobody.
func usualDoctors(c *config.Cluster) (doctors, ecg []string) {
	residents := residentsOf(c)
	if len(residents) == 0 {
		return nil, nil
	}
	nameAll := func(rules []config.Rule) bool {
		return !slices.ContainsFunc(residents, func(id string) bool { return !namesPatient(rules, id) })
	}
	lacksECG := func(r config.Rule) bool { return !slices.Contains(r.Statistics, config.ECG) }
	for _, id := range membersOf(c, config.RoleQuerier) {
		if nameAll(c.Rules(id)) {
			doctors = append(doctors, id)
		}
		if nameAll(slices.DeleteFunc(slices.Clone(c.Rules(id)), lacksECG)) {
			ecg = append(ecg, id)
		}
	}
	return doctors, ecg
}

func namesPatient(rules []config.Rule, patient string) bool {
	return slices.ContainsFunc(rules, func(r config.Rule) bool { return slices.Contains(r.Patients, patient) })
}

// doctorsOf returns the queriers in the roster who may name a patient.
func doctorsOf(c *config.Cluster, patient string) []string {
	return slices.DeleteFunc(membersOf(c, config.RoleQuerier), func(id string) bool { return !namesPatient(c.Rules(id), patient) })
}

// ownDoctorCheck returns a function that reports whether a resident with these queriers lacks a doctor of her own. The policy
// does not mark the watch. But where most residents have a querier besides those who name them all, those are no sign of a doctor.
func ownDoctorCheck(c *config.Cluster) (lacksOwn func(queriers []string) bool) {
	usual, _ := usualDoctors(c)
	hasOwn := func(queriers []string) bool {
		return slices.ContainsFunc(queriers, func(id string) bool { return !slices.Contains(usual, id) })
	}
	residents, withOwn := residentsOf(c), 0
	for _, id := range residents {
		if hasOwn(doctorsOf(c, id)) {
			withOwn++
		}
	}
	isCustom := 2*withOwn > len(residents)
	return func(queriers []string) bool { return isCustom && !hasOwn(queriers) }
}

// describeNoOwnDoctor returns the problem that [ownDoctorCheck] finds.
func describeNoOwnDoctor(whom string, queriers []string) need {
	return need{"Only " + strings.Join(queriers, " and ") + " may see " + whom + ".", "Most residents also have a doctor of their own."}
}

// addMissingDoctors names the residents whom no doctor may name. That is no fault in a ward whose rules grant only cohorts.
func (p *wardPage) addMissingDoctors(c *config.Cluster, known names.Persons) {
	namesAnybody := slices.ContainsFunc(c.Policy, func(r config.Rule) bool { return len(r.Patients) > 0 })
	lacksOwn := ownDoctorCheck(c)
	for _, id := range residentsOf(c) {
		whom, doctors := nameResident(id, known.Of(id)), doctorsOf(c, id)
		switch needsDoctor := namesAnybody || len(strap.LentTo(c, id)) > 0; {
		case needsDoctor && len(doctors) == 0:
			p.Needs = append(p.Needs, need{"No doctor may see " + whom + ".", "Nobody is told of this resident’s findings. Ask the operator to name a doctor."})
		case lacksOwn(doctors):
			problem := describeNoOwnDoctor(whom, doctors)
			p.Needs = append(p.Needs, need{problem.Title, problem.Text + " Ask the operator to name one."})
		}
	}
}
