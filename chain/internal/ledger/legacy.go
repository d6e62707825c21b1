package ledger

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/note"
)

// The upgrade to protocol version 5 changes the origin of a ledger's
// checkpoints, so a replica may meet notes from either side of it.

// NoteOrigin returns the origin that the note in data names, if checkpoints of
// this ledger may use it. Otherwise it returns origin.
func NoteOrigin(data []byte, origin string) string {
	if cp, err := note.ParseUnverified(data); err == nil && fsm.IsCheckpointOrigin(origin, cp.Origin) {
		return cp.Origin
	}
	return origin
}

// rostersFor returns the rosters that verify the note in data. If the note is
// from after an upgrade that this replica has not reached, the same quorum
// applies under the new origin. The caller must hold the lock or have exclusive
// access.
func (r *Replica) rostersFor(data []byte) []fsm.Roster {
	lists := r.Rosters()
	if lists[len(lists)-1].Protocol == 0 && NoteOrigin(data, r.Origin) != r.Origin {
		lists = slices.Clone(lists)
		for i := range lists {
			lists[i].Protocol = fsm.TallyVersion
		}
	}
	return lists
}
