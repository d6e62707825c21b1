package dashboard

import (
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/stat"
)

// noECG says why a result has no ECG of a patient, and whom to ask.
func (s *server) noECG(d day, who patient) string {
	cluster := s.workspace.roster()
	switch {
	case d.Spec().ECG:
		return "The gateway has no strips of this time. Either the patch sends no ECG, or the strips were not kept."
	case mayECG(cluster, s.workspace.querier.ID, who.Patient):
		return "This query did not ask for the ECG. Query again on the dashboard to see it."
	case len(cluster.OfficersInForce()) == 0:
		return "The access policy does not allow you to see the ECG."
	}
	var officers []string
	for _, o := range cluster.OfficersInForce() {
		officers = append(officers, o.ID)
	}
	return "The access policy does not allow you to see the ECG. Ask " + strings.Join(officers, " or ") + ", who signs the policy."
}

// mayECG reports whether a rule of the policy lets a querier see the trend of a present or former patient with its ECG.
func mayECG(c *config.Cluster, id, patient string) bool {
	isKept := func(f config.FormerPatient) bool { return f.Patient == patient && !f.Expired(time.Now()) }
	return slices.ContainsFunc(c.Rules(id), func(r config.Rule) bool {
		named := slices.Contains(r.Patients, patient) || slices.ContainsFunc(r.Former, isKept)
		return named && grantsECG(r)
	})
}

func grantsECG(r config.Rule) bool {
	return fsm.Covers(r, stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: true})
}
