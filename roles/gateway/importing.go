package gateway

import (
	"slices"

	"statnet/chain/record"
	"statnet/wire"
)

// importProgress returns the import progress that the home server shows in its status.
func (g *Gateway) importProgress() wire.Import {
	percent, running := g.collector.ImportProgress()
	return wire.Import{Running: running, Percent: uint32(percent)}
}

// declineNoData declines a query for lack of the heartbeats of some segments. The outcome is
// DeclinedImporting if they are still to come from a history or from the backlog of a starting
// gateway. Otherwise it is DeclinedNoData, with the omissions. A backlog must not hide data that is gone for
// good, as on the first start after a lost disk.
func (g *Gateway) declineNoData(p *plan, lacking []segment, omissions []record.Omission, reason error) error {
	causes := project(omissions, func(o record.Omission) record.Cause { return o.Cause })
	gone := slices.Contains(causes, record.CauseLost) || slices.Contains(causes, record.CauseErased)
	isStarting := p.query.Proven() && !g.committer.backlogDone()
	isInBacklog := isStarting && !gone && g.mayStillCommit(p, omissions)
	if isInBacklog || slices.ContainsFunc(lacking, func(x segment) bool { return g.collector.Importing(x.id) }) {
		return &declined{outcome: record.DeclinedImporting, reason: reason}
	}
	return &declined{outcome: record.DeclinedNoData, reason: reason, omissions: omissions}
}

// mayStillCommit reports whether one of the omissions is uncommitted time that a later answer may have.
func (g *Gateway) mayStillCommit(p *plan, omissions []record.Omission) bool {
	ids := map[record.Pseudonym]string{}
	for _, x := range p.segments {
		ids[x.pseudonym] = x.id
	}
	return slices.ContainsFunc(omissions, func(o record.Omission) bool {
		return o.Cause == record.CauseNotCommitted && !g.isUnprovable(ids[o.Patient], o.Span())
	})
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
