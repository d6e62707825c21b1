package gateway

import (
	"slices"

	"statnet/store"
)

// A patient's rows can be deleted while the committer runs: by an erasure, or when a real source
// replaces a synthetic one. Her next commitment must then begin a new chain. If it claimed to
// continue the old one, its proof would fail and cost every patient the epoch.

// forgettingStore is the store as the collector sees it.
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

// forgetPatient drops what the committer remembers of a patient whose rows are deleted, and the
// epoch that is being proven. The verifiers are asked again, because her newest commitment can no
// longer be opened here.
func (c *committer) forgetPatient(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.lost, id)
	delete(c.sampled, id)
	c.rewind = true
	c.deletions.Add(1)
}

// signedBefore reports whether one of the rows is a signed SAMPLE before epoch k that names a patient.
func signedBefore(rows []row, k int64, patient string) bool {
	return slices.ContainsFunc(rows, func(r row) bool {
		return r.epoch < k && r.Status == store.SampleSealed && slices.Contains(r.Patients, patient)
	})
}
