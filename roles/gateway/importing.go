package gateway

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// importProgress returns the import progress that the home server shows in its status.
func (g *Gateway) importProgress() wire.Import {
	percent, running := g.collector.ImportProgress()
	return wire.Import{Running: running, Percent: uint32(percent)}
}

// noDataOutcome returns the outcome for a query that cannot be answered for lack of these patients'
// heartbeats: DeclinedImporting if the heartbeats are still to come from their history, otherwise
// DeclinedNoData.
func (g *Gateway) noDataOutcome(q *fsm.Query, patients []member) record.AnswerOutcome {
	if slices.ContainsFunc(patients, func(m member) bool { return g.collector.Importing(m.id) || g.awaitsCommitment(q, m) }) {
		return record.DeclinedImporting
	}
	return record.DeclinedNoData
}

// awaitsCommitment reports whether the patient has heartbeats in the window of a proven query
// while the gateway is still committing its backlog.
func (g *Gateway) awaitsCommitment(q *fsm.Query, m member) bool {
	if !q.Proven() || g.committer.backlogDone() {
		return false
	}
	stored, err := g.closedSums(m, fsm.Bound{Span: q.Record.Window()})
	return err == nil && hasBeats(stored)
}

// backlogDone reports whether every epoch stored at start-up has been committed and decided.
func (c *committer) backlogDone() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}
