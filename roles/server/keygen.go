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
	"statnet/internal/node/queries"
	"statnet/internal/node/quorum"
)

// spareOpenings is how many openings of a key generation are left when the next one
// is begun, so that questions go on without a pause.
const spareOpenings = 32

// keygen takes this server's steps in making every collective key, for as
// long as the server runs.
//
//	1 commit to a nonce · 2 nonce · 3 commit to sub-keys dealt (seeds to members)
//	4 reveal sub-keys · 5 confirm each set it is a member of, or 6 complain
//
// A round's record is posted when the ledger shows all of the round before.
func (s *Server) keygen(ctx context.Context) error {
	if s.CatchUp != nil { // an old copy of the ledger hides that server.db is one
		if err := s.CatchUp(ctx); err != nil {
			return err
		}
	}
	g := &generator{s: s, since: map[uint64]time.Time{}}
	for {
		var size uint64
		var latest *fsm.Key
		var next uint64
		var free bool
		var used []*fsm.Key
		var proofs, member bool
		var retired uint64
		s.Ledger.View(func(st *fsm.State) {
			size = st.Size()
			latest, _ = st.LatestKey()
			next, free = st.NextKeyGeneration()
			used = keysInUse(st)
			proofs, retired = st.Proofs(), st.RetiredThrough()
			_, member = st.RecordKey(s.path())
		})
		g.eraseRetired(retired)
		if size > 0 && member { // a replacement takes no part in its predecessor's keys
			g.activateAll(ctx, used)
			if err := g.advance(ctx, latest, next, free, proofs); err != nil && ctx.Err() == nil {
				s.Log.Warn("key generation waits", "err", err)
			}
		}
		if err := queries.Grown(ctx, s.Ledger, size, time.Second); err != nil {
			return err
		}
	}
}

// generator is the owner goroutine's memory of running key generations.
type generator struct {
	s      *Server
	since  map[uint64]time.Time // when all keys of one were seen revealed
	lost   uint64               // newest generation whose part this server has lost
	erased uint64               // newest retired generation whose secrets were erased
}

// advance posts what is missing from this server, if anything. A key without proofs is
// replaced once the cluster has some.
func (g *generator) advance(ctx context.Context, latest *fsm.Key, next uint64, free, proofs bool) error {
	switch {
	case latest == nil || latest.Status == fsm.KeyAborted || latest.Status == fsm.KeyRetired:
		return g.commitNonce(ctx, next)
	case latest.Status == fsm.KeyRunning && free:
		return g.commitNonce(ctx, next)
	case latest.Status == fsm.KeyRunning:
		return g.step(ctx, latest)
	}
	if latest.Reserved+spareOpenings >= he.MaxOpenings || latest.Generation == g.lost || proofs && !latest.Proven() {
		return g.commitNonce(ctx, next)
	}
	return nil
}

// step takes the first step of a running generation that is this server's and due.
func (g *generator) step(ctx context.Context, k *fsm.Key) error {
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
	return g.confirm(ctx, crs, k)
}

// commitNonce is round 1. The nonce is stored before anyone hears of it.
func (g *generator) commitNonce(ctx context.Context, generation uint64) error {
	var fresh [32]byte
	_, _ = rand.Read(fresh[:]) // never fails
	nonce, err := g.s.Vault.keep(bucketNonce, generationKey(generation), fresh[:])
	if err != nil {
		return err
	}
	digest := g.s.HE.NonceCommit(generation, g.s.index, [32]byte(nonce))
	return g.post(ctx, &record.KeyGen{Epoch: generation, Round: record.RoundCommit, Digest: digest})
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
	return g.post(ctx, &record.KeyGen{Epoch: generation, Round: record.RoundNonce, Digest: record.Hash(nonce)})
}

// contribution returns this dealer's sub-key of a set: the stored one, or a
// fresh one that is stored first.
func (g *generator) contribution(crs he.CRS, set he.Set) (*he.Contribution, error) {
	stored, err := g.s.Vault.once(bucketDealer, setKey(crs.Generation, set), func() ([]byte, error) {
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
	return g.post(ctx, &record.KeyGen{Epoch: crs.Generation, Round: record.RoundKeyCommit, Set: uint16(set), Digest: c.Commit()})
}

// revealKey is round 4 for one set: the seed to the other members, then the
// public sub-key to the verifiers and its digest to the ledger.
func (g *generator) revealKey(ctx context.Context, k *fsm.Key, crs he.CRS, set he.Set) error {
	c, err := g.contribution(crs, set)
	if err != nil {
		return err
	}
	defer c.Destroy()
	if err := g.deal(ctx, crs, set, c); err != nil {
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
	return g.post(ctx, r)
}

// proveKey returns the proof that a sub-key is short: the stored one, or a
// fresh one that is stored first, so that the record can be sent again.
func (g *generator) proveKey(ctx context.Context, manifest record.Hash, crs he.CRS, set he.Set, c *he.Contribution) ([]byte, error) {
	return g.s.Vault.once(bucketProof, setKey(crs.Generation, set), func() ([]byte, error) {
		w := c.Witness()
		proof, err := g.s.Prover.ProveKeyShare(ctx, manifest, keys.SubKeyStatement(g.s.HE, g.s.Origin, crs, c.Reveal()), zk.KeyShareWitness{S: w.S, E: w.E})
		if err != nil {
			return nil, fmt.Errorf("prove sub-key of set %v: %w", set, err)
		}
		return proof, nil
	})
}

// post submits one step. That the ledger has it already, or has moved on, is
// seen at the next look; it is no failure.
func (g *generator) post(ctx context.Context, p *record.KeyGen) error {
	g.s.Log.Info("key generation", "generation", p.Epoch, "round", p.Round, "set", he.Set(p.Set).String())
	leaf, err := record.Seal(g.s.Origin, g.s.Signer, p)
	if err != nil {
		return fmt.Errorf("seal %s: %w", p.Type(), err)
	}
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	_, err = g.s.Verifiers.Submit(ctx, leaf)
	if r, ok := quorum.Refusal(err); err == nil || ok && slices.Contains([]fsm.Code{fsm.Late, fsm.WrongPhase, fsm.Stale}, r.Code) {
		return nil
	}
	return fmt.Errorf("submit %s: %w", p.Type(), err)
}
