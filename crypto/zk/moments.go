package zk

import (
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// Moments are the sums that give the variance and the RMSSD of some intervals.
type Moments struct {
	N, S1, S2 uint64 // intervals; ms; ms²
	M, D2     uint64 // pairs of successive intervals; their squared differences, ms²
}

const (
	numMoments = 5
	momentSlot = limbBits * valueLimbs // bits of a packed sum, as of a value in the plaintext

	// maxEpochRR bounds the sum of an epoch's intervals, ms. The first may begin in the epoch before.
	maxEpochRR = epochMillis - 1 + MaxRR + startSlack + maxDelta

	// maxAllPatientEpochs bounds patients × epochs in an answer with the sums of all intervals,
	// so that the largest of them, D2, cannot leave its slot.
	maxAllPatientEpochs = (1<<momentSlot - 1) / (maxDiff * (2*maxEpochRR + MaxRR))
)

func (m *Moments) fields() [numMoments]*uint64 {
	return [numMoments]*uint64{&m.N, &m.S1, &m.S2, &m.M, &m.D2}
}

func (m Moments) list() [numMoments]uint64 { return [numMoments]uint64{m.N, m.S1, m.S2, m.M, m.D2} }

func (m Moments) plus(o Moments) Moments {
	return Moments{m.N + o.N, m.S1 + o.S1, m.S2 + o.S2, m.M + o.M, m.D2 + o.D2}
}

func (m Moments) minus(o Moments) Moments {
	return Moments{m.N - o.N, m.S1 - o.S1, m.S2 - o.S2, m.M - o.M, m.D2 - o.D2}
}

// element packs the sums into the twelfth element of a state.
func (m Moments) element() (e fr.Element) {
	for i, v := range m.list() {
		addShifted(&e, v, momentSlot*i)
	}
	return e
}

// momentWires are [Moments] inside a circuit.
type momentWires struct{ n, s1, s2, m, d2 frontend.Variable }

func (m Moments) wires() momentWires { return momentWires{m.N, m.S1, m.S2, m.M, m.D2} }

// margin is a value that must not be negative.
type margin struct {
	rule  group
	value frontend.Variable
}

const numMargins = 8

// marginsOf returns the conditions on the sums that a gateway declares for the intervals that only
// the 20 % rule rejected. accepted are the sums of the epoch's other intervals, and rejected counts
// its rejected beats that are no pauses. No margin wraps modulo p while the sums have 64 bits.
//
// Real intervals meet all conditions, and so do sums of zero. The conditions do not tie D2 to the
// variance: sums that no intervals have can meet them, too. Even an epoch without a rejected beat
// may add one pair, with any difference.
func marginsOf(a arithmetic, added, accepted momentWires, rejected frontend.Variable) [numMargins]margin {
	n, s1, s2, m, d2 := added.n, added.s1, added.s2, added.m, added.d2
	time := a.Add(accepted.s1, s1)
	return [numMargins]margin{
		{"added intervals are rejected beats", a.Sub(rejected, n)},
		{"all intervals fit into the epoch", a.Sub(maxEpochRR, time)},
		{"the added variance is not negative", a.Sub(a.Mul(n, s2), a.Mul(s1, s1))},
		// This is Σ (RR - MinRR)·(MaxRR - RR).
		{"added intervals are in range", a.Sub(a.Mul(MinRR+MaxRR, s1), a.Mul(MinRR*MaxRR, n), s2)},
		// One more pair may begin with a rejected interval of the epoch before.
		{"an added interval is in two pairs", a.Sub(a.Add(n, n, 1), m)},
		{"each pair ends in an interval", a.Sub(a.Add(accepted.n, n), accepted.m, m)},
		{"added differences are in range", a.Sub(a.Mul(maxDiff*maxDiff, m), d2)},
		// A difference is at most the sum of its two intervals. maxAllPatientEpochs rests on this.
		{"all differences fit into the epoch", a.Sub(a.Mul(maxDiff, a.Add(time, time, MaxRR)), accepted.d2, d2)},
	}
}

// checkAdded applies the conditions of [marginsOf] outside the circuit.
func (e *EpochInput) checkAdded(accepted Moments) error {
	for _, m := range marginsOf(assigner{}, e.Added.wires(), accepted.wires(), int(e.Rejected)-int(e.Pauses)) {
		if isNegative(m.value) {
			return fmt.Errorf("added sums violate the rule that %s: %w", m.rule, ErrWitness)
		}
	}
	return nil
}

// addedIntervals holds [EpochInput.Added] inside the epoch circuit. The circuit does not see these
// intervals one by one, because that would double its size.
type addedIntervals struct {
	Sums    [numMoments]number
	Margins [numMargins]number
}

func newAddedIntervals() (a addedIntervals) {
	for i, bits := range [numMoments]int{16, 24, 32, 16, 32} {
		a.Sums[i] = newNumber(bits)
	}
	for i, bits := range [numMargins]int{16, 24, 48, 32, 16, 16, 40, 32} {
		a.Margins[i] = newNumber(bits)
	}
	return a
}

// packAll enforces the margins, and returns the packed sums of all intervals of the epoch. The
// first margin also shows that there are no more pauses than rejected beats.
func (a *addedIntervals) packAll(g gadgets, s rowSums, rejected frontend.Variable) frontend.Variable {
	added := momentWires{a.Sums[0].value(g), a.Sums[1].value(g), a.Sums[2].value(g), a.Sums[3].value(g), a.Sums[4].value(g)}
	accepted := momentWires{s.n, s.s1, s.s2, s.m, s.d2}
	for i, m := range marginsOf(g, added, accepted, rejected) {
		g.decompose(m.rule, m.value, a.Margins[i])
	}
	return g.Add(accepted.pack(g), added.pack(g))
}

func (m momentWires) pack(a arithmetic) frontend.Variable {
	return join(a, momentSlot, m.n, m.s1, m.s2, m.m, m.d2)
}
