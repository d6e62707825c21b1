package zk

import (
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"

	"statnet/test/level"
	"statnet/test/must"
)

// A cheat that only one rule stops shows that the rule is needed: the whole
// circuit refuses it, the circuit without that rule accepts it.

// reducedEpoch is the epoch circuit without some of its assertions.
type reducedEpoch struct {
	C    legacyEpochCircuit
	drop func(k int) bool `gnark:"-"`
}

func (d *reducedEpoch) Define(api frontend.API) error {
	return d.C.Define(&fewerAssertions{API: api, drop: d.drop})
}

// fewerAssertions leaves out the assertions that drop names by their number.
type fewerAssertions struct {
	frontend.API
	drop func(k int) bool
	k    int
}

func (d *fewerAssertions) skip() bool {
	d.k++
	return d.drop(d.k - 1)
}

func (d *fewerAssertions) AssertIsEqual(a, b frontend.Variable) {
	if !d.skip() {
		d.API.AssertIsEqual(a, b)
	}
}

func (d *fewerAssertions) AssertIsBoolean(v frontend.Variable) {
	if !d.skip() {
		d.API.AssertIsBoolean(v)
	}
}

func (d *fewerAssertions) Commit(v ...frontend.Variable) (frontend.Variable, error) {
	return d.API.(frontend.Committer).Commit(v...)
}

// The assertions of the epoch circuit in their order; from pairsFrom on, two for
// every beat: A against the difference, Y boolean.
const (
	assertOld     = 0
	assertPadding = 1
	pairsFrom     = 2
)

func assertAfterPairs(sh shape, k int) int { return pairsFrom + 2*sh.beats + k }

const ( // after the pairs
	assertDelta = iota
	assertEnd
	assertStart
	assertObserved
	assertRhythmBits
	assertPauses      = iota + numComparisons - 1
	assertNew         = iota + numComparisons - 1
	assertIntervals   = iota + numComparisons - 1
	assertDifferences = iota + numComparisons - 1
	assertBytes       = iota + numComparisons - 1
)

// epochForger derives all dependent values from arbitrary inputs as the circuit does, which is the
// best that a forger can do.
type epochForger struct {
	*testing.T
	c    *legacyEpochCircuit
	lies bool // the rhythm is forged, too
}

// newEpochForger starts from the honest inputs of epoch 1 after genesis, whose
// first beat comes lead ms after its start.
func newEpochForger(t *testing.T, lead uint64, e EpochInput) epochForger {
	in := fits(State{}, 1, lead, slices.Clone(e.Beats)...)
	in.Observed, in.Rejected = e.Observed, e.Rejected
	c := newLegacyEpochCircuit(legacyToy)
	c.assign(State{}, in)
	return epochForger{T: t, c: c}
}

func (f epochForger) join(b []frontend.Variable) (sum fr.Element) {
	for i := range b {
		e := elementOf(b[i])
		e.Mul(&e, &powersOfTwo[8*i])
		sum.Add(&sum, &e)
	}
	return sum
}

// small returns v if it is below limit.
func (f epochForger) small(v frontend.Variable, limit uint64) (uint64, bool) {
	n, ok := smallValue(v)
	return n, ok && n < limit
}

func (f epochForger) gap(i int) fr.Element { return f.join(f.c.gap(i)) }

// exists returns v_i.
func (f epochForger) exists(i int) bool {
	e := elementOf(f.c.RR[i])
	return !e.IsZero()
}

// multiplicities counts the lookups of each table entry. A value outside the tables cannot be counted.
func (f epochForger) multiplicities() {
	var rr [MaxRR + 1]uint64
	var diff [maxDiff + 1]uint64
	for i := range f.c.RR {
		if v, ok := f.small(f.c.RR[i], MaxRR+1); ok {
			rr[v]++
		}
		if v, ok := f.small(f.c.A[i], maxDiff+1); ok {
			diff[v]++
		}
	}
	f.c.MV[0] = rr[0]
	assign(f.c.MV[1:], rr[MinRR:])
	assign(f.c.MS[:], diff[:])
	f.countBytes()
}

func (f epochForger) countBytes() {
	var bytes [256]uint64
	list := append(f.c.bytes(), f.c.QH...)
	list = append(list, f.qLow()...)
	for _, high := range []frontend.Variable{f.c.REJ[1], f.c.Dl[1]} {
		e, times := elementOf(high), fr.NewElement(32)
		list = append(list, *e.Mul(&e, &times))
	}
	for _, v := range append(list, f.rhythmBytes()...) {
		if b, ok := f.small(v, 256); ok {
			bytes[b]++
		}
	}
	assign(f.c.MB[:], bytes[:])
}

// sides returns the two sides of each comparison in E10.
func (f epochForger) sides() [numComparisons][2]fr.Element {
	var n, m, irregular fr.Element
	one, lrr := fr.One(), f.join(f.c.LRR[:])
	for i := range f.c.RR {
		gap, y := f.gap(i), elementOf(f.c.Y[i])
		if f.exists(i) {
			n.Add(&n, &one)
			if gap.IsZero() && (i > 0 || !lrr.IsZero()) {
				m.Add(&m, &one)
			}
		}
		irregular.Add(&irregular, &y)
	}
	return compared(n, m, irregular, f.join(f.c.OBS[:]), f.join(f.c.REJ[:]),
		func(k int, v fr.Element) fr.Element { e := fr.NewElement(uint64(k)); return *e.Mul(&e, &v) },
		func(a, b fr.Element) fr.Element { return *a.Add(&a, &b) },
		func(k int) fr.Element { return fr.NewElement(uint64(k)) })
}

// rhythm sets the dependent rhythm values honestly, as far as they fit in bytes.
func (f epochForger) rhythm() {
	for i, s := range f.sides() {
		bit, q, one := uint64(0), fr.Element{}, fr.One()
		if q.Sub(&s[1], &s[0]); !q.IsUint64() {
			bit = 1
			q.Sub(&s[0], &s[1])
			q.Sub(&q, &one)
		}
		f.c.Rhythm[i], f.c.Rhythm[numComparisons+i] = bit, q.Uint64()>>8
	}
	rejected := f.join(f.c.REJ[:])
	splitBytes(f.c.Rhythm[rhythmSlack:], rejected.Uint64())
}

// rhythmBytes are looked up for E10, in the order of the circuit.
func (f epochForger) rhythmBytes() (out []frontend.Variable) {
	for i, s := range f.sides() {
		bit, high := elementOf(f.c.Rhythm[i]), elementOf(f.c.Rhythm[numComparisons+i])
		one, shift := fr.One(), fr.NewElement(256)
		var d, q fr.Element
		d.Sub(&s[0], &s[1])
		q.Double(&d)
		q.Sub(&q, &one)
		q.Mul(&q, &bit)
		q.Sub(&q, &d)
		if low := *q.Sub(&q, shift.Mul(&shift, &high)); i+1 != f.c.without {
			out = append(out, high, low)
		}
	}
	pauses := elementOf(f.c.Rhythm[rhythmPauses])
	twice := *new(fr.Element).Double(&pauses)
	return append(out, pauses, twice, f.c.Rhythm[rhythmSlack], f.c.Rhythm[rhythmSlack+1])
}

func (f epochForger) qLow() (out []frontend.Variable) {
	prev := f.join(f.c.LRR[:])
	for i := range f.c.RR {
		a, y, qh := elementOf(f.c.A[i]), elementOf(f.c.Y[i]), elementOf(f.c.QH[i])
		sixteen, two, shift := fr.NewElement(irregularFactor), fr.NewElement(2), fr.NewElement(256)
		var tt, q fr.Element
		tt.Sub(&prev, a.Mul(&a, &sixteen))
		q.Mul(&y, &tt)
		q.Mul(&q, &two)
		q.Sub(&tt, &q)
		q.Sub(&q, &y)
		q.Sub(&q, qh.Mul(&qh, &shift))
		out = append(out, q)
		prev = elementOf(f.c.RR[i])
	}
	return out
}

// newTS is the end of the last interval.
func (f epochForger) newTS() fr.Element {
	ts, delta, offset := f.join(f.c.TS[:]), f.join(f.c.Dl[:]), fr.NewElement(maxDelta)
	for i := range f.c.RR {
		rr, gap := elementOf(f.c.RR[i]), f.gap(i)
		ts.Add(&ts, &rr)
		ts.Add(&ts, &gap)
	}
	ts.Add(&ts, &delta)
	return *ts.Sub(&ts, &offset)
}

// room sets SlS and SlE as far as they fit.
func (f epochForger) room() {
	splitBytes(f.c.SlS[:], 0)
	splitBytes(f.c.SlE[:], 0)
	if !f.exists(0) {
		return
	}
	start := fr.NewElement(epochMillis)
	first, slack, length := f.join(f.c.TS[:]), fr.NewElement(startSlack), fr.NewElement(epochMillis-1)
	rr, gap := elementOf(f.c.RR[0]), f.gap(0)
	first.Add(&first, &rr)
	first.Add(&first, &gap)
	first.Add(&first, &slack)
	first.Sub(&first, &start)
	end := f.newTS()
	start.Add(&start, &length)
	end.Sub(&start, &end)
	splitBytes(f.c.SlS[:], first.Uint64())
	splitBytes(f.c.SlE[:], end.Uint64())
}

// elements is E8, and E6 for the last interval.
func (f epochForger) elements() (w [stateElements]fr.Element) {
	add := func(element, at int, v fr.Element) {
		v.Mul(&v, &powersOfTwo[at])
		w[element].Add(&w[element], &v)
	}
	times := func(n fr.Element, by uint64) fr.Element {
		b := fr.NewElement(by)
		return *n.Mul(&n, &b)
	}
	for e := range f.c.Old {
		add(e, 0, elementOf(f.c.Old[e]))
	}
	for i, m := range f.c.MV[1:] {
		n, rr := elementOf(m), uint64(MinRR+i)
		h, bin := rateOf(rr), int(binOf(rr))
		add(bin/binsInElement, binSlot*(bin%binsInElement), n)
		add(8, 0, n)
		add(9, s1At, times(n, rr))
		add(9, s2At, times(n, rr*rr))
		add(9, h1At, times(n, h))
		add(9, h2At, times(n, h*h))
	}
	for a, m := range f.c.MS {
		n := elementOf(m)
		add(9, d2At, times(n, uint64(a*a)))
		if a > pairLimit {
			add(8, 2*countSlot, n)
		}
	}
	lrr := f.join(f.c.LRR[:])
	last := fr.Element{}
	if !f.exists(0) {
		last = lrr
	}
	for i := range f.c.RR {
		rr, gap := elementOf(f.c.RR[i]), f.gap(i)
		if f.exists(i) && gap.IsZero() && (i > 0 || !lrr.IsZero()) {
			add(8, countSlot, fr.One())
		}
		add(8, 3*countSlot, elementOf(f.c.Y[i]))
		if i+1 == len(f.c.RR) || !f.exists(i+1) {
			last.Add(&last, &rr)
		}
	}
	add(8, 4*countSlot, f.join(f.c.OBS[:]))
	add(8, 5*countSlot, f.join(f.c.REJ[:]))
	analysable, irregular := fr.One(), fr.One()
	for i, v := range f.c.Rhythm[:numComparisons] {
		bit := elementOf(v)
		if i < 2 {
			analysable.Mul(&analysable, &bit)
		}
		irregular.Mul(&irregular, &bit)
	}
	add(8, analysableAt, analysable)
	add(8, irregularAt, irregular)
	add(8, pausesAt, elementOf(f.c.Rhythm[rhythmPauses]))
	add(10, epochAt, fr.One())
	add(10, lastTSAt, f.newTS())
	add(10, lastRRAt, last)
	add(10, rhoAt, f.join(f.c.RhoNew[:]))
	return w
}

// inputs returns all inputs, with commitments that open to the forged values.
func (f epochForger) inputs(comp *compiled) fr.Vector {
	f.multiplicities()
	f.room()
	if !f.lies {
		f.rhythm()
	}
	f.multiplicities() // the room is made of bytes too
	var old State
	elements := old.elements()
	for e := range f.c.Old {
		elements[e] = elementOf(f.c.Old[e])
	}
	for _, part := range []struct {
		at int
		v  fr.Element
	}{{lastTSAt, f.join(f.c.TS[:])}, {lastRRAt, f.join(f.c.LRR[:])}, {rhoAt, f.join(f.c.Rho[:])}} {
		part.v.Mul(&part.v, &powersOfTwo[part.at])
		elements[10].Add(&elements[10], &part.v)
	}
	public := []fr.Element{fr.NewElement(77), commitElements(elements, fr.Element{}), commitElements(f.elements(), fr.Element{}), {}, fr.One()}
	in, err := comp.witness(f.c, public)
	if err != nil {
		f.Fatal(err)
	}
	return in
}

func weakEpoch(t *testing.T, sh shape, drop func(k int) bool) *compiled {
	t.Helper()
	comp, err := compile(definition{name: Epoch, rounds: 1, empty: func(sh shape) frontend.Circuit {
		return &reducedEpoch{C: *newLegacyEpochCircuit(sh), drop: drop}
	}}, sh)
	must.OK(t, err)
	return comp
}

// cheats lists the forgeries that each rule stops. after counts from the first assertion that follows
// the pairs.
var cheats = []struct {
	name  string
	drop  func(sh shape, k int) bool
	in    EpochInput
	forge func(c *legacyEpochCircuit)
}{
	{"E2: a beat after a hole", exactly(assertPadding), beatsOf(800, 810), func(c *legacyEpochCircuit) {
		c.RR[3], c.A[4], c.Y[4], c.QH[4] = 800, 0, 0, 3 // beat 2 stays empty; t_4 = 800
		splitBytes(c.gap(3), 7)
	}},
	{"E2: a gap without a beat", exactly(assertPadding), beatsOf(800, 810), func(c *legacyEpochCircuit) { splitBytes(c.gap(5), 7) }},
	{"E3: a smaller difference", pairAssertion(0), beatsOf(800, 840), func(c *legacyEpochCircuit) { c.A[1], c.QH[1] = 10, (800-160)>>8 }},
	{"E3: a difference without a pair", pairAssertion(0), EpochInput{Beats: []Beat{{RR: 800}, {RR: 840, Gap: 1}}}, func(c *legacyEpochCircuit) {
		c.A[1], c.QH[1] = 40, (800-640)>>8
	}},
	{"E4: two pairs, of which -1 is irregular", pairAssertion(1), beatsOf(800, 800, 800), func(c *legacyEpochCircuit) { // t = 800
		for i, part := range map[int]int64{1: -800, 2: -801} { // q = t - Y·(2t+1) = 1600, 1601
			num, den := *new(fr.Element).SetInt64(part), fr.NewElement(1601)
			c.Y[i], c.QH[i] = *num.Div(&num, &den), 1600>>8
		}
	}},
	{"E4: a regular pair called irregular", behind(assertBytes), beatsOf(800, 840), func(c *legacyEpochCircuit) { c.Y[1] = 1 }},
	{"E4: an irregular pair called regular", behind(assertBytes), beatsOf(800, 900), func(c *legacyEpochCircuit) { c.Y[1] = 0 }},
	{"E5: time moved without a beat", behind(assertDelta), EpochInput{}, func(c *legacyEpochCircuit) { splitBytes(c.Dl[:], maxDelta+5) }},
	{"E5: a beat after the end", behind(assertEnd), beatsOf(800, 810), func(c *legacyEpochCircuit) { setLast(c, 810); splitBytes(c.gap(1), 300_000) }},
	{"E5: a beat before the start", behind(assertStart), beatsOf(800, 810), func(c *legacyEpochCircuit) { splitBytes(c.gap(0), 5000) }},
	{"E7: 400 seconds observed", behind(assertObserved), beatsOf(800), func(c *legacyEpochCircuit) { splitBytes(c.OBS[:], 400) }},
	{"E9: an interval of 199 ms", behind(assertIntervals), beatsOf(800, 810), func(c *legacyEpochCircuit) { setLast(c, 199) }},
	{"E9: an interval of 3001 ms", behind(assertIntervals), beatsOf(800, 810), func(c *legacyEpochCircuit) { setLast(c, 3001) }},
	{"E9: a negative difference", behind(assertDifferences), beatsOf(800, 900), func(c *legacyEpochCircuit) {
		var a fr.Element
		a.SetInt64(-100)
		c.A[1], c.Y[1], c.QH[1] = a, 0, (800+1600)>>8
	}},
	{"E10: a pause without a rejected beat", behind(assertPauses), beatsOf(800), func(c *legacyEpochCircuit) { c.Rhythm[rhythmPauses] = 1 }},
	{"E9: 2048 beats rejected", behind(assertBytes), beatsOf(800), func(c *legacyEpochCircuit) { splitBytes(c.REJ[:], 2048) }},
	{"E9: delta of 1024", behind(assertBytes), beatsOf(800), func(c *legacyEpochCircuit) { splitBytes(c.Dl[:], 2048) }},
	{"E9: a gap that is negative", behind(assertBytes), beatsOf(800, 810), func(c *legacyEpochCircuit) {
		var g fr.Element
		setLast(c, 810)
		c.gap(1)[0] = *g.SetInt64(-500)
	}},
	{"E9: rho of more than 160 bits", behind(assertBytes), beatsOf(800), func(c *legacyEpochCircuit) { c.RhoNew[19] = 1 << 20 }},
}

func exactly(n int) func(shape, int) bool { return func(_ shape, k int) bool { return k == n } }

func behind(n int) func(shape, int) bool {
	return func(sh shape, k int) bool { return k == assertAfterPairs(sh, n) }
}

func pairAssertion(which int) func(shape, int) bool {
	return func(sh shape, k int) bool {
		return k >= pairsFrom && k < assertAfterPairs(sh, 0) && (k-pairsFrom)%2 == which
	}
}

func beatsOf(rr ...uint16) (e EpochInput) {
	for _, v := range rr {
		e.Beats = append(e.Beats, Beat{RR: v})
	}
	return e
}

// setLast makes beat 1 an interval of rr without a pair.
func setLast(c *legacyEpochCircuit, rr uint64) {
	c.RR[1], c.A[1], c.Y[1], c.QH[1] = rr, 0, 0, 800>>8
	splitBytes(c.gap(1), 3)
	c.QH[2] = rr >> 8 // t_2
}

func TestEveryRuleOfTheEpochStopsACheat(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles a circuit for each rule")
	}
	for _, tt := range cheats {
		t.Run(tt.name, func(t *testing.T) {
			f := newEpochForger(t, 1000, tt.in)
			tt.forge(f.c)
			whole := compiledOf(t, Epoch, legacyToy)
			v := f.inputs(whole)
			if _, err := solve(t, whole, v, someChallenges); err == nil {
				t.Error("the circuit accepts the cheat")
			}
			weak := weakEpoch(t, legacyToy, func(k int) bool { return tt.drop(legacyToy, k) })
			if _, err := solve(t, weak, v, someChallenges); err != nil {
				t.Errorf("without its rule the cheat is still refused, so it shows nothing: %v", err)
			}
		})
	}
}

// TestForgedCommitmentsAreRefused is E1 and E8: the elements behind a commitment.
func TestForgedCommitmentsAreRefused(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name string
		drop int
		at   int // public input
	}{
		{"another old commitment", assertOld, 1},
		{"another new commitment", assertAfterPairs(legacyToy, assertNew), 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			whole := compiledOf(t, Epoch, legacyToy)
			v := newEpochForger(t, 0, beatsOf(800)).inputs(whole)
			if _, err := solve(t, whole, v, someChallenges); err != nil {
				t.Fatalf("honest epoch: %v", err)
			}
			v[tt.at].SetUint64(5)
			if _, err := solve(t, whole, v, someChallenges); err == nil {
				t.Error("the circuit accepts the commitment")
			}
			weak := weakEpoch(t, legacyToy, func(k int) bool { return k == tt.drop })
			if _, err := solve(t, weak, v, someChallenges); err != nil {
				t.Errorf("without its rule the cheat is still refused: %v", err)
			}
		})
	}
}

// TestEveryComparisonOfTheRhythmStopsALie: an epoch just below or above each limit, and
// the other answer. Without that comparison alone it is accepted.
func TestEveryComparisonOfTheRhythmStopsALie(t *testing.T) {
	level.SkipIfQuick(t)
	regular := func(n int) (e EpochInput) { return EpochInput{Beats: repeat(n, Beat{RR: 800})} }
	irregular := func(n int) (e EpochInput) {
		for i := range n {
			e.Beats = append(e.Beats, Beat{RR: uint16(700 + 200*(i%2))})
		}
		return e
	}
	with := func(e EpochInput, observed, rejected uint16) EpochInput {
		e.Observed, e.Rejected = observed, rejected
		return e
	}
	for i, tt := range []struct {
		name string
		in   EpochInput
		was  uint64 // the true answer
	}{
		{"15 pairs are enough", with(regular(16), 300, 0), 0},
		{"149 s are enough", with(regular(30), 149, 0), 0},
		{"no pair is irregular, but the rhythm is", with(regular(30), 300, 0), 0},
		{"too many rejected beats, but the rhythm is irregular", with(irregular(30), 300, 5), 0},
	} {
		for _, flip := range []bool{true, false} {
			if !flip { // the same lie the other way round
				tt.in, tt.was = with(irregular(40), 300, 0), 1
			}
			t.Run(tt.name, func(t *testing.T) {
				f := newEpochForger(t, 1000, tt.in)
				if got, _ := smallValue(f.c.Rhythm[i]); got != tt.was {
					t.Fatalf("comparison %d is %d, want %d", i, got, tt.was)
				}
				f.c.Rhythm[i], f.lies = 1-tt.was, true
				whole := compiledOf(t, Epoch, legacyToy)
				if _, err := solve(t, whole, f.inputs(whole), someChallenges); err == nil {
					t.Error("the circuit accepts the lie")
				}
				f.c.without = i + 1
				weak, err := compile(definition{name: Epoch, rounds: 1, empty: func(sh shape) frontend.Circuit {
					e := newLegacyEpochCircuit(sh)
					e.without = i + 1
					return e
				}}, legacyToy)
				must.OK(t, err)
				if _, err := solve(t, weak, f.inputs(weak), someChallenges); err != nil {
					t.Errorf("without the comparison the lie is still refused, so it shows nothing: %v", err)
				}
			})
		}
	}
}
