package zk

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

func (st EpochStatement) circuit() Circuit { return Epoch }

func (st EpochStatement) bind(_ shape, vk [32]byte) (publicInputs, error) {
	if st.Epoch <= st.EpochOld || st.Epoch > maxEpoch {
		return nil, fmt.Errorf("epoch %d after %d: must be later and at most %d: %w", st.Epoch, st.EpochOld, maxEpoch, ErrStatement)
	}
	comOld, ok := canonical(st.ComOld)
	if !ok {
		return nil, fmt.Errorf("old commitment is not a field element: %w", ErrStatement)
	}
	comNew, ok := canonical(st.ComNew)
	if !ok {
		return nil, fmt.Errorf("new commitment is not a field element: %w", ErrStatement)
	}
	if st.EpochOld == 0 && st.ComOld != genesisCommitment {
		return nil, fmt.Errorf("chain does not start at the genesis commitment: %w", ErrStatement)
	}
	ctx := statementDigest("statnet/v1/zk/epoch", vk[:], []byte(st.Origin), []byte(st.Gateway), st.Pseudonym[:])
	public := []fr.Element{ctx, comOld, comNew, fr.NewElement(uint64(st.EpochOld)), fr.NewElement(uint64(st.Epoch))}
	return func(*fr.Element) []fr.Element { return append([]fr.Element{}, public...) }, nil
}

// genesisCommitment is the ComOld that EpochOld = 0 requires.
var genesisCommitment = GenesisCommitment()

// ProveEpoch returns a proof of st. It returns [ErrWitness] if the state and
// beats do not lead from ComOld to ComNew.
func (k *Keys) ProveEpoch(ctx context.Context, st EpochStatement, w EpochWitness) (Proof, error) {
	end, err := w.Old.Apply(w.Input)
	if err != nil {
		return nil, fmt.Errorf("prove epoch: %w", err)
	}
	if w.Input.Rhythm != k.shape.rhythm {
		return nil, fmt.Errorf("prove epoch %d: keys are of %s: %w", st.Epoch, k.shape.system(), ErrWitness)
	}
	if w.Old.Epoch != st.EpochOld || end.Epoch != st.Epoch || w.Old.Commit() != st.ComOld || end.Commit() != st.ComNew {
		return nil, fmt.Errorf("prove epoch %d: states are not those of the statement: %w", st.Epoch, ErrWitness)
	}
	if len(w.Input.Beats) > k.shape.beats {
		return nil, fmt.Errorf("prove epoch %d: %d beats, at most %d: %w", st.Epoch, len(w.Input.Beats), k.shape.beats, ErrWitness)
	}
	return k.prove(ctx, st, epochAttempt(k.shape, w))
}

func epochDefinition() definition {
	return definition{
		name: Epoch, rounds: 1,
		empty:  func(sh shape) frontend.Circuit { return newEpochCircuit(sh) },
		sample: epochSample,
	}
}

// epochAttempt assigns the witness, whose input has passed Apply.
func epochAttempt(sh shape, w EpochWitness) *attempt {
	c := newEpochCircuit(sh)
	c.assign(w.Old, w.Input)
	return &attempt{assigned: c}
}

// assign sets every secret input. The input has passed Apply.
func (c *epochCircuit) assign(old State, e EpochInput) {
	elements := old.elements()
	for i := range c.Old {
		c.Old[i] = elements[i]
	}
	splitBytes(c.TS[:], old.LastTS)
	splitBytes(c.LRR[:], uint64(old.LastRR))
	for i := range c.Rho {
		c.Rho[i], c.RhoNew[i] = old.Rho[i], e.Rho[i]
	}
	n := epochCounts{old: old}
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
func (c *epochCircuit) assignRoom(lastTS uint64, e EpochInput) {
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

// epochCounts collects the lookup multiplicities and the counts that classify
// the rhythm.
type epochCounts struct {
	old                     State
	beats, pairs, irregular int64
	prev                    uint64 // RR of the beat before; 0 before padding
	rr                      [MaxRR + 1]uint64
	diff                    [maxDiff + 1]uint64
	bytes                   [256]uint64
}

// beat assigns beat i; the zero Beat is padding.
func (n *epochCounts) beat(c *epochCircuit, i int, b Beat) {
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
func (n *epochCounts) count(c *epochCircuit) {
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

// epochSample returns a true statement about three beats, with its witness.
func epochSample(sh shape) (Statement, *attempt, error) {
	const epoch = 5984434
	w := EpochWitness{Input: EpochInput{
		Epoch: epoch, Observed: 3, Rejected: 1, Delta: -1, Rhythm: sh.rhythm,
		Beats: []Beat{{RR: 800, Gap: epoch * epochMillis}, {RR: 870}, {RR: 640, Gap: 9}},
	}}
	binary.BigEndian.PutUint64(w.Input.Rho[:], epoch)
	end, err := w.Old.Apply(w.Input)
	if err != nil {
		return nil, nil, err
	}
	st := EpochStatement{Origin: "self-test", ComOld: w.Old.Commit(), ComNew: end.Commit(), Epoch: epoch}
	return st, epochAttempt(sh, w), nil
}
