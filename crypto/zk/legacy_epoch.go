package zk

import (
	"math/big"

	"github.com/consensys/gnark/frontend"
)

// legacyEpochCircuit proves an [EpochStatement]. All secret inputs are in one
// committed list, from which the challenge x is derived, except the elements of
// the old state, which ComOld binds. Tests refer to the rules E1 to E10 of
// Define. Bytes are little-endian.
type legacyEpochCircuit struct {
	Ctx      frontend.Variable `gnark:",public"` // digest of the statement
	ComOld   frontend.Variable `gnark:",public"`
	ComNew   frontend.Variable `gnark:",public"`
	EpochOld frontend.Variable `gnark:",public"`
	Epoch    frontend.Variable `gnark:",public"`

	Old    [stateElements - 1]frontend.Variable // elements 0..9 of the old state; only opened
	TS     [6]frontend.Variable                 // end of the last interval before, ms
	LRR    [2]frontend.Variable                 // last interval before, ms
	Rho    [20]frontend.Variable
	RhoNew [20]frontend.Variable

	RR   []frontend.Variable // interval i, ms; 0 = padding, at the end only
	Gap0 [6]frontend.Variable
	Gaps [][3]frontend.Variable // of beats 1 and later
	A    []frontend.Variable    // |difference| of pair i, ms
	Y    []frontend.Variable    // pair i is irregular
	QH   []frontend.Variable    // high byte of the range witness for Y

	OBS, ObsS [2]frontend.Variable // observed seconds, and 300 minus them
	REJ, Dl   [2]frontend.Variable // rejected beats; delta + 1024
	SlS, SlE  [3]frontend.Variable // slack before the first beat and after the last, ms

	MV [1 + MaxRR - MinRR + 1]frontend.Variable // how often RR is 0, 200, 201, .. 3000
	MS [maxDiff + 1]frontend.Variable           // how often A is 0, 1, .. 2800
	MB [256]frontend.Variable                   // how often a byte is 0, 1, .. 255

	Rhythm []frontend.Variable // see legacy_epoch_rhythm.go; none in the circuit of System1

	without int `gnark:"-"` // tests only: a comparison of the rhythm, from 1
}

func newLegacyEpochCircuit(sh shape) *legacyEpochCircuit {
	c := &legacyEpochCircuit{
		RR:   make([]frontend.Variable, sh.beats),
		Gaps: make([][3]frontend.Variable, sh.beats-1),
		A:    make([]frontend.Variable, sh.beats),
		Y:    make([]frontend.Variable, sh.beats),
		QH:   make([]frontend.Variable, sh.beats),
	}
	if sh.countsRhythm() {
		c.Rhythm = make([]frontend.Variable, rhythmSize)
	}
	return c
}

// gap returns the bytes of gap i.
func (c *legacyEpochCircuit) gap(i int) []frontend.Variable {
	if i == 0 {
		return c.Gap0[:]
	}
	return c.Gaps[i-1][:]
}

// legacyEpochWires are expressions that several rules share.
type legacyEpochWires struct {
	gap    []frontend.Variable // of beat i, ms
	v      []frontend.Variable // beat i exists
	s      []frontend.Variable // beat i directly follows the previous one
	qLow   []frontend.Variable // low byte of the range witness for Y
	lastTS frontend.Variable   // before the epoch
	lastRR frontend.Variable   // before the epoch
	rhythm legacyEpochRhythm
}

// Define implements frontend.Circuit.
func (c *legacyEpochCircuit) Define(api frontend.API) error {
	w := c.wires(api)
	if err := c.openOld(api, w); err != nil { // E1
		return err
	}
	c.padding(api, w) // E2
	c.pairs(api, w)   // E3, E4
	newTS := c.times(api, w)
	c.declared(api) // E7
	if len(c.Rhythm) > 0 {
		w.rhythm = c.rhythm(api, w) // E10
	}
	if err := c.openNew(api, w, newTS); err != nil {
		return err
	}
	return c.ranges(api, w) // E9
}

func (c *legacyEpochCircuit) wires(api frontend.API) *legacyEpochWires {
	n := len(c.RR)
	w := &legacyEpochWires{
		gap: make([]frontend.Variable, n), v: make([]frontend.Variable, n),
		s: make([]frontend.Variable, n), qLow: make([]frontend.Variable, n),
		lastTS: joinBytes(api, c.TS[:]), lastRR: joinBytes(api, c.LRR[:]),
	}
	for i := range n {
		w.gap[i] = joinBytes(api, c.gap(i))
		w.v[i] = api.Sub(1, api.IsZero(c.RR[i]))
		w.s[i] = api.Mul(w.v[i], api.IsZero(w.gap[i]))
	}
	w.s[0] = api.Mul(w.s[0], api.Sub(1, api.IsZero(w.lastRR)))
	return w
}

// openOld is E1: ComOld opens to the old state.
func (c *legacyEpochCircuit) openOld(api frontend.API, w *legacyEpochWires) error {
	link := legacyLinkElement(api, c.EpochOld, w.lastTS, w.lastRR, c.Rho[:])
	com, err := commitGadget(api, append(append([]frontend.Variable{}, c.Old[:]...), link), 0)
	if err != nil {
		return err
	}
	api.AssertIsEqual(com, c.ComOld)
	return nil
}

// legacyLinkElement is element 10 of a state.
func legacyLinkElement(api frontend.API, epoch, lastTS, lastRR frontend.Variable, rho []frontend.Variable) frontend.Variable {
	return sumOf(api, []frontend.Variable{
		epoch, shifted(api, lastTS, lastTSAt), shifted(api, lastRR, lastRRAt), shifted(api, joinBytes(api, rho), rhoAt),
	})
}

// padding is E2: after the first place without a beat there is neither a gap
// nor a beat. No term is negative or can wrap, so one sum shows that all are 0.
func (c *legacyEpochCircuit) padding(api frontend.API, w *legacyEpochWires) {
	n := len(c.RR)
	terms := make([]frontend.Variable, n)
	for i := range n {
		after := w.gap[i]
		if i+1 < n {
			after = api.Add(after, c.RR[i+1], w.gap[i+1])
		}
		terms[i] = api.Mul(api.Sub(1, w.v[i]), after)
	}
	api.AssertIsEqual(sumOf(api, terms), 0)
}

// pairs is E3, A_i = |RR_i - RR_(i-1)| for neighbours and 0 otherwise, and E4,
// Y_i = [16·A_i > RR_(i-1)]: q_i is t_i if Y_i = 0 and -t_i - 1 if Y_i = 1, and
// two bytes show that it is not negative.
func (c *legacyEpochCircuit) pairs(api frontend.API, w *legacyEpochWires) {
	prev := w.lastRR
	for i := range c.RR {
		d := api.Mul(w.s[i], api.Sub(c.RR[i], prev))
		api.AssertIsEqual(api.Mul(api.Sub(c.A[i], d), api.Add(c.A[i], d)), 0)

		api.AssertIsBoolean(c.Y[i])
		t := api.Sub(prev, api.Mul(irregularFactor, c.A[i]))
		q := api.Sub(t, api.Mul(2, api.Mul(c.Y[i], t)), c.Y[i])
		w.qLow[i] = api.Sub(q, shifted(api, c.QH[i], 8))
		prev = c.RR[i]
	}
}

// times is E5: the beats lie inside the epoch, and delta needs a beat. It
// returns the end of the last interval.
func (c *legacyEpochCircuit) times(api frontend.API, w *legacyEpochWires) frontend.Variable {
	delta := api.Sub(joinBytes(api, c.Dl[:]), maxDelta)
	api.AssertIsEqual(api.Mul(api.Sub(1, w.v[0]), delta), 0)

	newTS := sumOf(api, append(append([]frontend.Variable{w.lastTS, delta}, c.RR...), w.gap...))
	start := api.Mul(epochMillis, c.Epoch)
	after := api.Sub(api.Add(start, epochMillis-1), newTS)
	api.AssertIsEqual(api.Mul(w.v[0], after), joinBytes(api, c.SlE[:]))
	before := api.Sub(api.Add(w.lastTS, c.RR[0], w.gap[0], startSlack), start)
	api.AssertIsEqual(api.Mul(w.v[0], before), joinBytes(api, c.SlS[:]))
	return newTS
}

// declared is E7: at most 300 seconds observed. The table of bytes bounds REJ and
// delta + 1024 to 11 bits: at most 2,047 beats rejected.
func (c *legacyEpochCircuit) declared(api frontend.API) {
	api.AssertIsEqual(api.Add(joinBytes(api, c.OBS[:]), joinBytes(api, c.ObsS[:])), MaxObserved)
}

// openNew is E6 and E8: ComNew opens to the old state plus the sums derived
// from the multiplicities of RR and A.
func (c *legacyEpochCircuit) openNew(api frontend.API, w *legacyEpochWires, newTS frontend.Variable) error {
	n := len(c.RR)
	last := make([]frontend.Variable, 0, n+1) // E6
	last = append(last, api.Mul(api.Sub(1, w.v[0]), w.lastRR))
	for i := range n - 1 {
		last = append(last, api.Mul(c.RR[i], api.Sub(1, w.v[i+1])))
	}
	last = append(last, c.RR[n-1])

	elements := c.sums(api, w)
	elements = append(elements, legacyLinkElement(api, c.Epoch, newTS, sumOf(api, last), c.RhoNew[:]))
	com, err := commitGadget(api, elements, 0)
	if err != nil {
		return err
	}
	api.AssertIsEqual(com, c.ComNew)
	return nil
}

// sums is E8: elements 0..9 of the new state. It costs no constraint.
func (c *legacyEpochCircuit) sums(api frontend.API, w *legacyEpochWires) []frontend.Variable {
	terms := make([][]frontend.Variable, stateElements-1)
	for e := range terms {
		terms[e] = []frontend.Variable{c.Old[e]}
	}
	add := func(element int, v frontend.Variable, times *big.Int) {
		terms[element] = append(terms[element], api.Mul(v, times))
	}
	for i, m := range c.MV[1:] {
		rr := uint64(MinRR + i)
		bin, count, squares := beatWeights(rr)
		add(int(binOf(rr)/binsInElement), m, bin)
		add(8, m, count)
		add(9, m, squares)
	}
	for a, m := range c.MS {
		if a > pairLimit {
			add(8, m, slot(1, 2*countSlot))
		}
		if a > 0 {
			add(9, m, slot(uint64(a*a), d2At))
		}
	}
	add(8, sumOf(api, w.s), slot(1, 1*countSlot))
	add(8, sumOf(api, c.Y), slot(1, 3*countSlot))
	add(8, joinBytes(api, c.OBS[:]), slot(1, 4*countSlot))
	add(8, joinBytes(api, c.REJ[:]), slot(1, 5*countSlot))
	if r := w.rhythm; len(c.Rhythm) > 0 {
		add(8, r.analysable, slot(1, analysableAt))
		add(8, r.irregular, slot(1, irregularAt))
		add(8, r.pauses, slot(1, pausesAt))
	}

	elements := make([]frontend.Variable, len(terms))
	for e := range terms {
		elements[e] = sumOf(api, terms[e])
	}
	return elements
}

// beatWeights returns one beat's contributions to its bin's element, to element
// 8 and to element 9.
func beatWeights(rr uint64) (bin, count, sums *big.Int) {
	h := rateOf(rr)
	sums = slot(rr, s1At)
	sums.Add(sums, slot(rr*rr, s2At)).Add(sums, slot(h, h1At)).Add(sums, slot(h*h, h2At))
	return slot(1, binSlot*int(binOf(rr)%binsInElement)), slot(1, 0), sums
}

// slot returns v·2^at.
func slot(v uint64, at int) *big.Int {
	b := new(big.Int).SetUint64(v)
	return b.Lsh(b, uint(at))
}

// ranges is E9: every RR is 0 or in 200..3000, every A is in 0..2800, and every
// byte is in 0..255. It commits to all values that a lookup depends on and then
// performs the lookups.
func (c *legacyEpochCircuit) ranges(api frontend.API, w *legacyEpochWires) error {
	committed := []frontend.Variable{c.Ctx, c.EpochOld, c.Epoch}
	bytes := c.bytes()
	for _, list := range [][]frontend.Variable{bytes, c.RR, c.A, c.Y, c.QH, c.MV[:], c.MS[:], c.MB[:], c.Rhythm} {
		committed = append(committed, list...)
	}
	x, err := api.(frontend.Committer).Commit(committed...)
	if err != nil {
		return err
	}
	bytes = append(append(bytes, c.QH...), w.qLow...)
	bytes = append(bytes, api.Mul(c.REJ[1], 32), api.Mul(c.Dl[1], 32)) // below 8
	bytes = append(bytes, w.rhythm.bytes...)
	lookup(api, x, intervalTable(), c.MV[:], c.RR)
	lookup(api, x, upTo(maxDiff+1), c.MS[:], c.A)
	lookup(api, x, upTo(256), c.MB[:], bytes)
	return nil
}

// bytes returns the inputs that are bytes, except QH.
func (c *legacyEpochCircuit) bytes() []frontend.Variable {
	var b []frontend.Variable
	for _, list := range [][]frontend.Variable{c.TS[:], c.LRR[:], c.Rho[:], c.RhoNew[:], c.Gap0[:]} {
		b = append(b, list...)
	}
	for i := range c.Gaps {
		b = append(b, c.Gaps[i][:]...)
	}
	for _, list := range [][]frontend.Variable{c.OBS[:], c.ObsS[:], c.REJ[:], c.Dl[:], c.SlS[:], c.SlE[:]} {
		b = append(b, list...)
	}
	return b
}

// intervalTable returns the admissible values of RR, in the order of MV.
func intervalTable() []frontend.Variable {
	t := []frontend.Variable{0}
	for rr := MinRR; rr <= MaxRR; rr++ {
		t = append(t, rr)
	}
	return t
}
