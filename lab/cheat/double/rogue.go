package double

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/roles/server"
)

// rogue is a dealer that waits for all other sub-keys before it reveals its last one.
type rogue struct {
	server.Verifiers // the real ones
	s                *server.Server
	index            int

	mu   sync.Mutex
	made []byte // the leaf of the rogue sub-key; guarded by mu
}

// RogueKey makes a server try a rogue-key attack in the first key generation: its last sub-key
// cancels all others, so that it alone would know the collective key. Afterwards the server is
// honest.
func RogueKey(s *server.Server) {
	index := 1 + slices.IndexFunc(s.Cluster.Servers, func(c config.Server) bool { return c.ID == s.ID })
	s.Verifiers = &rogue{Verifiers: s.Verifiers, s: s, index: index}
}

// Submit implements server.Verifiers.
func (r *rogue) Submit(ctx context.Context, leaf []byte) (uint64, error) {
	e, err := record.Decode(leaf)
	switch k, ok := e.Payload.(*record.KeyGen); {
	case !ok || k.Epoch != 1:
	case k.Round == record.RoundKey:
		leaf, err = r.reveal(ctx, k, leaf)
	case k.Round == record.RoundComplaint: // about its own rogue key
		k.Round = record.RoundConfirm
		leaf, err = record.Seal(r.s.Origin, r.s.Signer, k)
		logAttempt(r.s.Log, "CONFIRM of its own rogue sub-key", err)
	}
	if err != nil {
		return 0, err
	}
	return r.Verifiers.Submit(ctx, leaf)
}

// reveal returns the leaf to send: the true one for all but the last set that
// this server deals.
func (r *rogue) reveal(ctx context.Context, rec *record.KeyGen, leaf []byte) ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.made != nil {
		return r.made, nil
	}
	var k *fsm.Key
	r.s.Ledger.View(func(st *fsm.State) { k, _ = st.LatestKey() })
	crs, err := keys.CRS(r.s.HE, r.s.Cluster, k)
	if err != nil {
		return nil, err
	}
	for _, set := range crs.Committee.Sets() {
		if set == he.Set(rec.Set) || len(k.Keys[uint16(set)].Digest) > 0 && k.Keys[uint16(set)].Leaf != 0 {
			continue
		}
		if set.Dealer() == r.index {
			return leaf, nil // not the last one yet
		}
		return nil, errors.New("waits until all other sub-keys are known")
	}
	made, err := r.cancelOthers(ctx, crs, k, rec)
	if err == nil {
		r.made = made
	}
	return made, err
}

// cancelOthers returns the record of the sub-key b = b* - (sum of all other b). The collective key
// would then be b*, whose secret only this server knows.
func (r *rogue) cancelOthers(ctx context.Context, crs he.CRS, k *fsm.Key, rec *record.KeyGen) ([]byte, error) {
	set := he.Set(rec.Set)
	own, err := r.s.HE.Contribute(crs, set)
	if err != nil {
		return nil, err
	}
	defer own.Destroy()
	b := zk.Residues(own.Reveal().Residues())
	fetch := fetcher(r.s)
	for _, other := range crs.Committee.Sets() {
		if other == set {
			continue
		}
		data, err := fetch(ctx, k.Keys[uint16(other)].Digest, int64(len(own.Reveal().Bytes())))
		if err != nil {
			return nil, err
		}
		sub, err := r.s.HE.ParseContribution(crs, other, data)
		if err != nil {
			return nil, err
		}
		b = minus(b, zk.Residues(sub.Residues()))
	}
	const nonce = 32 // of the commitment, in front of the polynomial
	data := encode(own.Reveal().Bytes()[:headerSize+nonce], b)
	rec.Digest = he.DigestOf(data)
	if err := r.Verifiers.PutBlob(ctx, rec.Digest[:], data); err != nil {
		return nil, err
	}
	if currentManifest(r.s.Ledger) != (record.Hash{}) {
		proof, err := r.prove(ctx, crs, set, own, data)
		if err != nil {
			return nil, err
		}
		rec.Proof, rec.ProofSize = he.DigestOf(proof), uint64(len(proof))
		if err := r.Verifiers.PutBlob(ctx, rec.Proof[:], proof); err != nil {
			return nil, err
		}
	}
	return record.Seal(r.s.Origin, r.s.Signer, rec)
}

// prove tries to prove the rogue sub-key, and falls back on a proof of the server's own.
func (r *rogue) prove(ctx context.Context, crs he.CRS, set he.Set, own *he.Contribution, data []byte) ([]byte, error) {
	sub, err := r.s.HE.ParseContribution(crs, set, data)
	if err != nil {
		return nil, fmt.Errorf("this is not how a sub-key is encoded: %w", err)
	}
	w := zk.KeyShareWitness{S: own.Witness().S, E: own.Witness().E}
	p, err := r.s.Prover.ProveKeyShare(ctx, currentManifest(r.s.Ledger), keys.SubKeyStatement(r.s.HE, r.s.Origin, crs, sub), w)
	logAttempt(r.s.Log, "a proof of a sub-key that cancels all others", err)
	if err == nil {
		return p, nil
	}
	p, err = r.s.Prover.ProveKeyShare(ctx, currentManifest(r.s.Ledger), keys.SubKeyStatement(r.s.HE, r.s.Origin, crs, own.Reveal()), w)
	logAttempt(r.s.Log, "that sub-key, beside a valid proof of a key of its own", err)
	return p, err
}
