package gateway

import (
	"maps"
	"slices"

	"statnet/store"
)

// A patient's rows can be deleted while the committer runs, by an erasure or when a real source
// replaces a synthetic one. The patient's next commitment must then reset the chain. If it
// claimed to continue the old chain, its proof would fail and every patient would lose the
// epoch.

// forgettingStore is the collector's view of the store. It notifies the committer of deletions.
type forgettingStore struct {
	*store.Store
	g *Gateway
}

// Forget implements intake.Store.
func (s forgettingStore) Forget(patient string) error {
	s.g.committer.forgetPatient(patient) // for a SAMPLE that is being signed
	defer s.g.committer.forgetPatient(patient)
	return s.Store.Forget(patient)
}

// forgetPatient clears the committer's state for a patient whose rows are deleted, and discards
// the epoch that is being proven. It also forces a refresh, because the patient's newest
// commitment can no longer be opened here.
func (c *committer) forgetPatient(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.lost, func(s stayID, _ error) bool { return s.patient == id })
	c.rewind = true
	c.deletions.Add(1)
}

// signedBefore reports whether one of the rows is a signed SAMPLE before epoch k that continues a stay's chain.
func signedBefore(rows []row, k int64, s stay) bool {
	return slices.ContainsFunc(rows, func(r row) bool {
		return r.epoch < k && s.has(r.epoch) && r.Status == store.SampleSealed && slices.Contains(r.Patients, s.id)
	})
}
