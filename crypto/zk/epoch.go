package zk

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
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
	if w.Input.Rhythm != k.shape.countsRhythm() || w.Input.All == k.shape.isLegacy() {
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

// epochAttempt assigns the witness, whose input has passed Apply.
func epochAttempt(sh shape, w EpochWitness) *attempt {
	if sh.isLegacy() {
		return legacyEpochAttempt(sh, w)
	}
	e := newEpochCircuit(sh)
	e.assign(w.Old, w.Input)
	e.complete(assigner{})
	return &attempt{assigned: e}
}

// epochSample returns a true statement about three beats, with its witness.
func epochSample(sh shape) (Statement, *attempt, error) {
	const epoch = 5984434
	w := EpochWitness{Input: EpochInput{
		Epoch: epoch, Observed: 3, Rejected: 1, Delta: -1, Rhythm: sh.countsRhythm(), All: !sh.isLegacy(),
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
