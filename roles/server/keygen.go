package server

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/roles/node/queries"
	"statnet/roles/node/quorum"
)

// spareDecryptions is how many decryptions a key generation has left when the next one is started, so
// that queries continue without a pause.
const spareDecryptions = 32

// keyLifetime is the age at which a collective key is replaced. It bounds the ciphertexts that a thief of
// the servers' disks can decrypt, because the sub-keys of earlier keys are erased.
const keyLifetime = 30 * 24 * time.Hour

// runKeygen takes part in every distributed key generation until ctx is done. The rounds are:
//
//  1. Commit to a nonce.
//  2. Reveal the nonce.
//  3. Commit to each sub-key that this server deals.
//  4. Send each seed to the members of its set, and reveal the public sub-key.
//  5. Confirm the sub-key of each set that this server is a member of, or
//  6. complain about it.
//
// The server submits its record for a round once the previous round is complete in the ledger.
func (s *Server) runKeygen(ctx context.Context) error {
	if s.CatchUp != nil { // a stale ledger would hide that server.db was rolled back
		if err := s.CatchUp(ctx); err != nil {
			return err
		}
	}
	g := &generator{s: s, revealedAt: map[uint64]time.Time{}}
	for {
		var size uint64
		var latest *fsm.Key
		var next uint64
		var free bool
		var used []*fsm.Key
		var member bool
		var manifest record.Hash
		var unused uint64
		s.Ledger.View(func(st *fsm.State) {
			size = st.Size()
			latest, _ = st.LatestKey()
			next, free = st.NextKeyGeneration()
			used = keysInUse(st)
			manifest, unused = st.Manifest(), unusedThrough(st, used)
			_, member = st.RecordKey(s.path())
		})
		g.erase(unused)
		if size > 0 && member { // a replacement takes no part in its predecessor's keys
			s.requestProofKeys()
			g.activateKeys(ctx, used)
			if err := g.advance(ctx, latest, next, free, manifest); err != nil && ctx.Err() == nil {
				s.Log.Warn("key generation waits", "err", err)
			}
		}
		if err := queries.WaitForAppend(ctx, s.Ledger, size, time.Second); err != nil {
			return err
		}
	}
}

// generator holds the state of [Server.runKeygen]. Only that goroutine uses it.
type generator struct {
	s          *Server
	revealedAt map[uint64]time.Time // by generation, when all sub-keys were first seen revealed
	lost       uint64               // newest generation whose share this server has lost
	erased     uint64               // newest generation whose secrets were erased
}

// advance submits this server's next record, if one is due. It starts a new generation if there is
// no usable key, the key is nearly used up or old, this server has lost its share, or the key's shares
// are not proven with the cluster's current proof keys, which manifest names.
func (g *generator) advance(ctx context.Context, latest *fsm.Key, next uint64, free bool, manifest record.Hash) error {
	switch {
	case g.s.hasLostProofKeys(manifest): // no generation can finish until a ceremony replaces them
		return nil
	case latest == nil || latest.Status == fsm.KeyAborted || latest.Status == fsm.KeyRetired:
		return g.commitNonce(ctx, next)
	case latest.Status == fsm.KeyRunning && free:
		return g.commitNonce(ctx, next)
	case latest.Status == fsm.KeyRunning:
		return g.continueGeneration(ctx, latest)
	}
	nearlyUsedUp := latest.Reserved+spareDecryptions >= he.MaxDecryptions
	shareLost := latest.Generation == g.lost
	outdated := latest.Proofs != manifest
	isOld := latest.Reserved > 0 && g.s.Now().Sub(time.UnixMilli(int64(latest.StartedMS))) > keyLifetime
	if isWornOut := nearlyUsedUp || isOld; isWornOut || shareLost || outdated {
		return g.commitNonce(ctx, next)
	}
	return nil
}

// continueGeneration performs this server's first outstanding round of a running generation, if the
// previous round is complete.
func (g *generator) continueGeneration(ctx context.Context, k *fsm.Key) error {
	s, n := g.s, len(g.s.Cluster.Servers)
	if _, done := k.Commits[s.path()]; !done {
		return g.commitNonce(ctx, k.Generation)
	}
	if len(k.Commits) < n {
		return nil
	}
	if _, done := k.Nonces[s.path()]; !done {
		return g.revealNonce(ctx, k.Generation)
	}
	if len(k.Nonces) < n {
		return nil
	}
	crs, err := keys.CRS(s.HE, s.Cluster, k)
	if err != nil {
		return err
	}
	sets := crs.Committee.Sets()
	for _, set := range sets {
		if _, done := k.KeyCommits[uint16(set)]; set.Dealer() == s.index && !done {
			return g.commitKey(ctx, crs, set)
		}
	}
	if len(k.KeyCommits) < len(sets) {
		return nil
	}
	for _, set := range sets {
		if _, done := k.Keys[uint16(set)]; set.Dealer() == s.index && !done {
			return g.revealKey(ctx, k, crs, set)
		}
	}
	if len(k.Keys) < len(sets) {
		return nil
	}
	return g.confirmSubKeys(ctx, crs, k)
}

// commitNonce is round 1. The nonce is on disk before its commitment is published.
func (g *generator) commitNonce(ctx context.Context, generation uint64) error {
	var fresh [32]byte
	_, _ = rand.Read(fresh[:]) // never fails
	nonce, err := g.s.Vault.putIfAbsent(bucketNonce, generationKey(generation), fresh[:])
	if err != nil {
		return err
	}
	digest := g.s.HE.NonceCommit(generation, g.s.index, [32]byte(nonce))
	return g.submitRound(ctx, &record.KeyGen{Epoch: generation, Round: record.RoundCommit, Digest: digest})
}

// revealNonce is round 2.
func (g *generator) revealNonce(ctx context.Context, generation uint64) error {
	nonce, err := g.s.Vault.get(bucketNonce, generationKey(generation))
	if err == nil && len(nonce) != 32 {
		err = fmt.Errorf("nonce of key generation %d: %w", generation, ErrNoKey)
	}
	if err != nil {
		return err
	}
	return g.submitRound(ctx, &record.KeyGen{Epoch: generation, Round: record.RoundNonce, Digest: record.Hash(nonce)})
}

// contribution returns this dealer's sub-key of a set: the stored one, or a
// fresh one that is stored first.
func (g *generator) contribution(crs he.CRS, set he.Set) (*he.Contribution, error) {
	stored, err := g.s.Vault.getOrCreate(bucketDealer, setKey(crs.Generation, set), func() ([]byte, error) {
		fresh, err := g.s.HE.Contribute(crs, set)
		if err != nil {
			return nil, err
		}
		defer fresh.Destroy()
		return fresh.Export()
	})
	if err != nil {
		return nil, err
	}
	return g.s.HE.RestoreContribution(crs, stored)
}

// commitKey is round 3 for one set.
func (g *generator) commitKey(ctx context.Context, crs he.CRS, set he.Set) error {
	c, err := g.contribution(crs, set)
	if err != nil {
		return err
	}
	defer c.Destroy()
	return g.submitRound(ctx, &record.KeyGen{Epoch: crs.Generation, Round: record.RoundKeyCommit, Set: uint16(set), Digest: c.Commit()})
}

// revealKey is round 4 for one set. It sends the seed to the other members, then the public sub-key
// to the verifiers, and last its digest to the ledger.
func (g *generator) revealKey(ctx context.Context, k *fsm.Key, crs he.CRS, set he.Set) error {
	c, err := g.contribution(crs, set)
	if err != nil {
		return err
	}
	defer c.Destroy()
	if err := g.dealSeed(ctx, crs, set, c); err != nil {
		return err
	}
	data := c.Reveal().Bytes()
	r := &record.KeyGen{Epoch: crs.Generation, Round: record.RoundKey, Set: uint16(set), Digest: he.DigestOf(data)}
	if err := g.s.Verifiers.PutBlob(ctx, r.Digest[:], data); err != nil {
		return fmt.Errorf("store sub-key of set %v: %w", set, err)
	}
	if k.Proven() {
		proof, err := g.proveKey(ctx, k.Proofs, crs, set, c)
		if err != nil {
			return err
		}
		r.Proof, r.ProofSize = he.DigestOf(proof), uint64(len(proof))
		if err := g.s.Verifiers.PutBlob(ctx, r.Proof[:], proof); err != nil {
			return fmt.Errorf("store the proof of sub-key of set %v: %w", set, err)
		}
	}
	return g.submitRound(ctx, r)
}

// proveKey returns the proof that a sub-key has small coefficients. A new proof is stored first, so
// that a retry submits the same record.
func (g *generator) proveKey(ctx context.Context, manifest record.Hash, crs he.CRS, set he.Set, c *he.Contribution) ([]byte, error) {
	return g.s.Vault.getOrCreate(bucketProof, setKey(crs.Generation, set), func() ([]byte, error) {
		w := c.Witness()
		proof, err := g.s.Prover.ProveKeyShare(ctx, manifest, keys.SubKeyStatement(g.s.HE, g.s.Origin, crs, c.Reveal()), zk.KeyShareWitness{S: w.S, E: w.E})
		if err != nil {
			return nil, fmt.Errorf("prove sub-key of set %v: %w", set, err)
		}
		return proof, nil
	})
}

// submitRound signs and submits a KEYGEN record. A refusal because the ledger has the record
// already or has moved on is not an error: the next iteration of runKeygen sees the new state.
func (g *generator) submitRound(ctx context.Context, p *record.KeyGen) error {
	g.s.Log.Info("key generation", "generation", p.Epoch, "round", p.Round, "set", he.Set(p.Set).String())
	leaf, err := record.Seal(g.s.Origin, g.s.Signer, p)
	if err != nil {
		return fmt.Errorf("seal %s: %w", p.Type(), err)
	}
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	_, err = g.s.Verifiers.Submit(ctx, leaf)
	r, ok := quorum.Refusal(err)
	overtaken := ok && slices.Contains([]fsm.Code{fsm.Late, fsm.WrongPhase, fsm.Stale}, r.Code)
	if err == nil || overtaken {
		return nil
	}
	return fmt.Errorf("submit %s: %w", p.Type(), err)
}
