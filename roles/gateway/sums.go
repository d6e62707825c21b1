package gateway

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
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

// closedPoll is the polling interval while a live patch has not closed the query's window.
const closedPoll = time.Second

// contribution is one patient's input to an answer. In a proven answer a patient has one for
// each span of time that the query covers; otherwise one contribution covers all spans.
type contribution struct {
	member
	fsm.Bound // the span and, with proofs, the commitments that are opened
	window    stat.Totals
	cells     []stat.Totals // one per cell of a profile
	recorded  []record.Span // the time with heartbeats, if the answer declares it
}

func memberOf(x contribution) member              { return x.member }
func pseudonymOf(x contribution) record.Pseudonym { return x.pseudonym }
func boundOf(x contribution) fsm.Bound            { return x.Bound }

// project returns one attribute of every contribution.
func project[T any](all []contribution, of func(contribution) T) []T {
	out := make([]T, len(all))
	for i, x := range all {
		out[i] = of(x)
	}
	return out
}

// hasBeats reports whether sums qualify a patient for an answer. A patient without heartbeats
// adds nothing but would count towards the minimum cohort: nine unworn patches would expose the
// sums of the tenth. Rejected beats alone are noise, even for the irregularity of a window.
// Pauses do qualify, because a heart that beats every four seconds in a good signal produces
// nothing else.
func hasBeats(t stat.Totals) bool { return t.N > 0 || t.Pauses > 0 }

// collectSums returns the contributions to an answer. Each patient is included completely or not
// at all. unreadable counts the patients omitted because their rows are damaged or their states
// are not in this store, as after a move from another gateway.
func (g *Gateway) collectSums(ctx context.Context, p *plan) (in []contribution, unreadable uint64, err error) {
	if p.query.Proven() {
		g.syncCommitments(ctx, p.query)
	} else if err := g.awaitClosed(ctx, p); err != nil {
		return nil, 0, err
	}
	var lost error
	for _, m := range p.members {
		own, err := g.contributionsOf(p, m)
		switch {
		case store.IsUnreadable(err) || errors.Is(err, errChainLost):
			g.queryLog(p.query.ID).Warn("patient omitted from the answer", "patient", hex.EncodeToString(m.pseudonym[:]), "err", err)
			unreadable, lost = unreadable+1, m.wrapError(err)
		case err != nil:
			return nil, 0, &declined{record.DeclinedInternal, m.wrapError(err)}
		}
		in = append(in, own...)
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

// contributionsOf returns one patient's contributions, or none if they contain no heartbeats. A
// patient trend also includes a patient who has only notes, regardless of their content, because
// other nodes can see which patients an answer includes.
func (g *Gateway) contributionsOf(p *plan, m member) (out []contribution, err error) {
	var all stat.Totals
	for _, b := range g.boundsOf(p.query, m) {
		x, err := g.readSpan(p.query, m, b)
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

// readSpan returns a patient's contribution for one span.
func (g *Gateway) readSpan(q *fsm.Query, m member, b fsm.Bound) (x contribution, err error) {
	x = contribution{member: m, Bound: b}
	sums := g.committedSums
	if !q.Proven() {
		// More epochs may close during the reads below, which must all cover the same epochs.
		if b.Span, err = g.closedPart(m, b.Span); err != nil {
			return x, err
		}
		sums = g.closedSums
		if q.Declares() {
			sums = g.recordedSums
		}
	}
	var cells []fsm.Bound
	g.Ledger.View(func(s *fsm.State) { cells = s.CellBounds(q, b) })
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

// boundsOf returns the spans of a patient's time that q covers. For a proven query these are the
// spans with commitments that were accepted before q and that this store can open.
func (g *Gateway) boundsOf(q *fsm.Query, m member) (out []fsm.Bound) {
	segments := slices.DeleteFunc(q.SegmentsAt(g.path), func(x fsm.Segment) bool { return x.Patient != m.pseudonym })
	if !q.Proven() {
		for _, x := range segments {
			out = append(out, fsm.Bound{Patient: m.pseudonym, Span: x.Span})
		}
		return out
	}
	g.Ledger.View(func(s *fsm.State) { out = s.Bounds(q, segments) })
	if len(out) > 0 && out[len(out)-1].End.Epoch <= g.committer.foreignHead(m.id).Epoch {
		return nil
	}
	return out
}

// committedSums returns the difference between the committed states at the two ends of b. It
// does not depend on anything recorded since.
func (g *Gateway) committedSums(m member, b fsm.Bound) (t stat.Totals, err error) {
	start, end, err := g.boundStates(m, b)
	if err != nil {
		return t, err
	}
	return course.Totals(end).Sub(course.Totals(start))
}

// boundStates returns the two states of a patient that an answer proof opens.
func (g *Gateway) boundStates(m member, b fsm.Bound) (start, end zk.State, err error) {
	if start, err = g.stateAt(m, b.Start); err == nil {
		end, err = g.stateAt(m, b.End)
	}
	return start, end, err
}

// stateAt returns the opening of a commitment on the ledger.
func (g *Gateway) stateAt(m member, l fsm.Link) (state zk.State, err error) {
	if l.Leaf == 0 {
		return state, nil // enrolment
	}
	c, ok, err := g.Store.Commitment(m.id, int64(l.Epoch))
	if errors.Is(err, store.ErrPatient) { // no data yet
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

// syncCommitments brings the store up to date with the verifiers, who verify the answer against
// the newest commitments. If too few of them reply, the answer uses the stored ones.
func (g *Gateway) syncCommitments(ctx context.Context, q *fsm.Query) {
	ctx, cancel := context.WithTimeout(ctx, g.timeLeft(q)/4)
	defer cancel()
	if err := errors.Join(g.committer.syncDecisions(ctx), g.committer.refresh(ctx, anyAge)); err != nil {
		g.queryLog(q.ID).Warn("the newest commitments may be missing", "err", err)
	}
}

// closedPart truncates span to the patient's closed epochs. The rest holds no data: either the
// patch has ended or the patient has no recording.
func (g *Gateway) closedPart(m member, span record.Span) (record.Span, error) {
	closed, err := g.closedThrough(m.id)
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

// recordedSums returns a patient's sums over the closed epochs that an answer declares.
// Disclosure control does not see the other epochs, whose observed seconds would distinguish
// asystole from a lost signal.
func (g *Gateway) recordedSums(m member, b fsm.Bound) (stat.Totals, error) {
	if b.Span.Empty() {
		return stat.Totals{}, nil
	}
	return g.Store.RecordedWindow(m.id, int64(b.Span.From/stat.EpochSeconds), int64(b.Span.To/stat.EpochSeconds))
}

// awaitClosed blocks until no beat can still enter any patient's window. It does not wait for
// patches that have ended or failed.
func (g *Gateway) awaitClosed(ctx context.Context, p *plan) error {
	for wait := time.Duration(0); ; wait = closedPoll { // no wait at first: the beats may be in the buffer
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

// unclosed returns the patients whose running patch may still add to epoch k.
func (g *Gateway) unclosed(members []member, k int64) (open []member, err error) {
	for _, m := range members {
		closed, err := g.closedThrough(m.id)
		if err != nil {
			return nil, err
		}
		if closed <= k && g.collector.State(m.id) == intake.Running {
			open = append(open, m)
		}
	}
	return open, nil
}

// closedForGood lies beyond every epoch. It marks a patient whose rows are damaged, and for whom
// nothing more can be stored.
const closedForGood = 1 << 24

func (g *Gateway) closedThrough(patient string) (int64, error) {
	closed, err := g.Store.ClosedThrough(patient)
	if errors.Is(err, store.ErrPatient) {
		return 0, nil // enrolled, but no data yet
	}
	if store.IsUnreadable(err) {
		return closedForGood, nil // so that no caller waits for this patient
	}
	if err != nil {
		return 0, fmt.Errorf("read closed epochs: %w", err)
	}
	return closed, nil
}
