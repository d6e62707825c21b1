package zk

import (
	"slices"

	"github.com/consensys/gnark/frontend"
)

// epochCircuit proves an [EpochStatement]: the state under ComNew is [State.Apply] of the state
// under ComOld and some epoch. The challenge x of its lookups follows one commitment to all secret
// inputs but Old and OldAll. ComOld binds those, and no lookup depends on them.
type epochCircuit struct {
	Digest   frontend.Variable `gnark:",public"`
	ComOld   frontend.Variable `gnark:",public"`
	ComNew   frontend.Variable `gnark:",public"`
	EpochOld frontend.Variable `gnark:",public"`
	Epoch    frontend.Variable `gnark:",public"`

	Old            [linkElement]frontend.Variable // the packed sums of the old state
	OldAll         frontend.Variable              // and its twelfth element
	OldRho, NewRho number

	Rows epochRows
	Time epochTime

	// The gateway declares these. The circuit only bounds them.
	Observed, Unobserved number // seconds
	Rejected, Pauses     number
	Added                addedIntervals

	Rhythm     epochRhythm
	ByteCounts [256]frontend.Variable

	omit func(group) bool `gnark:"-"` // tests only
}

// epochTime places the beats in time. All its numbers are in ms. Gaps after the first matter only
// as the bit of each pair, and as their total.
type epochTime struct {
	Before     number // end of the last interval before the epoch
	FirstGap   number
	LaterGaps  number // their total, less 1 ms for each
	Delta      number // EpochInput.Delta + maxDelta
	Lead, Tail number // what remains of the epoch before the first beat and after the last
}

// epochRhythm holds the comparisons that classify an epoch.
type epochRhythm struct{ Pairs, Seconds, Share, Ectopy comparison }

func newEpochCircuit(sh shape) *epochCircuit {
	compared := func() comparison { return comparison{Distance: newNumber(16)} }
	return &epochCircuit{
		OldRho: newNumber(rhoBits), NewRho: newNumber(rhoBits),
		Rows: newEpochRows(sh.beats),
		Time: epochTime{
			Before: newNumber(lastRRAt - lastTSAt), FirstGap: newNumber(48), LaterGaps: newNumber(24),
			Delta: newNumber(11), Lead: newNumber(24), Tail: newNumber(24),
		},
		Observed: newNumber(16), Unobserved: newNumber(16), Rejected: newNumber(11), Pauses: newNumber(7),
		Added:  newAddedIntervals(),
		Rhythm: epochRhythm{compared(), compared(), compared(), compared()},
	}
}

// Define implements frontend.Circuit.
func (e *epochCircuit) Define(api frontend.API) error {
	c := newConstrainer(api, e.omit)
	e.Rows.constrain(c)
	old, next := e.transition(c)
	if err := old.open(c, "old commitment", e.ComOld); err != nil {
		return err
	}
	if err := next.open(c, "new commitment", e.ComNew); err != nil {
		return err
	}
	list := e.inputs(c)
	x, err := list.commit(c)
	if err != nil {
		return err
	}
	list.lookUp(c, x)
	return nil
}

func (e *epochCircuit) inputs(a arithmetic) inputList {
	r := &e.Rhythm
	return inputList{
		checks: append(e.Rows.checks(a), e.checkOfBytes(a)),
		others: vars(e.Digest, e.EpochOld, e.Epoch, r.Pairs.Bit, r.Seconds.Bit, r.Share.Bit, r.Ectopy.Bit),
	}
}

func (e *epochCircuit) checkOfBytes(a arithmetic) rangeCheck {
	t, r := &e.Time, &e.Rhythm
	numbers := slices.Concat([]number{
		e.OldRho, e.NewRho, e.Rows.Before, e.Rows.Last,
		t.Before, t.FirstGap, t.LaterGaps, t.Delta, t.Lead, t.Tail,
		e.Observed, e.Unobserved, e.Rejected, e.Pauses,
		r.Pairs.Distance, r.Seconds.Distance, r.Share.Distance, r.Ectopy.Distance,
	}, e.Added.Sums[:], e.Added.Margins[:])
	return byteCheck(a, e.ByteCounts[:], numbers, e.Rows.lowParts(a), e.Rows.Paired)
}

// transition returns the states before and after the epoch, packed as by [State.elements].
func (e *epochCircuit) transition(g gadgets) (old, next packedState) {
	s := e.Rows.sums(g)
	observed, rejected, pauses := e.Observed.value(g), e.Rejected.value(g), e.Pauses.value(g)
	g.decompose("observed seconds", g.Sub(MaxObserved, observed), e.Unobserved)
	analysable, irregular := e.Rhythm.classify(g, s, observed, rejected)

	var added [linkElement]frontend.Variable
	for i := range countsElement {
		added[i] = join(g, binSlot, s.bins[binsInElement*i:][:binsInElement]...)
	}
	added[countsElement] = g.Add(join(g, countSlot, s.n, s.m, s.nn50, s.nirr, observed, rejected),
		shifted(g, analysable, analysableAt), shifted(g, irregular, irregularAt), shifted(g, pauses, pausesAt))
	added[sumsElement] = g.Add(shifted(g, s.s1, s1At), shifted(g, s.s2, s2At), shifted(g, s.d2, d2At),
		shifted(g, s.h1, h1At), shifted(g, s.h2, h2At))
	for i := range added {
		old.Elements[i], next.Elements[i] = e.Old[i], g.Add(e.Old[i], added[i])
	}
	old.Elements[linkElement] = packLink(g, e.EpochOld, e.Time.Before.value(g), e.Rows.Before, e.OldRho)
	next.Elements[linkElement] = packLink(g, e.Epoch, e.advanceTime(g, s), e.Rows.Last, e.NewRho)
	old.All, next.All = e.OldAll, g.Add(e.OldAll, e.Added.packAll(g, s, g.Sub(rejected, pauses)))
	return old, next
}

// packLink returns the element that links a state to the next epoch.
func packLink(a arithmetic, epoch, lastTS frontend.Variable, lastRR, rho number) frontend.Variable {
	return a.Add(epoch, shifted(a, lastTS, lastTSAt), shifted(a, lastRR.value(a), lastRRAt), shifted(a, rho.value(a), rhoAt))
}

// advanceTime requires that the beats lie inside the epoch, and that pairs and gaps agree. It
// returns the end of the last interval.
func (e *epochCircuit) advanceTime(g gadgets, s rowSums) frontend.Variable {
	t, rows := &e.Time, &e.Rows
	firstGap, laterGaps, delta := t.FirstGap.value(g), t.LaterGaps.value(g), g.Sub(t.Delta.value(g), maxDelta)
	empty := g.IsZero(g.Sub(rows.interval(g, 0), padding))
	hasBeats := g.Sub(1, empty)
	g.product("no beat behind an empty first row", empty, s.n, 0)
	g.product("no first gap without beats", empty, firstGap, 0)
	g.product("no delta without beats", empty, delta, 0)

	follows := g.Mul(hasBeats, g.IsZero(firstGap))
	g.product("first pair", follows, g.Sub(1, g.IsZero(rows.Before.value(g))), rows.Paired[0])
	numGaps := g.Sub(s.n, hasBeats, g.Sub(s.m, rows.Paired[0])) // the later beats that are in no pair
	g.product("no time between pairs", g.IsZero(numGaps), laterGaps, 0)

	start := g.Mul(epochMillis, e.Epoch)
	first := g.Add(t.Before.value(g), firstGap, rows.interval(g, 0))
	last := g.Add(t.Before.value(g), firstGap, s.s1, numGaps, laterGaps, delta)
	g.decompose("start of the epoch", g.Mul(hasBeats, g.Sub(g.Add(first, startSlack), start)), t.Lead)
	g.decompose("end of the epoch", g.Mul(hasBeats, g.Sub(g.Add(start, epochMillis-1), last)), t.Tail)
	return last
}

// classify returns the two bits that [State.countRhythm] counts.
func (r *epochRhythm) classify(g gadgets, s rowSums, observed, rejected frontend.Variable) (analysable, irregular frontend.Variable) {
	hasPairs := g.greater("pairs of an analysable epoch", &r.Pairs, s.m, minRhythmPairs-1)
	hasSeconds := g.greater("seconds of an analysable epoch", &r.Seconds, observed, minRhythmSeconds-1)
	hasShare := g.greater("share of irregular pairs", &r.Share, g.Mul(3, s.nirr), s.m)
	exceedsEctopy := g.greater("irregularity beyond ectopy", &r.Ectopy, g.Add(s.nirr, g.Mul(5, g.Sub(s.n, s.m))), g.Add(s.m, rejected))
	analysable = g.Mul(hasPairs, hasSeconds)
	return analysable, g.Mul(analysable, hasShare, exceedsEctopy)
}

// assign sets the inputs that state an epoch, which has passed [State.Apply].
func (e *epochCircuit) assign(old State, in EpochInput) {
	e.EpochOld, e.Epoch = old.Epoch, in.Epoch
	packed := old.packed()
	copy(e.Old[:], packed.Elements[:])
	e.OldAll = packed.All
	assign(e.OldRho.Bytes, old.Rho[:])
	assign(e.NewRho.Bytes, in.Rho[:])
	e.Rows.assign(old.LastRR, in.Beats)

	var firstGap, laterGaps uint64
	for i, b := range in.Beats {
		if i == 0 {
			firstGap = b.Gap
		} else if b.Gap > 0 {
			laterGaps += b.Gap - 1
		}
	}
	e.Time.Before.set(old.LastTS)
	e.Time.FirstGap.set(firstGap)
	e.Time.LaterGaps.set(laterGaps)
	e.Time.Delta.set(int(in.Delta) + maxDelta)
	e.Observed.set(in.Observed)
	e.Rejected.set(in.Rejected)
	e.Pauses.set(in.Pauses)
	for i, v := range in.Added.list() {
		e.Added.Sums[i].set(v)
	}
}

// complete derives all other inputs from those of assign, and returns the new state.
func (e *epochCircuit) complete(g gadgets) packedState {
	inputList{checks: e.Rows.checks(g)}.count() // the sums follow from these multiplicities
	_, next := e.transition(g)
	inputList{checks: []rangeCheck{e.checkOfBytes(g)}}.count()
	return next
}
