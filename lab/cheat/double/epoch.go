package double

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/roles/gateway"
)

// tooShort is a physiologically impossible interval, in ms.
const tooShort = 150

// epochForger makes a gateway commit to a different state than it proves in its first epoch. It
// chooses the patient whose proof is finished first, who can differ from run to run.
type epochForger struct {
	gateway.Prover
	g *gateway.Gateway

	what string                            // describes the forgery in the log
	lie  func(zk.State) zk.State           // derives the forged state
	from func(zk.EpochInput) zk.EpochInput // derives the input that would produce it

	mu    sync.Mutex
	first zk.EpochStatement        // the statement whose commitment is replaced; guarded by mu
	other map[record.Hash][32]byte // forged commitments, by digest of the true one; guarded by mu
}

// OutOfRange makes a gateway commit to a state with an extra interval of 150 ms, and attach the
// valid proof of the state without it.
func OutOfRange(g *gateway.Gateway) {
	forgeEpoch(g, &epochForger{what: "an interval of 150 ms", lie: withShortBeat, from: func(in zk.EpochInput) zk.EpochInput {
		in.Beats = append(slices.Clone(in.Beats), zk.Beat{RR: tooShort})
		return in
	}})
}

// FalseRhythm makes a gateway commit to a regular epoch as irregular, and attach the valid proof of
// the true state.
func FalseRhythm(g *gateway.Gateway) {
	forgeEpoch(g, &epochForger{what: "a regular rhythm that is called irregular", lie: func(s zk.State) zk.State {
		s.Analysable, s.Irregular = s.Analysable+1, s.Irregular+1
		return s
	}, from: func(in zk.EpochInput) zk.EpochInput { return in }})
}

func forgeEpoch(g *gateway.Gateway, f *epochForger) {
	f.Prover, f.g, f.other = g.Prover, g, map[record.Hash][32]byte{}
	g.Prover = f
	interceptSamples(g, f.forgeSample)
}

// ProveEpoch implements gateway.Prover.
func (f *epochForger) ProveEpoch(ctx context.Context, manifest record.Hash, st zk.EpochStatement, w zk.EpochWitness) (zk.Proof, error) {
	proof, err := f.Prover.ProveEpoch(ctx, manifest, st, w)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.first.Epoch != 0 && (f.first.Pseudonym != st.Pseudonym || f.first.Epoch != st.Epoch) {
		return proof, nil
	}
	f.first = st
	state, err := w.Old.Apply(w.Input)
	if err != nil {
		return nil, err
	}
	state = f.lie(state)
	lied := st
	lied.ComNew = state.Commit()
	// Try to prove the forged state from the forged input.
	p, err := f.Prover.ProveEpoch(ctx, manifest, lied, zk.EpochWitness{Old: w.Old, Input: f.from(w.Input)})
	if err == nil {
		proof = p
	}
	logAttempt(f.g.Config.Log, "a proof of an epoch with "+f.what, err)
	f.other[sha256.Sum256(st.ComNew[:])] = lied.ComNew
	return proof, nil
}

// withShortBeat counts one more interval, as the sums of the epoch would.
func withShortBeat(s zk.State) zk.State {
	s.N, s.S1, s.S2 = s.N+1, s.S1+tooShort, s.S2+tooShort*tooShort
	s.Bins[0]++
	s.LastTS, s.LastRR = s.LastTS+tooShort, tooShort
	return s
}

// forgeSample puts the forged commitments into a SAMPLE.
func (f *epochForger) forgeSample(leaf []byte) ([]byte, error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	rec, ok := e.Payload.(*record.Sample)
	if !ok {
		return leaf, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	lied := false
	for i := range rec.Patients {
		if other, ok := f.other[sha256.Sum256(rec.Patients[i].Commitment)]; ok {
			rec.Patients[i].Commitment, lied = other[:], true
		}
	}
	if !lied {
		return leaf, nil
	}
	logAttempt(f.g.Config.Log, "a commitment with "+f.what+", beside the valid proof without it", nil)
	return record.Seal(record.Origin(f.g.Config.Cluster.Name, f.g.Config.Genesis), f.g.Signer, rec)
}
