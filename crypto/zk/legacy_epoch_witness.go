package zk

import "github.com/consensys/gnark/frontend"

func legacyEpochAttempt(sh shape, w EpochWitness) *attempt {
	c := newLegacyEpochCircuit(sh)
	c.assign(w.Old, w.Input)
	return &attempt{assigned: c}
}

// assign sets every secret input. The input has passed Apply.
func (c *legacyEpochCircuit) assign(old State, e EpochInput) {
	elements := old.elements()
	for i := range c.Old {
		c.Old[i] = elements[i]
	}
	splitBytes(c.TS[:], old.LastTS)
	splitBytes(c.LRR[:], uint64(old.LastRR))
	for i := range c.Rho {
		c.Rho[i], c.RhoNew[i] = old.Rho[i], e.Rho[i]
	}
	n := legacyEpochCounts{old: old}
	for i := range c.RR {
		var b Beat
		if i < len(e.Beats) {
			b = e.Beats[i]
		}
		n.beat(c, i, b)
	}
	splitBytes(c.OBS[:], uint64(e.Observed))
	splitBytes(c.ObsS[:], MaxObserved-uint64(e.Observed))
	splitBytes(c.REJ[:], uint64(e.Rejected))
	splitBytes(c.Dl[:], uint64(int64(e.Delta)+maxDelta))
	c.assignRoom(old.LastTS, e)
	if len(c.Rhythm) > 0 {
		for _, b := range c.assignRhythm(&n, &e) {
			n.bytes[b]++
		}
	}
	n.count(c)
}

// assignRoom sets the slack before the first beat and after the last.
func (c *legacyEpochCircuit) assignRoom(lastTS uint64, e EpochInput) {
	splitBytes(c.SlS[:], 0)
	splitBytes(c.SlE[:], 0)
	if len(e.Beats) == 0 {
		return
	}
	start, ts := epochMillis*uint64(e.Epoch), lastTS
	for _, b := range e.Beats {
		ts += uint64(b.RR) + b.Gap
	}
	ts += uint64(int64(e.Delta))
	splitBytes(c.SlS[:], lastTS+uint64(e.Beats[0].RR)+e.Beats[0].Gap+startSlack-start)
	splitBytes(c.SlE[:], start+epochMillis-1-ts)
}

// legacyEpochCounts collects the lookup multiplicities and the counts that classify
// the rhythm.
type legacyEpochCounts struct {
	old                     State
	beats, pairs, irregular int64
	prev                    uint64 // RR of the beat before; 0 before padding
	rr                      [MaxRR + 1]uint64
	diff                    [maxDiff + 1]uint64
	bytes                   [256]uint64
}

// beat assigns beat i; the zero Beat is padding.
func (n *legacyEpochCounts) beat(c *legacyEpochCircuit, i int, b Beat) {
	prev, rr := n.prev, uint64(b.RR)
	if i == 0 {
		prev = uint64(n.old.LastRR)
	}
	a, y := uint64(0), uint64(0)
	if rr != 0 {
		n.beats++
	}
	if rr != 0 && b.Gap == 0 && prev != 0 {
		a = max(rr, prev) - min(rr, prev)
		n.pairs++
	}
	q := prev - irregularFactor*a
	if irregularFactor*a > prev {
		y, q = 1, irregularFactor*a-prev-1
		n.irregular++
	}
	c.RR[i], c.A[i], c.Y[i], c.QH[i] = rr, a, y, q>>8
	splitBytes(c.gap(i), b.Gap)
	n.rr[rr]++
	n.diff[a]++
	n.bytes[q>>8]++
	n.bytes[q&0xff]++
	n.prev = rr
}

// count adds the bytes that are inputs and assigns the multiplicities.
func (n *legacyEpochCounts) count(c *legacyEpochCircuit) {
	for _, v := range c.bytes() {
		n.bytes[byteOf(v)]++
	}
	n.bytes[32*byteOf(c.REJ[1])]++
	n.bytes[32*byteOf(c.Dl[1])]++
	c.MV[0] = n.rr[0]
	for i := range c.MV[1:] {
		c.MV[1+i] = n.rr[MinRR+i]
	}
	for i := range c.MS {
		c.MS[i] = n.diff[i]
	}
	for i := range c.MB {
		c.MB[i] = n.bytes[i]
	}
}

// byteOf reads back a byte that assign has set.
func byteOf(v frontend.Variable) uint64 {
	if b, ok := v.(byte); ok {
		return uint64(b)
	}
	return v.(uint64)
}

// splitBytes assigns the low bytes of v, low first.
func splitBytes(to []frontend.Variable, v uint64) {
	for i := range to {
		to[i] = v & 0xff
		v >>= 8
	}
}
