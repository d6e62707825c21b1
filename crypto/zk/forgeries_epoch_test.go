package zk

import (
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// beforeEpoch2 is a state whose last beat ended 100 ms before epoch 2.
var beforeEpoch2 = State{Epoch: 1, N: 1, LastTS: 599_900, LastRR: 790}

// rows states epoch 2 by its rows, which need not be those of any beats.
type rows struct {
	rr, paired  []int
	last        int
	first, more int // the first gap, and what the later ones have beyond 1 ms
}

// stated returns a circuit with the inputs that [epochCircuit.assign] would set.
func (f rows) stated(sh shape) *epochCircuit {
	e := newEpochCircuit(sh)
	e.assign(beforeEpoch2, EpochInput{Epoch: 2, Observed: 300, Rejected: 200})
	rr := slices.Concat([]int{int(beforeEpoch2.LastRR)}, f.rr, slices.Repeat([]int{padding}, sh.beats-len(f.rr)))
	rest := 0
	for i := sh.beats - 1; i >= 0; i-- {
		rest += padding - rr[i+1]
		e.Rows.Rest[i] = rest
		setDiff(e, i, rr[i], max(rr[i+1]-rr[i], rr[i]-rr[i+1]))
	}
	assign(e.Rows.Paired[:len(f.paired)], f.paired)
	e.Rows.Last.set(f.last)
	e.Time.FirstGap.set(f.first)
	e.Time.LaterGaps.set(f.more)
	return e
}

func setDiff(e *epochCircuit, i, previous, diff int) {
	e.Rows.Diff[i], e.Rows.High[i] = diff, (previous-irregularFactor*diff)>>8
}

// forgedEpoch completes the inputs, and commits to whichever state follows from them.
func forgedEpoch(e *epochCircuit, g gadgets) forgedWitness {
	next := e.complete(g)
	var elements [stateElements]fr.Element
	for i := range elements {
		elements[i] = elementOf(next.Elements[i])
	}
	com := commitElements(elements, elementOf(next.All))
	st := EpochStatement{ComOld: beforeEpoch2.Commit(), ComNew: com.Bytes(), EpochOld: 1, Epoch: e.Epoch.(uint32)}
	return forgedWitness{st: st, a: &attempt{assigned: e}}
}

// with returns the attack that states the rows and then changes other inputs.
func (f rows) with(changes ...func(*epochCircuit)) func(testing.TB) forgedWitness {
	return func(testing.TB) forgedWitness {
		e := f.stated(toyShape)
		for _, change := range changes {
			change(e)
		}
		return forgedEpoch(e, assigner{})
	}
}

// falsified returns the attack on one gadget in an analysable epoch.
func falsified(target group, by int) func(testing.TB) forgedWitness {
	return func(testing.TB) forgedWitness {
		regular := rows{rr: slices.Repeat([]int{800}, 20), paired: slices.Repeat([]int{1}, 20), last: 800}
		return forgedEpoch(regular.stated(toyShape), &falsifier{target: target, by: by})
	}
}

func epochAttacks() []attack {
	type list = []int
	const p = padding
	two := rows{rr: list{800, 900}, paired: list{1, 1}, last: 900}
	none := rows{last: 790}
	restated := func(change func(*EpochStatement)) func(testing.TB) forgedWitness {
		return func(t testing.TB) forgedWitness {
			f := two.with()(t)
			st := f.st.(EpochStatement)
			change(&st)
			return forgedWitness{st: st, a: f.a}
		}
	}
	otherAll := beforeEpoch2
	otherAll.All.N++
	return slices.Concat([]attack{
		{"another old state", "old commitment", restated(func(st *EpochStatement) { st.ComOld = State{Epoch: 1}.Commit() })},
		{"other old sums of all intervals", "old commitment", restated(func(st *EpochStatement) { st.ComOld = otherAll.Commit() })},
		{"another old epoch", "old commitment", restated(func(st *EpochStatement) { st.EpochOld, st.ComOld = 0, GenesisCommitment() })},
		{"beats that are not added", "new commitment", restated(func(st *EpochStatement) { st.ComNew = st.ComOld })},

		{"an interval of 199 ms", "intervals", rows{rr: list{800, 199}, paired: list{1}, last: 199}.with()},
		{"an interval of 3001 ms", "intervals", rows{rr: list{800, 3001}, paired: list{1}, last: 3001}.with()},
		{"a pair counted twice", "bit of a pair", rows{rr: list{800, 900, 700}, paired: list{1, 2, 0}, last: 700}.with()},
		{"a smaller difference", "difference of a pair", two.with(func(e *epochCircuit) { setDiff(e, 1, 800, 10) })},
		{"a negative difference", "differences", two.with(func(e *epochCircuit) { setDiff(e, 1, 800, -100) })},
		{"a pair of paddings", "high parts", rows{rr: list{800, 900, p, p}, paired: list{1, 0, 0, 1}, last: 900}.with()},
		{"an irregular pair as regular", "bytes",
			rows{rr: list{800, 851}, paired: list{1, 1}, last: 851}.with(func(e *epochCircuit) { e.Rows.High[1] = 0 })},
		{"a regular pair as irregular", "bytes",
			rows{rr: list{800, 850}, paired: list{1, 1}, last: 850}.with(func(e *epochCircuit) { e.Rows.High[1] = -1 })},
		{"an earlier beat as the last", "last interval", rows{rr: list{800, 900}, paired: list{1, 1}, last: 800}.with()},
		{"the beat before padding as the last", "last interval", rows{rr: list{800, p, 700}, paired: list{1}, last: 800}.with()},
		{"the old last beat", "last interval", rows{rr: list{800}, paired: list{1}, last: 790}.with()},

		{"beats behind an empty row", "no beat behind an empty first row", rows{rr: list{p, 800}, last: 800}.with()},
		{"a gap without beats", "no first gap without beats", rows{last: 790, first: 7}.with()},
		{"a delta without beats", "no delta without beats", none.with(func(e *epochCircuit) { e.Time.Delta.set(maxDelta + 1) })},
		{"later gaps without beats", "no time between pairs", rows{last: 790, more: 7}.with()},
		{"time passes within a pair", "no time between pairs", rows{rr: list{800, 900}, paired: list{1, 1}, last: 900, more: 7}.with()},
		{"a first pair across a gap", "first pair", rows{rr: list{800}, paired: list{1}, last: 800, first: 1}.with()},
		{"a first pair left out", "first pair", rows{rr: list{800}, last: 800}.with()},
		{"a beat after the epoch", "end of the epoch", rows{rr: list{800, 900}, paired: list{1}, last: 900, more: 298_399}.with()},
		// It ends 9 ms before epoch 3. TestEpochsAtTheEdges proves a beat that is 8 ms early.
		{"a beat 1 ms too early", "start of the epoch",
			rows{rr: list{800}, last: 800, first: 299_291}.with(func(e *epochCircuit) { e.Epoch = uint32(3) })},
		{"a delta of 1024 ms", "bytes", two.with(func(e *epochCircuit) { assign(e.Time.Delta.Bytes, list{0, 8}) })},

		{"301 seconds", "observed seconds", two.with(func(e *epochCircuit) { e.Observed.set(301) })},
		{"2048 rejected beats", "bytes", two.with(func(e *epochCircuit) { assign(e.Rejected.Bytes, list{0, 8}) })},
		{"128 pauses", "bytes", two.with(func(e *epochCircuit) { e.Pauses.Bytes[0] = 128 })},
		{"a pause that is no rejected beat", "added intervals are rejected beats",
			two.with(func(e *epochCircuit) { e.Rejected.set(0); e.Pauses.set(1) })},

		{"too few pairs", "pairs of an analysable epoch", falsified("pairs of an analysable epoch", 0)},
		{"too few seconds", "seconds of an analysable epoch", falsified("seconds of an analysable epoch", 0)},
		{"enough irregular pairs", "share of irregular pairs", falsified("share of irregular pairs", 0)},
		{"more than ectopy", "irregularity beyond ectopy", falsified("irregularity beyond ectopy", 0)},
		{"an epoch counted twice", "bit of a comparison", falsified("pairs of an analysable epoch", 1)},
	}, marginAttacks())
}

// marginAttacks returns two attacks for each margin of the added intervals. One ignores that the
// margin is negative, and the other hides this in a byte.
func marginAttacks() (list []attack) {
	five := rows{rr: slices.Repeat([]int{800}, 5), first: 1, last: 800}
	for _, tt := range []struct {
		name  string
		rule  group
		added Moments
	}{
		{"201 of 200 rejected beats", "added intervals are rejected beats", Moments{201, 201 * 800, 201 * 800 * 800, 0, 0}},
		{"320 s of intervals", "all intervals fit into the epoch", Moments{200, 200 * 1600, 200 * 1600 * 1600, 0, 0}},
		{"a negative variance", "the added variance is not negative", Moments{2, 1600, 2*800*800 - 1, 0, 0}},
		{"intervals beyond the range", "added intervals are in range", Moments{2, 3200, 200*200 + 3000*3000 + 1, 0, 0}},
		{"four pairs of one interval", "an added interval is in two pairs", Moments{1, 800, 800 * 800, 4, 0}},
		{"more pairs than intervals", "each pair ends in an interval", Moments{10, 8000, 10 * 800 * 800, 16, 0}},
		{"a difference above 2800 ms", "added differences are in range", Moments{1, 800, 800 * 800, 1, 2800*2800 + 1}},
		{"large differences of short intervals", "all differences fit into the epoch",
			Moments{100, 100 * 200, 100 * 200 * 200, 100, 100 * 2800 * 2800}},
	} {
		with := func(g gadgets) func(testing.TB) forgedWitness {
			return func(testing.TB) forgedWitness {
				e := five.stated(toyShape)
				for i, v := range tt.added.list() {
					e.Added.Sums[i].set(v)
				}
				return forgedEpoch(e, g)
			}
		}
		list = append(list,
			attack{tt.name, tt.rule, with(assigner{})},
			attack{tt.name + ", hidden in a byte", "bytes", with(overfiller{target: tt.rule})})
	}
	return list
}
