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
