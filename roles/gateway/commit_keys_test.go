package gateway

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/store"
	"statnet/test/must"
	"statnet/wire"
)

// keyNoter remembers with which proof keys each epoch proof was made.
type keyNoter struct {
	Prover
	*proofManifests
}

// proofManifests holds the manifest of each proof.
type proofManifests struct{ byDigest sync.Map }

// madeWith reports whether the proof of a SAMPLE's first patient was made with the keys of manifest.
func (m *proofManifests) madeWith(s *record.Sample, manifest record.Hash) bool {
	got, _ := m.byDigest.Load(s.Patients[0].Proof)
	return got == manifest
}

func (p keyNoter) ProveEpoch(ctx context.Context, manifest record.Hash, st zk.EpochStatement, w zk.EpochWitness) (zk.Proof, error) {
	proof, err := p.Prover.ProveEpoch(ctx, manifest, st, w)
	p.byDigest.Store(blobDigest(proof), manifest)
	return proof, err
}

// TestNoSampleIsSignedWithProofsOfReplacedKeys covers a gateway that has proven its epochs without a network, while a
// ceremony replaced the proof keys. Verifiers refuse such proofs, and a signed epoch cannot be committed again.
func TestNoSampleIsSignedWithProofsOfReplacedKeys(t *testing.T) {
	const epochs = 12
	for _, how := range []string{"it keeps running", "it is restarted", "it catches up while it seals"} {
		t.Run(how, func(t *testing.T) {
			resting(t, func(t *testing.T, w *gatewayUnderTest) {
				made, next := new(proofManifests), record.Hash(bytes.Repeat([]byte{7}, 32))
				w.Prover = keyNoter{w.Prover, made}
				for k := int64(3); k < epochs; k++ {
					w.beatIn(t, firstEpoch+k, "p-0001", "p-0002")
				}
				w.at(firstEpoch+epochs, 0)
				for range epochs {
					w.prove(t)
				}
				if how == "it is restarted" {
					w.atRest(t)
					w.Prover = keyNoter{w.Prover, made}
				}
				w.replaceProofKeys(next) // its copy of the ledger catches up
				if how == "it catches up while it seals" {
					_, err := w.committer.post(t.Context(), w.row(t, firstEpoch))
					must.OK(t, err)
				}
				w.stepUntilIdle(t)

				outdated := 0
				for _, s := range w.expectSamples(t, epochs, "after the outage") {
					if !made.madeWith(s, next) {
						outdated++
					}
				}
				if outdated > 0 {
					t.Errorf("%d of %d SAMPLEs were signed with proofs of the replaced keys", outdated, epochs)
				}
			})
		})
	}
}

func (w *gatewayUnderTest) replaceProofKeys(next record.Hash) {
	w.ledger.change(func() {
		l := w.ledger.l
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: next[:], System: l.State.ProofSystem()}))
	})
}

func TestARestartWithTheSameKeysDelaysNoBacklog(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.commit(t)
		w.prove(t)
		w.prove(t)
		proofs := w.rec.proven()
		w.atRest(t)
		w.at(firstEpoch+2, time.Minute)
		w.stepUntilIdle(t)
		w.expectSamples(t, 3, "before any BATCH")
		must.Equal(t, w.rec.proven(), proofs)
	})
}

func TestUnsignedSamplesOfUnknownKeysAreProvenAgain(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.commit(t)
		w.prove(t)
		must.OK(t, w.Store.SetProofKeys(store.ProofKeys{})) // as in a store of statnet 0.9
		w.atRest(t)
		must.Equal(t, w.prove(t), firstEpoch+1)
		w.expectStatus(t, firstEpoch, "sealed", "proven", "none")
	})
}

func TestTheNewestRefusedEpochIsUnprovable(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		k := w.commit(t)
		w.vote(t, record.CodeInvalid)
		must.OK(t, w.committer.syncDecisions(t.Context()))
		_, err := w.committer.undecided()
		must.OK(t, err)
		must.Equal(t, w.isUnprovable("p-0001", spanOf(store.Run{From: k, To: k + 1})), true)
		must.Equal(t, w.isUnprovable("p-0001", spanOf(store.Run{From: k, To: k + 2})), false)
	})
}

func TestAGatewayReportsWhetherNewKeysWouldCostAnEpoch(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		must.Equal(t, w.committer.commits(), wire.CommitsPending)
		w.at(firstEpoch+2, time.Minute)
		w.stepUntilIdle(t)
		must.Equal(t, w.committer.commits(), wire.CommitsPending)
		w.vote(t, record.CodeValid)
		w.stepUntilIdle(t)
		must.Equal(t, w.committer.commits(), wire.CommitsDecided)

		w.beatIn(t, firstEpoch+3, "p-0001", "p-0002")
		w.at(firstEpoch+4, time.Minute)
		w.prove(t)
		must.Equal(t, w.committer.commits(), wire.CommitsPending)

		w.replaceProofKeys(record.Hash{7})
		w.LoadKeys = func(context.Context, record.Hash) error { return errors.New("every verifier lacks it") }
		w.stepUntilIdle(t)
		must.Equal(t, w.committer.commits(), wire.CommitsDecided)
	})
}
