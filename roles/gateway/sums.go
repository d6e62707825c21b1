package gateway

import (
	"context"
	"errors"
	"fmt"
	"sort"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/store"
)

// contribution is one patient's input to an answer. In a proven answer a patient has one for
// each segment; otherwise one contribution covers all her segments.
type contribution struct {
	member
	fsm.Bound // the span and, with proofs, the commitments that are opened
	window    stat.Totals
	lacksAll  bool          // the store has not counted all intervals for some beats of window
	cells     []stat.Totals // one per cell of a profile
	recorded  []record.Span // the time with heartbeats, if the answer declares it
	points    []trend.Point // of a trend
	noted     bool          // a trend has an epoch with notes
}

// add merges the contribution of a later segment into x.
func (x *contribution) add(later contribution) {
	x.window.Add(later.window)
	for i, t := range later.cells {
		x.cells[i].Add(t)
	}
	x.recorded = record.Join(append(x.recorded, later.recorded...))
	x.points = appendPoints(x.points, later.points)
}

func patientOf(x contribution) member             { return x.member }
func pseudonymOf(x contribution) record.Pseudonym { return x.pseudonym }
func boundOf(x contribution) fsm.Bound            { return x.Bound }

// project returns one attribute of every element.
func project[E, T any](all []E, of func(E) T) []T {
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

// collectSums returns the contributions to an answer, and what they lack. It declines if there is no
// contribution, or if the query is too early or would cut a file.
func (g *Gateway) collectSums(ctx context.Context, p *plan) (in []contribution, omissions []record.Omission, err error) {
	if err := g.decideLoss(ctx); err != nil {
		return nil, nil, err
	}
	if p.query.Proven() {
		g.syncCommitments(ctx, p.query)
	}
	if err := g.checkComplete(p); err != nil {
		return nil, nil, err
	}
	if !p.query.Proven() {
		if err := g.awaitClosed(ctx, p); err != nil {
			return nil, nil, err
		}
	}
	for rest := p.segments; len(rest) > 0; {
		n := sort.Search(len(rest), func(i int) bool { return rest[i].member != rest[0].member })
		own, omitted, err := g.contributionsOf(p, rest[:n])
		if err != nil {
			return nil, nil, rest[0].wrapError(err)
		}
		if isLeftOut, err := g.leavesOutFile(p, rest[:n], omitted); err != nil {
			return nil, nil, rest[0].wrapError(err)
		} else if isLeftOut {
			own, omitted = nil, leaveOut(rest[:n], omitted)
		}
		in, omissions, rest = append(in, own...), append(omissions, omitted...), rest[n:]
	}
	if len(in) == 0 {
		return nil, nil, g.declineNoData(p, p.segments, omissions, fmt.Errorf("no heartbeats in %d segments of %d epochs", len(p.segments), p.to-p.from))
	}
	return in, omissions, nil
}

// reading is the result of reading one segment.
type reading struct {
	segment
	sums    *contribution // nil if the segment is damaged or, with proofs, has no commitment
	damaged bool
}

// contributionsOf returns the contributions and omissions of one patient's segments. There is no
// contribution if they contain no heartbeats. A patient trend also includes a patient who has only
// notes, regardless of their content, because other nodes can see which patients an answer includes.
func (g *Gateway) contributionsOf(p *plan, segments []segment) (in []contribution, omissions []record.Omission, err error) {
	readings, included := make([]reading, len(segments)), false
	for i, x := range segments {
		if readings[i], err = g.readSegment(p.query, x); err != nil {
			return nil, nil, err
		}
		sums := readings[i].sums
		if sums == nil {
			continue
		}
		if p.spec.All {
			if err := sums.checkAllCounted(); err != nil {
				return nil, nil, err
			}
		}
		included = included || p.qualifies(sums)
	}
	for _, r := range readings {
		omitted, err := g.omissionsOf(p, r, included)
		if err != nil {
			return nil, nil, err
		}
		switch omissions = append(omissions, omitted...); {
		case !included || r.sums == nil:
		case len(in) == 0 || p.query.Proven():
			in = append(in, *r.sums)
		default:
			in[0].add(*r.sums)
		}
	}
	return in, omissions, nil
}

// readSegment reads a segment completely or not at all. For a proven query it opens the commitments
// that were accepted before the query.
func (g *Gateway) readSegment(q *fsm.Query, x segment) (reading, error) {
	bounds := []fsm.Bound{{Patient: x.pseudonym, Span: x.span}}
	if q.Proven() {
		g.Ledger.View(func(s *fsm.State) {
			bounds = s.Bounds(q, []fsm.Segment{{Patient: x.pseudonym, Gateway: g.path, Span: x.span}})
		})
	}
	if len(bounds) == 0 {
		return reading{segment: x}, nil
	}
	sums, err := g.readSpan(q, x.stay, bounds[0])
	if store.IsUnreadable(err) || errors.Is(err, errChainLost) {
		g.queryLog(q.ID).Warn("patient omitted from the answer", "patient", x.logName(), "err", err)
		return reading{segment: x, damaged: true}, nil
	}
	return reading{segment: x, sums: &sums}, err
}

// readSpan returns a stay's contribution for one span.
func (g *Gateway) readSpan(q *fsm.Query, s stay, b fsm.Bound) (x contribution, err error) {
	x = contribution{member: s.member, Bound: b}
	sums := func(m member, b fsm.Bound) (d store.Difference, err error) {
		d.Totals, err = g.committedSums(m, b)
		return d, err
	}
	if !q.Proven() {
		// More epochs may close during the reads below, which must all cover the same epochs.
		if b.Span, err = g.closedPart(s.member, b.Span); err != nil {
			return x, err
		}
		switch {
		case fsm.CountsPatients(q.Record):
			sums = g.recordedBeats
		case q.Declares():
			sums = g.recordedSums
		default:
			sums = g.closedSums
		}
	}
	var cells []fsm.Bound
	g.Ledger.View(func(state *fsm.State) { cells = state.CellBounds(q, b) })
	x.cells = make([]stat.Totals, len(cells))
	for i, cell := range cells {
		d, err := sums(s.member, cell)
		if err != nil {
			return x, err
		}
		x.cells[i] = d.Totals
	}
	whole, err := sums(s.member, b)
	x.window, x.lacksAll = whole.Totals, whole.LacksAll
	switch {
	case err != nil || b.Span.Empty():
	case q.Trend() && q.Proven():
		x.points, err = g.committedPoints(q, x)
		x.noted = true
	case q.Trend():
		x.points, x.noted, err = g.closedPoints(s, b.Span)
	case q.Declares():
		var runs []store.Run
		runs, err = g.Store.Recorded(s.id, epochAt(b.Span.From), epochAt(b.Span.To))
		x.recorded = project(runs, spanOf)
	}
	return x, err
}

// committedSums returns the difference between the committed states at the two ends of b. It
// does not depend on anything recorded since.
func (g *Gateway) committedSums(m member, b fsm.Bound) (t stat.Totals, err error) {
	start, end, err := g.boundStates(m, b)
	if err != nil {
		return t, err
	}
	return trend.Totals(end).Sub(trend.Totals(start))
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
		return state, nil // the start of the chain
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
func (g *Gateway) closedSums(m member, b fsm.Bound) (t store.Difference, err error) {
	from, to := epochAt(b.Span.From), epochAt(b.Span.To)
	if from >= to {
		return t, nil
	}
	if t, err = g.Store.Sums(m.id, from, to); err != nil {
		return t, fmt.Errorf("read sums of %d epochs: %w", to-from, err)
	}
	return t, nil
}

// recordedSums returns a patient's sums over the closed epochs that an answer declares.
// Disclosure control does not see the other epochs, whose observed seconds would distinguish
// asystole from a lost signal.
func (g *Gateway) recordedSums(m member, b fsm.Bound) (store.Difference, error) {
	if b.Span.Empty() {
		return store.Difference{}, nil
	}
	return g.Store.RecordedSums(m.id, epochAt(b.Span.From), epochAt(b.Span.To))
}

// checkAllCounted declines a query that selects the sums of all intervals if they do not cover the
// contribution, so that the querier can repeat it without them. An omission would take that time from
// the other figures too.
func (x *contribution) checkAllCounted() error {
	lacksAccepted := x.window.All.N < x.window.N // older keys have committed only the accepted intervals
	if x.lacksAll || lacksAccepted {
		return decline(record.DeclinedNotCounted, "the sums of all intervals lack recordings of patient %s", x.logName())
	}
	return nil
}

// qualifies reports whether a contribution puts its patient into the answer. A pure bigeminy has no
// accepted interval, and qualifies where the result shows all intervals. It does not in an audited
// query, because she would give no cover for the others' accepted sums, and the query would differ
// by her from the cohort's other statistics. In an audited query of the statistic patients, only
// a patient with an analysable epoch has every figure, and so gives cover in whatever cell she lies.
func (p *plan) qualifies(x *contribution) bool {
	if p.spec.Statistic == stat.Patients {
		return hasRecorded(x.window) && (x.window.Analysable > 0 || !p.query.Audited() || p.repeats(x.member))
	}
	showsRejected := p.spec.All && !p.query.Audited()
	return hasBeats(x.window) || x.noted || showsRejected && x.window.All.N > 0
}
