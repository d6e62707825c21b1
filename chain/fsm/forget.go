package fsm

import (
	"maps"

	"statnet/chain/record"
)

// The state forgets what no rule needs any more, once a day of ledger time:
//
//	idem keys     after 8 days: a record that comes again is refused by what it says
//	questions     90 days after they ended, if nobody knows the answer
//	failed keys   8 days after their generation began, since rules 6; never the newest
const (
	dayMS       = 24 * 3600 * 1000
	keptDays    = 8
	keptQueryMS = 90 * dayMS
)

func (s *State) forget(cut uint64) {
	day := s.d.LedgerMS / dayMS
	if s.replay || day <= s.d.Day {
		return
	}
	s.d.Day, s.d.Days = day, append(s.d.Days, cut)
	if len(s.d.Days) > keptDays {
		maps.DeleteFunc(s.d.Idem, func(_ record.Hash, e idemEntry) bool { return e.Leaf != 0 && e.Leaf < s.d.Days[0] })
		s.d.Days = s.d.Days[1:]
	}
	for id, q := range s.d.Queries {
		if q.Phase == Closed && len(q.Tallies) == 0 && s.d.LedgerMS >= q.T0+q.Record.TimeoutMS+keptQueryMS {
			delete(s.d.Queries, id)
		}
	}
	if s.d.Rules >= PresenceRules { // one server can make any number of key generations fail
		maps.DeleteFunc(s.d.Keygens, func(generation uint64, k *Key) bool {
			return k.Status == KeyAborted && generation != s.d.Latest && s.d.LedgerMS >= k.StartedMS+keptDays*dayMS
		})
	}
}

// Of hours more than 90 days ago gateways keep sums and commitments by the hour only.
const (
	fineMS     = 90 * dayMS
	coarseHour = 3600
)

// Grain is what a window that begins or ends at a time, Unix seconds, must be a multiple
// of.
func (s *State) Grain(at uint64) uint64 {
	if at*1000+fineMS < s.d.LedgerMS {
		return coarseHour
	}
	return record.WindowGrain
}

// HourlyBefore returns the full hour, in Unix seconds, before which the gaps of q must begin and end
// on the hour. It depends on the query alone, so all verifiers agree whenever they ask, and it
// satisfies [State.Grain] for as long as the query can be registered.
func HourlyBefore(q *record.Query) uint64 {
	const hourMS = coarseHour * 1000
	return (max(q.NotAfter, fineMS) - fineMS + hourMS - 1) / hourMS * coarseHour
}

func (s *State) onGrain(q *record.Query) error {
	if q.From%s.Grain(q.From) != 0 || q.To%s.Grain(q.To) != 0 {
		return policy("P4", "window of %s to %s: what is more than 90 days ago is kept by the hour", second(q.From), second(q.To))
	}
	for _, g := range q.Without {
		if s.d.Rules >= PresenceRules && (g.From%s.Grain(g.From) != 0 || g.To%s.Grain(g.To) != 0) {
			return policy("P4", "gap from %s to %s: sums older than 90 days are kept by the hour", second(g.From), second(g.To))
		}
	}
	return nil
}
