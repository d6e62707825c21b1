package verifier

import (
	"time"

	"statnet/chain/fsm"
)

// When things happen, in permille of a question's time by this verifier's clock. Nothing in
// the ledger's rules depends on it.
const (
	answersEnd  = 550 // gateways are done
	blindFrom   = 700 // from here on a verifier objects to what it could not check, too
	pardonFrom  = 700 // a server whose share was once rejected may replace a slow one
	tallyEnd    = 800 // without TALLY the question ends with the reason
	reopenAfter = 100 // after TALLY: others open in the place of silent servers
	sharesEnd   = 950 // without all shares the question ends
	agreeFor    = 250 // for approvals: others fetch and check what they lack
	turnShare   = 20  // see headStart
	lookShare   = 5   // see look
)

// part is a share of a question's time.
func part(q *fsm.Query, permille uint64) time.Duration {
	return time.Duration(q.Record.TimeoutMS*permille/1000) * time.Millisecond
}

// startOf returns the time from which this verifier counts the timeout of a query that it has just
// seen start. That is the ledger's time, unless it lies further back than this verifier can confirm:
// a Raft leader may post the CUT with old clock readings, to end the gateways' time at once. A
// verifier that was not running then cannot tell, and takes the ledger's word.
func (v *Verifier) startOf(q *fsm.Query) time.Time {
	logged, earliest := time.UnixMilli(int64(q.T0)), v.Now().Add(-handInWait)
	if logged.Before(v.started) || logged.After(earliest) {
		return logged
	}
	return earliest
}

// at returns when a share of the query's timeout has passed.
func (b *inbox) at(permille uint64) time.Time { return b.start.Add(part(b.q, permille)) }

func (b *inbox) passed(permille uint64) bool { return !b.v.Now().Before(b.at(permille)) }

// headStart is that of each verifier before the next, and how long one waits for a silent one.
func headStart(q *fsm.Query) time.Duration { return min(part(q, turnShare), 2*time.Second) }
