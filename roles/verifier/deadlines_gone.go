package verifier

import "time"

// A running gateway follows the ledger at every verifier, so each verifier can tell from its own
// connections that a gateway is gone. It must not take another node's word for that: a gateway that
// can answer is connected to a quorum, and any other quorum shares an honest verifier with that one.
const (
	goneAfter   = 2 * time.Minute // absence after which a gateway counts as gone
	redialTime  = 6 * time.Second // in which a running gateway usually connects once the network is back
	longTimeout = 3 * time.Minute // a query with a longer timeout also waits for a gateway that is gone
)

// deadlineOf returns until when this verifier waits for a gateway, unless it connects before then.
func (b *inbox) deadlineOf(gateway string) time.Time {
	full := b.deadline(answersEnd)
	if timeoutPart(b.q, 1000) > longTimeout {
		return full
	}
	gone := b.v.Now().Add(goneAfter - b.v.AbsentFor(gateway))
	if short := later(gone, b.start.Add(redialTime)); short.Before(full) {
		return short
	}
	return full
}

// deadlineOfMissing returns the latest deadline of the gateways that have not replied.
func (b *inbox) deadlineOfMissing() (last time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, gateway := range b.q.Asked {
		if len(b.replies[gateway]) == 0 {
			last = later(last, b.deadlineOf(gateway))
		}
	}
	return last
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
