package gateway

import (
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
)

// The statistic patients covers exactly the recorded epochs, which have a beat in a good signal, accepted
// or not. A gateway with proofs commits to the sums of these epochs alone, and disclosure control knows
// only them. A pure bigeminy is therefore in an individual-level answer, and a patch that sends only noise is in none.

// recordedBeats returns a patient's sums over her recorded epochs, whether or not the answer declares them.
// The noise of other epochs would make her heart rate and her rejected share differ from the proven ones.
func (g *Gateway) recordedBeats(m member, b fsm.Bound) (store.Difference, error) {
	if b.Span.Empty() {
		return store.Difference{}, nil
	}
	return g.Store.RecordedBeats(m.id, epochAt(b.Span.From), epochAt(b.Span.To))
}

// hasRecorded reports whether sums that cover only recorded epochs cover at least one.
func hasRecorded(t stat.Totals) bool { return t.N > 0 || t.REJ > 0 }

// counts reports whether the answer would lack something without a beat.
func (p *plan) counts(b ecg.Beat) bool {
	if p.spec.Statistic == stat.Patients {
		return b.Flags&(ecg.First|ecg.Quality) == 0
	}
	return b.Flags.Accepted()
}

// splitForfeited divides a segment's uncommitted time into that which a later answer may have, and that to
// which the gateway can never commit. The statistic patients would wait for the latter for ever, so it is
// stated as lost. Nothing is forfeited for another statistic, during an import, or without proofs, where a
// failed source can still resume in its open epochs.
func (g *Gateway) splitForfeited(p *plan, x segment, uncommitted []record.Span) (awaited, forfeited []record.Span, err error) {
	if p.spec.Statistic != stat.Patients || !p.query.Proven() || g.collector.Importing(x.id) {
		return uncommitted, nil, nil
	}
	// This is read before the store, so that an epoch that is accepted in between is not taken for lost.
	from, to := x.epochs()
	to = max(from, min(to, g.firstCommittable()))
	closed, err := g.closedThrough(x.id)
	if err != nil {
		return nil, nil, err
	}
	runs, err := g.Store.Uncommitted(x.id, from, to, endless)
	if err != nil {
		return nil, nil, err
	}
	if closed < to {
		runs = append(runs, store.Run{From: max(from, closed), To: to})
	}
	never := record.Join(project(runs, spanOf))
	for _, span := range record.Join(uncommitted) {
		rest := record.Subtract(span, never...)
		awaited, forfeited = append(awaited, rest...), append(forfeited, record.Subtract(span, rest...)...)
	}
	return awaited, forfeited, nil
}

// firstCommittable returns the epoch before which no further SAMPLE can be accepted. Expiry follows ledger
// time, so that a clock which is ahead forfeits nothing.
func (g *Gateway) firstCommittable() int64 {
	var now uint64
	g.Ledger.View(func(s *fsm.State) { now = uint64(s.LedgerTime() / 1000) })
	expired := epochAt(now) - int64(fsm.MaxSampleAge.Seconds())/record.WindowGrain - 1
	return max(expired, g.committer.since.Load(), g.committer.decided.Load())
}
