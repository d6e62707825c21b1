package receipt

import (
	"statnet/chain/record"
	"statnet/config"
)

// Cluster returns the cluster with the newest policy in the receipt. The caller must not modify it.
func (r *Report) Cluster() *config.Cluster { return r.state.Cluster() }

// CohortMembers returns the patients who belonged to a cohort in the window of a trend, as far as
// its receipt shows that. A patient may occur twice.
//
// The receipt has cluster.yaml, the POLICY that allowed the QUERY, and the newest POLICY. If it lacks
// one before the QUERY, cluster.yaml may have been out of force for years, so the members are those
// at the QUERY. The first members of a later cohort count for all earlier times, as on the ledger.
func (r *Report) CohortMembers(id string) (members []record.Pseudonym) {
	if !r.lacksEarlierPolicy {
		for _, m := range r.state.Memberships(id, r.Query.Record.Window()) {
			members = append(members, m.Patient)
		}
		return members
	}
	cohort, ok := r.atQuery.Cohort(id)
	if !ok {
		cohort, ok = r.Cluster().Cohort(id)
	}
	if !ok {
		return nil
	}
	for _, patient := range cohort.Patients {
		members = append(members, record.PseudonymOf(r.cluster.Name, patient))
	}
	return members
}
