package verifier

import (
	"time"

	"statnet/chain/fsm"
)

// The schedule of a query, in thousandths of its timeout and by this verifier's clock. The ledger's
// state machine does not depend on it.
const (
	answersEnd    = 550 // deadline for the gateways' answers; see deadlineOf
	uncheckedFrom = 700 // a verifier also objects to answers that it could not check
	pardonFrom    = 700 // a server whose share was once rejected may replace a slow one
	tallyEnd      = 800 // a query that has no TALLY is ended
	reissueAfter  = 100 // time from the TALLY until unresponsive servers are replaced
	sharesEnd     = 950 // a query that lacks a share is ended
	approvalTime  = 250 // time to collect approvals, during which peers fetch and check items
	turnTime      = 20  // see headStart
	idleTime      = 5   // see fetchIfIdle
)

// timeoutPart returns the given thousandths of a query's timeout.
func timeoutPart(q *fsm.Query, permille uint64) time.Duration {
	return time.Duration(q.Record.TimeoutMS*permille/1000) * time.Millisecond
}

// startOf returns the time from which this verifier counts the timeout of a query that it has just
// seen start. That is the ledger's time, unless it lies further back than this verifier can confirm:
// a Raft leader may post the CUT with old clock readings, to end the gateways' time at once. A
// verifier that was not running then cannot tell, and trusts the ledger's time.
func (v *Verifier) startOf(q *fsm.Query) time.Time {
	logged, earliest := time.UnixMilli(int64(q.T0)), v.Now().Add(-ledgerWait)
	if logged.Before(v.started) || logged.After(earliest) {
		return logged
	}
	return earliest
}

// deadline returns the time at which the given thousandths of the query's timeout have passed.
func (b *inbox) deadline(permille uint64) time.Time { return b.start.Add(timeoutPart(b.q, permille)) }

func (b *inbox) passed(permille uint64) bool { return b.reached(b.deadline(permille)) }

func (b *inbox) reached(t time.Time) bool { return !b.v.Now().Before(t) }

// headStart returns the time between two verifiers' turns, which is also how long a verifier waits
// for an unresponsive peer.
func headStart(q *fsm.Query) time.Duration { return min(timeoutPart(q, turnTime), 2*time.Second) }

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
