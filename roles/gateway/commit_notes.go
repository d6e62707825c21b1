package gateway

import (
	"crypto/rand"

	"statnet/chain/fsm"
	"statnet/store"
)

// rho hides what is committed to, and fixes the notes of the epoch. They were stored before, so a
// gateway that is stopped here commits to the same again. An epoch whose notes are missing, as an
// earlier build closed it, or damaged, is committed to all the same.
//
// The version of the notes is chosen here and not when the epoch closes, because only the committer
// is sure to have heard from the ledger. Before rules 6 the gateway may still be rolled back to a
// build that can open version 1 only.
func (c *committer) rho(m member, k int64) (rho [20]byte, err error) {
	notes, ok, err := c.store.Notes(m.id, k)
	if ok {
		if !c.g.is(func(s *fsm.State) bool { return s.Rules() >= fsm.PresenceRules }) {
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
