package gateway

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/internal/node/clock"
	"statnet/roles/gateway/intake"
	"statnet/stat"
	"statnet/store"
)

// closedPoll is how often a live patch is asked whether its window is closed.
const closedPoll = time.Second

// place is what one place of an answer adds to it. With proofs a patient has one for each
// span of her time that the question takes, else one for all.
type place struct {
	member
	fsm.Bound // its span; with proofs also what is opened
	window    stat.Totals
	cells     []stat.Totals // of a profile, one each
	recorded  []record.Span // the time with heartbeats, if the answer declares it
}

func memberOf(x place) member              { return x.member }
func pseudonymOf(x place) record.Pseudonym { return x.pseudonym }
func boundOf(x place) fsm.Bound            { return x.Bound }

// each lists one thing of every place.
func each[T any](all []place, of func(place) T) []T {
	out := make([]T, len(all))
	for i, x := range all {
		out[i] = of(x)
	}
	return out
}

// hasBeats reports whether a patient takes part in an answer. One without a
// heartbeat adds nothing to it, but would count towards the minimum cohort: nine
// patches on a table would open the sum of the tenth, which is worn. Nothing but
// rejected beats is noise, also for the irregularity of a window; but a heart with
// a beat every four seconds has pauses only, between beats in a good signal.
func hasBeats(t stat.Totals) bool { return t.N > 0 || t.Pauses > 0 }

// sums reads the sums of those who take part in the answer, all of a patient or nothing.
// unreadable counts those who do not because their rows are damaged, or because their
// states are not here: a POLICY may have moved one from another gateway.
func (g *Gateway) sums(ctx context.Context, p *plan) (in []place, unreadable uint64, err error) {
	if p.query.Proven() {
		g.settle(ctx, p.query)
	} else if err := g.awaitClosed(ctx, p); err != nil {
		return nil, 0, err
	}
	var lost error
	for _, m := range p.members {
		hers, err := g.places(p, m)
		switch {
		case store.IsUnreadable(err) || errors.Is(err, errChainLost):
			g.step(p.query.ID).Warn("patient left out", "patient", hex.EncodeToString(m.pseudonym[:]), "err", err)
			unreadable, lost = unreadable+1, m.fault(err)
		case err != nil:
			return nil, 0, &declined{record.DeclinedInternal, m.fault(err)}
		}
		in = append(in, hers...)
	}
	switch {
	case len(in) > 0:
		return in, unreadable, nil
	case lost != nil:
		return nil, 0, &declined{record.DeclinedInternal, lost}
	default:
		return nil, 0, decline(g.noDataOutcome(p.query, p.members), "no heartbeats of %d patients in %d epochs", len(p.members), p.to-p.from)
	}
}

// places are those of one patient, none if she has no heartbeats in them. A course also takes her if
// it has only notes to show, whatever they say: other nodes see who is in an answer.
func (g *Gateway) places(p *plan, m member) (out []place, err error) {
	var all stat.Totals
	for _, b := range g.bounds(p.query, m) {
		x, err := g.read(p.query, m, b)
		if err != nil {
			return nil, err
		}
		all.Add(x.window)
		if len(out) == 0 || p.query.Proven() {
			out = append(out, x)
			continue
		}
		out[0].window, out[0].recorded = all, append(out[0].recorded, x.recorded...)
		for i, t := range x.cells {
			out[0].cells[i].Add(t)
		}
	}
	if hasBeats(all) || p.query.Course() && p.query.Proven() {
		return out, nil
	}
	if !p.query.Course() {
		return nil, nil
	}
	if noted, err := g.notedEpochs(p, m); err != nil || len(noted) == 0 {
		return nil, err
	}
	return out, nil
}

// read gives the sums of one span.
func (g *Gateway) read(q *fsm.Query, m member, b fsm.Bound) (x place, err error) {
	x = place{member: m, Bound: b}
	sums := g.committedSums
	if !q.Proven() {
		// Epochs may close during the reads below, which must all be about the same ones.
		if b.Span, err = g.closedPart(m, b.Span); err != nil {
			return x, err
		}
		sums = g.closedSums
		if q.Declares() {
			sums = g.recordedSums
		}
	}
	var cells []fsm.Bound
	g.Ledger.View(func(s *fsm.State) { cells = s.CellsOf(q, b) })
	x.cells = make([]stat.Totals, len(cells))
	for i, cell := range cells {
		if x.cells[i], err = sums(m, cell); err != nil {
			return x, err
		}
	}
	if x.window, err = sums(m, b); err != nil || !q.Declares() || b.Span.Empty() {
		return x, err
	}
	runs, err := g.Store.Recorded(m.id, int64(b.Span.From/stat.EpochSeconds), int64(b.Span.To/stat.EpochSeconds))
	for _, r := range runs {
		x.recorded = append(x.recorded, record.Span{From: uint64(r.From) * stat.EpochSeconds, To: uint64(r.To) * stat.EpochSeconds})
	}
	return x, err
}

// bounds are the spans of a patient's time that the question takes. With proofs they are those
// in which something was accepted before it that this store can open.
func (g *Gateway) bounds(q *fsm.Query, m member) (out []fsm.Bound) {
	if !q.Proven() {
		for _, span := range q.Record.Spans(m.pseudonym) {
			out = append(out, fsm.Bound{Patient: m.pseudonym, Span: span})
		}
		return out
	}
	g.Ledger.View(func(s *fsm.State) { out = s.Places(q, []record.Pseudonym{m.pseudonym}) })
	if len(out) > 0 && out[len(out)-1].End.Epoch <= g.committer.elsewhere(m.id).Epoch {
		return nil
	}
	return out
}

// committedSums are a patient's by the states that were committed to, wherever the store stands
// by now.
func (g *Gateway) committedSums(m member, b fsm.Bound) (t stat.Totals, err error) {
	start, end, err := g.states(m, b)
	if err != nil {
		return t, err
	}
	return course.Totals(end).Sub(course.Totals(start))
}

// states are what a proof opens of a patient.
func (g *Gateway) states(m member, b fsm.Bound) (start, end zk.State, err error) {
	if start, err = g.stateAt(m, b.Start); err == nil {
		end, err = g.stateAt(m, b.End)
	}
	return start, end, err
}

// stateAt is the state under a commitment of the ledger.
func (g *Gateway) stateAt(m member, l fsm.Link) (state zk.State, err error) {
	if l.Leaf == 0 {
		return state, nil // enrolment
	}
	c, ok, err := g.Store.Commitment(m.id, int64(l.Epoch))
	if errors.Is(err, store.ErrPatient) { // of whom nothing has come yet
		err = nil
	}
	if err == nil && (!ok || record.Hash(c.Value) != l.Commitment) {
		return state, fmt.Errorf("state of epoch %d, leaf %d: %w", l.Epoch, l.Leaf, errChainLost)
	}
	if err == nil {
		state, err = openState(c)
	}
	if errors.Is(err, store.ErrDamaged) {
		err = fmt.Errorf("%w: %w", errChainLost, err)
	}
	return state, err
}

// settle has this store know what verifiers know before q is answered: they judge the answer
// by the newest commitments. If too few of them can say, the answer takes what is here.
func (g *Gateway) settle(ctx context.Context, q *fsm.Query) {
	ctx, cancel := context.WithTimeout(ctx, g.remaining(q)/4)
	defer cancel()
	if err := errors.Join(g.committer.takeIn(ctx), g.committer.refresh(ctx, anyAge)); err != nil {
		g.step(q.ID).Warn("the newest commitments may be missing", "err", err)
	}
}

// closedPart cuts a span to a patient's closed epochs. Those behind the end of a patch that has
// ended hold nothing, and neither do those of a patient without data.
func (g *Gateway) closedPart(m member, span record.Span) (record.Span, error) {
	closed, err := g.closed(m.id)
	span.To = max(span.From, min(span.To, uint64(closed)*stat.EpochSeconds))
	return span, err
}

// closedSums returns a patient's sums over closed epochs.
func (g *Gateway) closedSums(m member, b fsm.Bound) (t stat.Totals, err error) {
	from, to := int64(b.Span.From/stat.EpochSeconds), int64(b.Span.To/stat.EpochSeconds)
	if from >= to {
		return t, nil
	}
	if t, err = g.Store.Window(m.id, from, to); err != nil {
		return t, fmt.Errorf("read sums of %d epochs: %w", to-from, err)
	}
	return t, nil
}

// recordedSums returns a patient's sums over the closed epochs that an answer declares. Disclosure
// control does not see the others, whose observed seconds would tell asystole from a lost signal.
func (g *Gateway) recordedSums(m member, b fsm.Bound) (stat.Totals, error) {
	if b.Span.Empty() {
		return stat.Totals{}, nil
	}
	return g.Store.RecordedWindow(m.id, int64(b.Span.From/stat.EpochSeconds), int64(b.Span.To/stat.EpochSeconds))
}

// awaitClosed returns once every patient's window is closed: no beat can still enter
// it. Patches that have ended, or failed, deliver nothing more.
func (g *Gateway) awaitClosed(ctx context.Context, p *plan) error {
	for wait := time.Duration(0); ; wait = closedPoll { // at first the beats may be here, in the buffer
		open, err := g.unclosed(p.members, p.to-1)
		if err != nil || len(open) == 0 {
			return err
		}
		if !clock.Sleep(ctx, wait) {
			return decline(g.noDataOutcome(p.query, open), "the window of %d patients is not closed yet", len(open))
		}
		if err := g.collector.Flush(); err != nil {
			return err
		}
	}
}

// unclosed are those whose running patch may still add to epoch k.
func (g *Gateway) unclosed(members []member, k int64) (open []member, err error) {
	for _, m := range members {
		closed, err := g.closed(m.id)
		if err != nil {
			return nil, err
		}
		if closed <= k && g.collector.State(m.id) == intake.Running {
			open = append(open, m)
		}
	}
	return open, nil
}

// closedForGood is beyond every epoch: the patient's rows are damaged, and nothing more of her
// can be stored.
const closedForGood = 1 << 24

func (g *Gateway) closed(patient string) (int64, error) {
	closed, err := g.Store.ClosedThrough(patient)
	if errors.Is(err, store.ErrPatient) {
		return 0, nil // enrolled, but nothing has come yet
	}
	if store.IsUnreadable(err) {
		return closedForGood, nil // nobody waits for her
	}
	if err != nil {
		return 0, fmt.Errorf("read closed epochs: %w", err)
	}
	return closed, nil
}
