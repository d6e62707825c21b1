package gateway

import (
	"crypto/rand"

	"statnet/chain/fsm"
	"statnet/store"
)

// rho returns the blinding value for a patient's commitment of epoch k. It is a hash of the
// epoch's notes, so the commitment binds them too. The notes are already stored, so a restarted
// gateway derives the same value. If they are damaged, or missing because an earlier build
// closed the epoch, rho is random.
//
// The version of the notes is chosen here rather than when the epoch closes, because only the
// committer is sure to have read the ledger. Under an older protocol version the gateway may still
// be rolled back to a build that cannot open newer notes.
func (c *committer) rho(m member, k int64) (rho [20]byte, err error) {
	notes, ok, err := c.store.Notes(m.id, k)
	if ok {
		if !c.g.ledgerSatisfies(func(s *fsm.State) bool { return s.Has(fsm.NotesV2) }) {
			notes = notes.Version1()
		} else if !c.g.ledgerSatisfies(func(s *fsm.State) bool { return s.Has(fsm.NotesV3) }) {
			notes = notes.Version2()
		}
		return notes.Rho(), nil
	}
	if err != nil && !store.IsUnreadable(err) {
		return rho, err
	}
	_, err = rand.Read(rho[:])
	return rho, err
}
