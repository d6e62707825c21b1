package fsm

import (
	"slices"

	"statnet/chain/record"
)

// ShareFault holds the newest leaves that show a server failing at threshold decryption. A field is
// zero if there is none, or if the server has delivered a valid share for a later TALLY.
type ShareFault struct {
	Rejected uint64 // END that names its share as invalid
	Missed   uint64 // TALLY that replaced it, or END for missing shares; only of the last day
}

// ShareFaults returns the faults of each server, by its index from 1. It is derived from the logged
// queries, so it is the same on all verifiers and after a restart. [State.Step] does not depend on it.
func (s *State) ShareFaults() map[byte]ShareFault {
	rejected, missed, delivered := newestLeaves{}, newestLeaves{}, newestLeaves{}
	for _, q := range s.d.Queries {
		last := q.LatestTally()
		if last == nil {
			continue
		}
		if s.d.LedgerMS < q.T0+dayMS {
			for _, server := range q.Tallies[0].Servers {
				if !slices.Contains(last.Servers, server) {
					missed.note(q, last.Leaf, server)
				}
			}
			if q.Outcome == record.OutcomeShareMissing { // END does not say whose
				missed.note(q, q.CloseLeaf, last.Servers...)
			}
		}
		for _, share := range last.Shares {
			if q.Outcome == record.OutcomeShareInvalid && q.Ending != nil {
				rejected.note(q, q.CloseLeaf, share.Server)
			} else if q.Outcome.Opened() {
				delivered.note(q, last.Leaf, share.Server)
			}
		}
	}
	faults := map[byte]ShareFault{}
	for i, server := range s.settings.servers {
		faults[byte(i+1)] = ShareFault{Rejected: rejected.after(server, delivered[server]), Missed: missed.after(server, delivered[server])}
	}
	return faults
}

// newestLeaves holds the newest leaf of one kind of event, by server path: a replacement inherits its
// predecessor's index, but not its faults.
type newestLeaves map[string]uint64

func (n newestLeaves) note(q *Query, leaf uint64, servers ...byte) {
	for _, i := range servers {
		server := q.Servers[i-1]
		n[server] = max(n[server], leaf)
	}
}

// after returns the server's leaf if it is later than the given one, and otherwise zero.
func (n newestLeaves) after(server string, leaf uint64) uint64 {
	if n[server] > leaf {
		return n[server]
	}
	return 0
}
