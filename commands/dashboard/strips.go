package dashboard

import (
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/stat"
)

// noECG says why a result has no ECG of a patient, and whom to ask.
func (s *server) noECG(d day, who patient) string {
	cluster := s.desk.roster()
	switch {
	case slices.ContainsFunc(d.Patients, func(r row) bool { return r.HasECG }) || mayECG(cluster, s.desk.querier.ID, []string{who.Patient}):
		return "This patch sends no ECG."
	case len(cluster.OfficersInForce()) == 0:
		return "The access policy does not allow you to see the ECG."
	}
	var officers []string
	for _, o := range cluster.OfficersInForce() {
		officers = append(officers, o.ID)
	}
	return "The access policy does not allow you to see the ECG. Ask " + strings.Join(officers, " or ") + ", who signs the policy."
}

// mayECG reports whether one rule of the policy lets a querier see the courses of all the patients
// with their ECG.
func mayECG(c *config.Cluster, id string, patients []string) bool {
	return slices.ContainsFunc(c.Rules(id), func(r config.Rule) bool {
		return fsm.Covers(r, stat.Spec{Statistic: stat.Course, Signal: stat.RR, ECG: true}) &&
			!slices.ContainsFunc(patients, func(p string) bool { return !slices.Contains(r.Patients, p) && !r.HasFormer(p) })
	})
}
