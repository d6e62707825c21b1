package double

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/roles/gateway"
	"statnet/wire"
)

// encrypted replaces the ciphertext by one of the sums between the states of w,
// and returns statement and witness about that.
func (d *draft) encrypted(st zk.AnswerStatement, w zk.AnswerWitness) (zk.AnswerStatement, zk.AnswerWitness, error) {
	m, err := zk.Plaintext(st.Sel, w.Start, w.End, w.Cells...)
	if err != nil {
		return st, w, err
	}
	e, err := d.cipher.EncryptProvable(m)
	if err != nil {
		return st, w, err
	}
	ct := pairOf(e.Ciphertext)
	st.C0, st.C1 = ct.c0, ct.c1
	st.Ciphertext = d.publish(e.Bytes)
	w.U, w.E0, w.E1, w.M = e.Witness.U, e.Witness.E0, e.Witness.E1, e.Witness.M
	return st, w, nil
}

// instead answers from other states than the accepted ones, with a valid proof about the
// commitments of those, which the signed record names, too.
func (l *liar) instead(ctx context.Context, what string, d *draft, w zk.AnswerWitness) (zk.Proof, error) {
	lied, w, err := d.encrypted(d.st, w)
	if err != nil {
		return nil, err
	}
	if p, err := l.prove(ctx, "a proof of "+what+" against the accepted commitments", lied, w); err == nil {
		return p, nil
	}
	lied.Start, lied.End = commitments(w.Start), commitments(w.End)
	d.says = func(a *record.Answer) {
		for i := range w.Start {
			a.Opened[i] = record.Opened{End: lied.End[i]}
			if w.Start[i] != (zk.State{}) {
				a.Opened[i].Start = lied.Start[i]
			}
		}
	}
	return l.prove(ctx, "a valid proof of "+what+" against its own commitments, which the answer names", lied, w)
}

func commitments(states []zk.State) (out [][32]byte) {
	for _, s := range states {
		if s == (zk.State{}) {
			out = append(out, zk.GenesisCommitment())
			continue
		}
		out = append(out, s.Commit())
	}
	return out
}

// epochMS is the length of an epoch.
const epochMS = record.WindowGrain * 1000

// minuteOf is an epoch with a minute of heartbeats of this double's invention.
func minuteOf(old zk.State, epoch uint32) zk.EpochInput {
	start := uint64(epoch) * epochMS
	in := zk.EpochInput{Epoch: epoch, Observed: 60, Rhythm: true, Beats: []zk.Beat{{RR: 600, Gap: start + 1000 - old.LastTS}}}
	for range 99 {
		in.Beats = append(in.Beats, zk.Beat{RR: 600})
	}
	return in
}

// OtherHistory rewrites what it committed to: the first patient's newest epoch
// becomes a minute of made-up heartbeats, properly proven. It tries to commit to
// that only once its answer is out: two records of which there can be one
// convict their signer, and suspended gateways answer nothing.
func OtherHistory(g *gateway.Gateway) {
	again := make(chan func() error, 8) // one an answer; more are not tried
	hands(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest handIn) error {
		err := honest(ctx, first, leaf, blobs)
		select {
		case resample := <-again:
			try(g.Config.Log, "a second SAMPLE for a committed epoch, with a valid proof of other heartbeats", resample())
		default:
		}
		return err
	})
	lies(g, func(ctx context.Context, l *liar, d *draft) (zk.Proof, error) {
		old := d.w.Start[0]
		input := minuteOf(old, d.w.End[0].Epoch)
		other, err := old.Apply(input)
		if err != nil {
			return nil, fmt.Errorf("invent a minute: %w", err)
		}
		proven, err := l.resample(ctx, d, zk.EpochWitness{Old: old, Input: input}, other)
		if err != nil {
			return nil, err
		}
		select {
		case again <- func() error { return proven(g.Verifiers()) }:
		default:
		}
		w := d.w
		w.End = slices.Clone(w.End)
		w.End[0] = other
		return l.instead(ctx, "a rewritten past", d, w)
	})
}

// resample proves a SAMPLE of the first patient's other state, and returns how to
// post it.
func (l *liar) resample(ctx context.Context, d *draft, w zk.EpochWitness, other zk.State) (func([]gateway.Verifier) error, error) {
	st := zk.EpochStatement{Origin: d.st.Origin, Gateway: d.st.Gateway, Pseudonym: d.st.Pseudonyms[0],
		ComOld: w.Old.Commit(), ComNew: other.Commit(), EpochOld: w.Old.Epoch, Epoch: other.Epoch}
	proof, err := l.Prover.ProveEpoch(ctx, inForce(l.g.Ledger), st, w)
	if err != nil {
		return nil, err
	}
	return func(verifiers []gateway.Verifier) error {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		digest := record.Hash(sha256.Sum256(proof))
		rec := &record.Sample{Epoch: uint64(other.Epoch), Previous: uint64(other.Epoch) - 1, ProofSystem: record.ProofRhythm, Patients: []record.Commitment{
			{Patient: st.Pseudonym, Commitment: st.ComNew[:], Proof: digest, ProofSize: uint64(len(proof))}}}
		leaf, err := record.Seal(st.Origin, l.g.Signer, rec)
		if err != nil {
			return err
		}
		return submitToAny(ctx, verifiers, leaf, digest[:], proof)
	}, nil
}

// submitToAny puts a blob and a record on every verifier until one takes the
// record.
func submitToAny(ctx context.Context, verifiers []gateway.Verifier, leaf, digest, blob []byte) error {
	err := errDouble
	for _, v := range verifiers {
		if err = v.PutBlob(ctx, digest, blob); err == nil {
			_, err = v.Submit(ctx, leaf)
		}
		if err == nil {
			return nil
		}
	}
	return err
}

// OtherPatient answers with the second patient's heartbeats for the first, and
// before that in the name of a patient of another gateway.
func OtherPatient(g *gateway.Gateway) {
	var foreign []record.Pseudonym
	for _, other := range g.Config.Cluster.Gateways {
		if other.ID != g.Config.ID && len(other.Patients) > 0 {
			foreign = []record.Pseudonym{record.PseudonymOf(g.Config.Cluster.Name, other.Patients[0])}
		}
	}
	hands(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest handIn) error {
		// No verifier keeps a record that its rules refuse: it is not the first of two.
		other, err := reanswer(g, leaf, func(a *record.Answer) {
			a.Parts[0].Patients, a.Opened = foreign, a.Opened[:min(len(a.Opened), len(foreign))]
		})
		if len(blobs) > 0 && len(foreign) > 0 {
			if err == nil {
				err = honest(ctx, first, other, blobs)
			}
			try(g.Config.Log, "an answer in the name of another gateway's patient", err)
		}
		return honest(ctx, first, leaf, blobs)
	})
	lies(g, func(ctx context.Context, l *liar, d *draft) (zk.Proof, error) {
		if len(d.w.Start) < 2 {
			return nil, errors.New("it takes two patients")
		}
		w := d.w
		w.Start, w.End = slices.Clone(w.Start), slices.Clone(w.End)
		w.Start[0], w.End[0] = w.Start[1], w.End[1]
		return l.instead(ctx, "the second patient's heartbeats for the first", d, w)
	})
}

// LeavesOut answers without its first patient, with a valid proof. It says so: another number
// of those it lacks would be refused.
func LeavesOut(g *gateway.Gateway) {
	lies(g, func(ctx context.Context, l *liar, d *draft) (zk.Proof, error) {
		if len(d.w.Start) < 2 {
			return nil, errors.New("it takes two patients")
		}
		st, w := d.st, d.w
		st.Pseudonyms, st.Start, st.End = st.Pseudonyms[1:], st.Start[1:], st.End[1:]
		w.Start, w.End = w.Start[1:], w.End[1:]
		st, w, err := d.encrypted(st, w)
		if err != nil {
			return nil, err
		}
		d.says = func(a *record.Answer) {
			a.Parts[0].Patients, a.Opened = a.Parts[0].Patients[1:], a.Opened[1:]
			g.Ledger.View(func(s *fsm.State) {
				if q, ok := s.Query(a.QueryID); ok {
					a.Omitted, a.Anew = s.Missing(q, g.Signer.Path(), a.AllPatients())
				}
			})
		}
		return l.prove(ctx, "a valid proof about all patients but one", st, w)
	})
}

// ReplaysAnswer is honest once and hands that answer in ever after: as it was, and made to
// look fresh by adding an encryption of zero.
func ReplaysAnswer(g *gateway.Gateway) {
	var mu sync.Mutex
	var old wire.Item
	var sum pair      // in its ciphertext
	var made zk.Proof // of it
	lies(g, func(ctx context.Context, l *liar, d *draft) (zk.Proof, error) {
		mu.Lock()
		defer mu.Unlock()
		if made == nil {
			p, err := l.Prover.ProveAnswer(ctx, inForce(l.g.Ledger), d.st, d.w)
			made, sum = p, pair{d.st.C0, d.st.C1}
			return p, err
		}
		zero, err := d.cipher.EncryptProvable(make([]uint16, len(d.w.M)))
		if err != nil {
			return nil, err
		}
		d.publish(total(d.made.Bytes, []pair{sum, pairOf(zero.Ciphertext)}))
		try(g.Config.Log, "the earlier answer plus an encryption of zero, with the earlier proof", nil)
		return made, nil
	})
	hands(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest handIn) error {
		mu.Lock()
		if old.Leaf == nil && len(blobs) > 0 {
			old = wire.Item{Leaf: leaf, Blobs: blobs}
		}
		item := old
		mu.Unlock()
		if item.Leaf != nil && !bytes.Equal(item.Leaf, leaf) {
			try(g.Config.Log, "the earlier answer as it was, which counts for the earlier question", honest(ctx, first, item.Leaf, item.Blobs))
		}
		return honest(ctx, first, leaf, blobs)
	})
}
