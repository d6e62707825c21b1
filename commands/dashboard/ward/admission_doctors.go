package ward

import (
	"cmp"
	"slices"
	"strings"

	"statnet/commands/roster"
	"statnet/config"
	"statnet/roles/node/numbered"
	"statnet/roles/querier/report/names"
)

// usualDoctors returns the doctors who name every present resident, and those of them who may see the ECG of each.
// In an empty ward that would be everybody, also a researcher, so it returns nobody.
func usualDoctors(c *config.Cluster) (doctors, ecg []string) {
	residents := c.Admitted()
	if len(residents) == 0 {
		return nil, nil
	}
	nameAll := func(rules []config.Rule) bool {
		return !slices.ContainsFunc(residents, func(id string) bool { return !namesPatient(rules, id) })
	}
	lacksECG := func(r config.Rule) bool { return !slices.Contains(r.Statistics, config.ECG) }
	for _, id := range doctorsIn(c) {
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

// doctorsIn returns the queriers in the roster who are no watch.
func doctorsIn(c *config.Cluster) []string {
	return slices.DeleteFunc(c.MemberIDs(config.RoleQuerier), config.IsWatch)
}

// doctorsOf returns the doctors who may name a patient.
func doctorsOf(c *config.Cluster, patient string) []string {
	return slices.DeleteFunc(doctorsIn(c), func(id string) bool { return !namesPatient(c.Rules(id), patient) })
}

func hasWatch(c *config.Cluster) bool {
	return slices.ContainsFunc(c.MemberIDs(config.RoleQuerier), config.IsWatch)
}

// addDoctors adds each resident's doctors to her row.
func (p *wardPage) addDoctors(c *config.Cluster) {
	for _, g := range p.Gateways {
		for i, v := range g.Patches {
			if v.Resident != "" {
				g.Patches[i].Doctors = cmp.Or(strings.Join(doctorsOf(c, v.Resident), ", "), "none")
			}
		}
	}
}

// addMissingReaders names the residents who lack a doctor or the ward's watch. The lack of a doctor is no fault
// in a ward whose rules grant only cohorts.
func (p *wardPage) addMissingReaders(c *config.Cluster, known names.Persons) {
	namesAnybody := slices.ContainsFunc(c.Policy, func(r config.Rule) bool { return len(r.Patients) > 0 })
	var untreated, unwatched []string
	for _, id := range c.Admitted() {
		whom := nameResident(id, known.Of(id))
		if needsDoctor := namesAnybody || len(numbered.LentTo(c, id)) > 0; needsDoctor && len(doctorsOf(c, id)) == 0 {
			untreated = append(untreated, whom)
		}
		if hasWatch(c) && !roster.IsWatched(c, id) {
			unwatched = append(unwatched, whom)
		}
	}
	if untreated != nil {
		p.Needs = append(p.Needs, need{"No doctor may see " + strings.Join(untreated, "; ") + ".", "Nobody reads the findings. Ask the operator to name a doctor."})
	}
	if unwatched != nil {
		p.Needs = append(p.Needs, need{"No notice is sent about " + strings.Join(unwatched, "; ") + ".",
			"Ask the operator to repeat the policy grant of the watch for dangerous findings. If it has the right, its daily summary names the cause."})
	}
}
