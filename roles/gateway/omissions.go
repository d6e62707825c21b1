package gateway

import (
	"cmp"
	"errors"
	"slices"

	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/store"
)

// An answer states what it lacks of each segment. Where several causes apply, the first one counts:
//
//	erased ─▶ lost ─▶ not committed ─▶ no beats
//
// Time in which the store has simply recorded nothing is no omission.

// maxUncommitted bounds the runs of uncommitted epochs that an answer lists, to about 8 KiB. A
// segment with more than its share merges the last ones, and so states more than it lacks.
const maxUncommitted = 256

func (x segment) omission(span record.Span, cause record.Cause) record.Omission {
	return record.Omission{Patient: x.pseudonym, From: span.From, To: span.To, Cause: cause}
}

// omitted collects the omissions of one segment.
type omitted struct {
	segment
	all []record.Omission
}

// add adds the parts of the spans that lie in the segment and have no cause yet.
func (o *omitted) add(cause record.Cause, spans ...record.Span) {
	known := project(o.all, record.Omission.Span)
	for _, span := range record.Join(spans) {
		for _, rest := range record.Subtract(span.Intersect(o.span), known...) {
			o.all = append(o.all, o.omission(rest, cause))
		}
	}
}

// omissionsOf returns what the answer lacks of a segment, oldest first. included says whether the answer
// has a contribution of its patient.
func (g *Gateway) omissionsOf(p *plan, r reading, included bool) ([]record.Omission, error) {
	o := omitted{segment: r.segment}
	switch err := g.addAbsent(&o, p.query.Proven()); {
	case r.damaged || store.IsUnreadable(err) && r.sums == nil:
		o.add(record.CauseLost, r.span)
	case store.IsUnreadable(err):
		o.add(record.CauseNotCommitted, r.span) // the only cause that leaves the segment's sums in the answer
	case err != nil:
		return nil, err
	}
	if included && r.sums == nil && len(o.all) > 0 {
		// The ledger may have commitments to this segment. Verifiers expect those of an included patient
		// to be opened, unless one omission covers the segment.
		return []record.Omission{r.omission(r.span, o.all[0].Cause)}, nil
	}
	uncommitted, err := g.uncommittedIn(p, r)
	var forfeited []record.Span
	if err == nil {
		uncommitted, forfeited, err = g.splitForfeited(p, r.segment, uncommitted)
	}
	if store.IsUnreadable(err) {
		uncommitted = []record.Span{r.span}
	} else if err != nil && !errors.Is(err, store.ErrPatient) {
		return nil, err
	}
	share := maxUncommitted / len(p.segments)
	o.add(record.CauseNotCommitted, coarsen(record.Join(uncommitted), max(share, 1))...)
	o.add(record.CauseLost, coarsen(forfeited, max(share, 2))...) // a single span could withhold a segment that the answer opens
	if !included && r.sums != nil && p.query.Proven() {
		o.add(record.CauseNoBeats, r.span)
	}
	slices.SortFunc(o.all, func(a, b record.Omission) int { return cmp.Compare(a.From, b.From) })
	return o.all, nil
}

// addAbsent adds the erased and the lost time of a segment. Neither reaches beyond the first data that the
// store has of the patient, because a new source may have imported that time again.
func (g *Gateway) addAbsent(o *omitted, proven bool) error {
	absent, err := g.Store.Absent(o.id)
	if err != nil {
		return err
	}
	loss, _, err := g.Store.Loss()
	if err != nil {
		return err
	}
	if o.leaf >= loss.Leaf {
		loss.Until = 0 // the earlier store never held this stay
	}
	first, reset, err := g.firstData(o.member, proven, max(absent.Erased, loss.Until))
	if err != nil {
		return err
	}
	lost := append([]store.Run{{To: min(loss.Until, first)}}, absent.Unsaved...)
	if proven {
		lost = append(lost, absent.Lost...)
	}
	if reset && absent.Erased == 0 && len(absent.Lost) == 0 { // an earlier release reset the chain, and left no mark
		lost = append(lost, store.Run{To: first})
	}
	cause, err := g.causeOfDeletion(o.stay, absent)
	if err != nil {
		return err
	}
	o.add(cause, spanOf(store.Run{To: min(absent.Erased, first)}))
	o.add(record.CauseLost, project(lost, spanOf)...)
	return nil
}

// causeOfDeletion returns why a stay lacks its deleted time. If a file has taken the place of those recordings,
// nothing is missing, but verifiers still expect an omission for their commitments.
func (g *Gateway) causeOfDeletion(s stay, absent store.Absent) (record.Cause, error) {
	if absent.Erased == 0 {
		return record.CauseErased, nil
	}
	state, err := g.Store.State(s.id)
	if err != nil || !intake.FromFile(state) {
		return record.CauseErased, err
	}
	runs, err := g.Store.Recorded(s.id, s.From, s.To)
	if len(runs) == 0 {
		return record.CauseErased, err
	}
	return record.CauseNoBeats, err
}

// firstData returns the epoch of the patient's first commitment, and whether it reset the chain. Without
// proofs it returns the first recorded epoch below limit. The epoch is [endless] if there is none.
func (g *Gateway) firstData(m member, proven bool, limit int64) (epoch int64, reset bool, err error) {
	found := false
	if proven {
		epoch, found, err = g.Store.FirstCommitment(m.id)
	} else if limit > 0 {
		var runs []store.Run
		if runs, err = g.Store.Recorded(m.id, 0, limit); len(runs) > 0 {
			return runs[0].From, false, err
		}
	}
	if errors.Is(err, store.ErrPatient) {
		return endless, false, nil
	}
	if err != nil || !found {
		return endless, false, err
	}
	sm, _, err := g.Store.Sample(epoch)
	rec := recordOf(sm)
	return epoch, rec != nil && rec.ResetsChain(m.pseudonym), err
}

// uncommittedIn returns the time in which a segment has heartbeats that its sums lack: those of open
// epochs, those that are still to be imported and, with proofs, those without a commitment that was
// accepted before the query.
func (g *Gateway) uncommittedIn(p *plan, r reading) ([]record.Span, error) {
	from, to := r.epochs()
	closed, err := g.closedThrough(r.id)
	if err != nil {
		return nil, err
	}
	var runs []store.Run
	switch last, ok, err := g.Store.LastBeat(r.id); {
	case g.collector.Importing(r.id):
		runs = append(runs, store.Run{From: closed, To: to})
	case err == nil && ok && p.counts(last) && epochAt(uint64(last.At/1e6)) >= closed:
		runs = append(runs, store.Run{From: closed, To: epochAt(uint64(last.At/1e6)) + 1})
	}
	if !p.query.Proven() {
		return project(runs, spanOf), nil
	}
	through := int64(0)
	if r.sums != nil {
		through = int64(r.sums.End.Epoch)
	}
	skipped, err := g.Store.Uncommitted(r.id, from, to, through)
	return project(append(runs, skipped...), spanOf), err
}

// coarsen returns at most n spans that cover the given ascending ones.
func coarsen(spans []record.Span, n int) []record.Span {
	if len(spans) > n {
		spans[n-1].To = spans[len(spans)-1].To
		return spans[:n]
	}
	return spans
}
