package double

import (
	"bytes"
	"cmp"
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

// reencrypt replaces the ciphertext by an encryption of the sums between the states of w, and
// returns the matching statement and witness.
func (d *draft) reencrypt(st zk.AnswerStatement, w zk.AnswerWitness) (zk.AnswerStatement, zk.AnswerWitness, error) {
	m, err := zk.Plaintext(st.Sel, w.Start, w.End, w.Cells...)
	if err != nil {
		return st, w, err
	}
	e, ct, err := d.encrypt(m)
	if err != nil {
		return st, w, err
	}
	st.C0, st.C1 = ct.c0, ct.c1
	st.Ciphertext = d.publish(e.Bytes)
	w.U, w.E0, w.E1, w.M = e.Witness.U, e.Witness.E0, e.Witness.E1, e.Witness.M
	return st, w, nil
}

// proveOtherStates answers from other states than the accepted ones. The proof is valid for the
// commitments of those states, and the signed record names them too.
func (l *answerForger) proveOtherStates(ctx context.Context, what string, d *draft, w zk.AnswerWitness) (zk.Proof, error) {
	lied, w, err := d.reencrypt(d.st, w)
	if err != nil {
		return nil, err
	}
	if p, err := l.prove(ctx, "a proof of "+what+" against the accepted commitments", lied, w); err == nil {
		return p, nil
	}
	lied.Start, lied.End = commitments(w.Start), commitments(w.End)
	d.editRecord = func(a *record.Answer) {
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

// syntheticMinute returns an epoch with a minute of synthetic heartbeats.
func syntheticMinute(old zk.State, epoch uint32, system string) zk.EpochInput {
	start := uint64(epoch) * epochMS
	in := zk.EpochInput{Epoch: epoch, Observed: 60, Rhythm: true, All: system == record.ProofAllIntervals,
		Beats: []zk.Beat{{RR: 600, Gap: start + 1000 - old.LastTS}}}
	for range 99 {
		in.Beats = append(in.Beats, zk.Beat{RR: 600})
	}
	return in
}

// OtherHistory makes a gateway rewrite its past: the first patient's newest epoch becomes a minute
// of synthetic heartbeats, with a valid proof. The gateway submits the second SAMPLE only after its
// answer, because equivocation suspends it, and a suspended gateway cannot answer.
func OtherHistory(g *gateway.Gateway) {
	again := make(chan func() error, 8) // one per answer; any beyond 8 are dropped
	interceptAnswers(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest submitFunc) error {
		err := honest(ctx, first, leaf, blobs)
		select {
		case resample := <-again:
			logAttempt(g.Config.Log, "a second SAMPLE for a committed epoch, with a valid proof of other heartbeats", resample())
		default:
		}
		return err
	})
	forgeAnswers(g, func(ctx context.Context, l *answerForger, d *draft) (zk.Proof, error) {
		old := d.w.Start[0]
		input := syntheticMinute(old, d.w.End[0].Epoch, currentSystem(g))
		other, err := old.Apply(input)
		if err != nil {
			return nil, fmt.Errorf("invent a minute: %w", err)
		}
		proven, err := l.proveSecondSample(ctx, d, zk.EpochWitness{Old: old, Input: input}, other)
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
		return l.proveOtherStates(ctx, "a rewritten past", d, w)
	})
}

// proveSecondSample proves a SAMPLE of the first patient's other state, and returns a function that
// submits it.
func (l *answerForger) proveSecondSample(ctx context.Context, d *draft, w zk.EpochWitness, other zk.State) (func([]gateway.Verifier) error, error) {
	st := zk.EpochStatement{Origin: d.st.Origin, Gateway: d.st.Gateway, Pseudonym: d.st.Pseudonyms[0],
		ComOld: w.Old.Commit(), ComNew: other.Commit(), EpochOld: w.Old.Epoch, Epoch: other.Epoch}
	proof, err := l.Prover.ProveEpoch(ctx, currentManifest(l.g.Ledger), st, w)
	if err != nil {
		return nil, err
	}
	return func(verifiers []gateway.Verifier) error {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		digest := record.Hash(sha256.Sum256(proof))
		rec := &record.Sample{Epoch: uint64(other.Epoch), Previous: uint64(other.Epoch) - 1, ProofSystem: currentSystem(l.g), Patients: []record.Commitment{
			{Patient: st.Pseudonym, Commitment: st.ComNew[:], Proof: digest, ProofSize: uint64(len(proof))}}}
		leaf, err := record.Seal(st.Origin, l.g.Signer, rec)
		if err != nil {
			return err
		}
		return submitToAny(ctx, verifiers, leaf, digest[:], proof)
	}, nil
}

// submitToAny sends a blob and a record to one verifier after another, until one accepts the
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

// OtherPatient makes a gateway answer first in the name of another gateway's patient, and then with
// its second patient's heartbeats in place of the first's.
func OtherPatient(g *gateway.Gateway) {
	var foreign []record.Pseudonym
	for _, other := range g.Config.Cluster.Gateways {
		if other.ID != g.Config.ID && len(other.Patients) > 0 {
			foreign = []record.Pseudonym{record.PseudonymOf(g.Config.Cluster.Name, other.Patients[0])}
		}
	}
	interceptAnswers(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest submitFunc) error {
		// Verifiers do not store a refused record, so the next answer is no equivocation.
		other, err := resignAnswer(g, leaf, func(a *record.Answer) {
			a.Parts[0].Patients, a.Opened = foreign, a.Opened[:min(len(a.Opened), len(foreign))]
		})
		if len(blobs) > 0 && len(foreign) > 0 {
			if err == nil {
				err = honest(ctx, first, other, blobs)
			}
			logAttempt(g.Config.Log, "an answer in the name of another gateway's patient", err)
		}
		return honest(ctx, first, leaf, blobs)
	})
	forgeAnswers(g, func(ctx context.Context, l *answerForger, d *draft) (zk.Proof, error) {
		if len(d.w.Start) < 2 {
			return nil, errors.New("it takes two patients")
		}
		w := d.w
		w.Start, w.End = slices.Clone(w.Start), slices.Clone(w.End)
		w.Start[0], w.End[0] = w.Start[1], w.End[1]
		return l.proveOtherStates(ctx, "the second patient's heartbeats for the first", d, w)
	})
}

// LeavesOut makes a gateway answer without its first patient, with a valid proof. The answer
// states that she has no heartbeats, because verifiers refuse an omission that is not stated.
func LeavesOut(g *gateway.Gateway) {
	forgeAnswers(g, func(ctx context.Context, l *answerForger, d *draft) (zk.Proof, error) {
		if len(d.w.Start) < 2 {
			return nil, errors.New("it takes two patients")
		}
		st, w := d.st, d.w
		st.Pseudonyms, st.Start, st.End = st.Pseudonyms[1:], st.Start[1:], st.End[1:]
		w.Start, w.End = w.Start[1:], w.End[1:]
		st, w, err := d.reencrypt(st, w)
		if err != nil {
			return nil, err
		}
		d.editRecord = func(a *record.Answer) {
			left := a.Parts[0].Patients[0]
			a.Omissions = slices.DeleteFunc(a.Omissions, func(o record.Omission) bool { return o.Patient == left && o.Cause == record.CauseNotCommitted })
			a.Parts[0].Patients, a.Opened = a.Parts[0].Patients[1:], a.Opened[1:]
			g.Ledger.View(func(s *fsm.State) {
				if q, ok := s.Query(a.QueryID); ok {
					for _, x := range s.UnstatedOmissions(q, g.Signer.Path(), a) {
						a.Omissions = append(a.Omissions, record.Omission{Patient: x.Patient, From: x.From, To: x.To, Cause: record.CauseNoBeats})
					}
					slices.SortFunc(a.Omissions, func(x, y record.Omission) int {
						return cmp.Or(bytes.Compare(x.Patient[:], y.Patient[:]), cmp.Compare(x.From, y.From))
					})
				}
			})
		}
		return l.prove(ctx, "a valid proof about all patients but one", st, w)
	})
}

// ReplaysAnswer makes a gateway answer honestly once and then replay that answer: unchanged, and
// re-randomised by adding an encryption of zero.
func ReplaysAnswer(g *gateway.Gateway) {
	var mu sync.Mutex
	var old wire.Item
	var sum pair      // the first answer's ciphertext
	var made zk.Proof // its proof
	forgeAnswers(g, func(ctx context.Context, l *answerForger, d *draft) (zk.Proof, error) {
		mu.Lock()
		defer mu.Unlock()
		if made == nil {
			p, err := l.Prover.ProveAnswer(ctx, currentManifest(l.g.Ledger), d.st, d.w)
			made, sum = p, pair{d.st.C0, d.st.C1}
			return p, err
		}
		_, zero, err := d.encrypt(make([]uint16, len(d.w.M)))
		if err != nil {
			return nil, err
		}
		d.publish(encode(d.made.Bytes[:headerSize], plus(sum.c0, zero.c0), plus(sum.c1, zero.c1)))
		logAttempt(g.Config.Log, "the earlier answer plus an encryption of zero, with the earlier proof", nil)
		return made, nil
	})
	interceptAnswers(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest submitFunc) error {
		mu.Lock()
		if old.Leaf == nil && len(blobs) > 0 {
			old = wire.Item{Leaf: leaf, Blobs: blobs}
		}
		item := old
		mu.Unlock()
		if item.Leaf != nil && !bytes.Equal(item.Leaf, leaf) {
			logAttempt(g.Config.Log, "the earlier answer as it was, which counts for the earlier query", honest(ctx, first, item.Leaf, item.Blobs))
		}
		return honest(ctx, first, leaf, blobs)
	})
}
