package querier

import (
	"context"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
)

// unprovable replaces [fsm.NotCommitted] for time that can never be committed. The output keeps the
// released reason; see [coverage.parts].
const unprovable fsm.Reason = "unprovable"

// markUnprovable returns the missing parts of a query, with the reason [unprovable] for those that no
// wait can bring. The ledger refuses an epoch that has expired, that precedes its gateway's newest one,
// or that a BATCH has refused before.
func (q *Querier) markUnprovable(ctx context.Context, query *fsm.Query, missing []fsm.Missing) []fsm.Missing {
	isOmitted := func(m fsm.Missing) bool {
		a := query.Answers[m.Gateway]
		return m.Reason == fsm.NotCommitted && a != nil && a.Stands()
	}
	omitted := slices.DeleteFunc(slices.Clone(missing), func(m fsm.Missing) bool { return !isOmitted(m) })
	if !query.Proven() || len(omitted) == 0 {
		return missing
	}
	expired := time.UnixMilli(int64(query.T0)).Add(-fsm.MaxSampleAge)
	heads := q.headsBefore(ctx, query, omitted)
	refused := q.refusedBefore(query, omitted)
	isPending := func(m fsm.Missing) bool {
		end := unixTime(m.To)
		return end.After(expired) && end.After(heads[m.Gateway].Through) && m.To > refused[m.Gateway]
	}
	// A gateway that declines because its last epoch is still open omits its committed time too.
	overstates := map[string]bool{}
	for _, m := range omitted {
		if isPending(m) && query.Answers[m.Gateway].Decision != fsm.Accepted {
			overstates[m.Gateway] = true
		}
	}
	var out []fsm.Missing
	for _, m := range missing {
		switch end := refused[m.Gateway]; {
		case !isOmitted(m), overstates[m.Gateway]:
		case !isPending(m):
			m.Reason = unprovable
		case m.From < end: // only its beginning was refused
			lost := m
			lost.To, lost.Reason = end, unprovable
			out = append(out, lost)
			m.From = end
		}
		out = append(out, m)
	}
	return out
}

// refusedBefore returns, by gateway, the time in Unix seconds up to which BATCHes had refused the
// parts before a query. The state has only a gateway's newest refusal. One that follows the query
// does not count, because earlier epochs may have been accepted in between.
func (q *Querier) refusedBefore(query *fsm.Query, parts []fsm.Missing) map[string]uint64 {
	ends := map[string]uint64{}
	var at uint64
	q.Ledger.View(func(s *fsm.State) {
		at = s.LastBatch()
		for _, m := range parts {
			for from := max(m.From, ends[m.Gateway]); from < m.To; from += record.WindowGrain {
				if _, refused := s.RefusedSample(m.Gateway, from/record.WindowGrain); !refused {
					break
				}
				ends[m.Gateway] = from + record.WindowGrain
			}
		}
	})
	for at > query.Leaf && len(ends) > 0 {
		batch, err := samples.Reader{Leaf: q.Ledger.Leaf}.Batch(at)
		if err != nil {
			q.Log.Debug("cannot read which SAMPLEs were refused", "err", err)
			return nil
		}
		for _, r := range batch.Refused {
			delete(ends, r.Gateway)
		}
		at = batch.Previous
	}
	return ends
}

// headsBefore returns how far the gateways of the parts had committed before a query. It may omit a
// gateway that had passed none of its parts, and omits all if the BATCHes cannot be read.
func (q *Querier) headsBefore(ctx context.Context, query *fsm.Query, parts []fsm.Missing) map[string]samples.Head {
	var gateways []string
	earliest := query.Record.To
	for _, m := range parts {
		gateways = append(gateways, m.Gateway)
		earliest = min(earliest, m.To)
	}
	var batch uint64
	q.Ledger.View(func(s *fsm.State) { batch = s.LastBatch() })
	ctx, cancel := context.WithTimeout(ctx, paceTimeout)
	defer cancel()
	read, asked := q.sampleReader(ctx), time.UnixMilli(int64(query.T0))
	var heads map[string]samples.Head
	batch, err := read.Before(query.Leaf, batch)
	if err == nil {
		heads, err = read.Heads(batch, unique(gateways), asked, asked.Sub(unixTime(earliest)))
	}
	if err != nil {
		q.Log.Debug("cannot read how far gateways have committed", "err", err)
	}
	return heads
}
