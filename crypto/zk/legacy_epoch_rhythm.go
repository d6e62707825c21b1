package zk

import "github.com/consensys/gnark/frontend"

// Rule E10 classifies the rhythm of an epoch as stat.Totals.CountRhythm does:
//
//	analysable = [M > 15]·[OBS > 149]
//	irregular  = analysable·[3·NIRR > M]·[NIRR + 5·(N - M) > M + REJ]
//
// It also allows at most as many pauses as rejected beats. Only the circuits of
// System2 have this rule.
const (
	numComparisons = 4
	rhythmPauses   = 2 * numComparisons // after a bit and a high byte for each comparison
	rhythmSlack    = rhythmPauses + 1   // rejected beats that are no pauses, two bytes
	rhythmSize     = rhythmSlack + 2
)

// legacyEpochRhythm holds the rhythm counts that are added to element 8.
type legacyEpochRhythm struct {
	analysable, irregular, pauses frontend.Variable
	bytes                         []frontend.Variable // still to be looked up
}

// compared are the two sides of each comparison.
func compared[T any](n, m, irregular, observed, rejected T, mul func(int, T) T, sum func(a, b T) T, constant func(int) T) [numComparisons][2]T {
	return [numComparisons][2]T{
		{m, constant(minRhythmPairs - 1)},
		{observed, constant(minRhythmSeconds - 1)},
		{mul(3, irregular), m},
		{sum(irregular, mul(5, n)), sum(mul(6, m), rejected)}, // 5·M on both sides
	}
}

// rhythm is E10. Nothing it depends on is chosen after the challenge.
func (c *legacyEpochCircuit) rhythm(api frontend.API, w *legacyEpochWires) legacyEpochRhythm {
	sides := compared(sumOf(api, w.v), sumOf(api, w.s), sumOf(api, c.Y), joinBytes(api, c.OBS[:]), joinBytes(api, c.REJ[:]),
		func(k int, v frontend.Variable) frontend.Variable { return api.Mul(k, v) },
		func(a, b frontend.Variable) frontend.Variable { return api.Add(a, b) },
		func(k int) frontend.Variable { return k })
	var r legacyEpochRhythm
	bits := c.Rhythm[:numComparisons]
	for i, s := range sides {
		high := c.Rhythm[numComparisons+i]
		low := api.Sub(legacyGreater(api, bits[i], s[0], s[1]), shifted(api, high, 8))
		if i+1 != c.without {
			r.bytes = append(r.bytes, high, low)
		}
	}
	r.analysable = api.Mul(bits[0], bits[1])
	r.irregular = api.Mul(r.analysable, api.Mul(bits[2], bits[3]))

	r.pauses = c.Rhythm[rhythmPauses]
	slack := c.Rhythm[rhythmSlack:]
	api.AssertIsEqual(api.Add(r.pauses, joinBytes(api, slack)), joinBytes(api, c.REJ[:]))
	r.bytes = append(r.bytes, r.pauses, api.Mul(2, r.pauses), slack[0], slack[1]) // pauses below 128
	return r
}

// legacyGreater returns a value that is non-negative if and only if bit = [a > b].
func legacyGreater(api frontend.API, bit, a, b frontend.Variable) frontend.Variable {
	api.AssertIsBoolean(bit)
	d := api.Sub(a, b)
	return api.Sub(api.Mul(bit, api.Sub(api.Mul(2, d), 1)), d)
}

// assignRhythm sets the inputs of E10, and returns the bytes that are looked up for them.
func (c *legacyEpochCircuit) assignRhythm(n *legacyEpochCounts, e *EpochInput) (bytes []uint64) {
	rejected, pauses := uint64(e.Rejected), uint64(e.Pauses)
	sides := compared(n.beats, n.pairs, n.irregular, int64(e.Observed), int64(rejected),
		func(k int, v int64) int64 { return int64(k) * v },
		func(a, b int64) int64 { return a + b },
		func(k int) int64 { return int64(k) })
	for i, s := range sides {
		bit, q := uint64(0), uint64(s[1]-s[0])
		if s[0] > s[1] {
			bit, q = 1, uint64(s[0]-s[1]-1)
		}
		c.Rhythm[i], c.Rhythm[numComparisons+i] = bit, q>>8
		bytes = append(bytes, q>>8, q&0xff)
	}
	c.Rhythm[rhythmPauses] = pauses
	splitBytes(c.Rhythm[rhythmSlack:], rejected-pauses)
	return append(bytes, pauses, 2*pauses, (rejected-pauses)&0xff, (rejected-pauses)>>8)
}
