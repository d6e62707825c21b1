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
// committer is sure to have read the ledger. Before protocol version 6 the gateway may still be
// rolled back to a build that can open only version 1.
func (c *committer) rho(m member, k int64) (rho [20]byte, err error) {
	notes, ok, err := c.store.Notes(m.id, k)
	if ok {
		if !c.g.ledgerSatisfies(func(s *fsm.State) bool { return s.Has(fsm.NotesV2) }) {
			notes = notes.Version1()
		}
		return notes.Rho(), nil
	}
	if err != nil && !store.IsUnreadable(err) {
		return rho, err
	}
	_, err = rand.Read(rho[:])
	return rho, err
}
