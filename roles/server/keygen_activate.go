package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
)

// keysInUse returns the key generations under which a sum may be decrypted: the current one, even
// while the next is being generated, and those of open queries.
func keysInUse(st *fsm.State) (used []*fsm.Key) {
	if k, ok := st.CurrentKey(); ok {
		used = append(used, k)
	}
	for _, q := range st.OpenQueries() {
		known := slices.ContainsFunc(used, func(k *fsm.Key) bool { return k.Generation == q.KeyGeneration })
		if k, ok := st.Key(q.KeyGeneration); ok && !known {
			used = append(used, k)
		}
	}
	return used
}

// unusedThrough returns the newest key generation up to which no key decrypts anything again. A new query
// names the current key, so those before the oldest one in use are finished.
func unusedThrough(st *fsm.State, used []*fsm.Key) uint64 {
	if len(used) == 0 {
		return st.RetiredThrough()
	}
	return slices.MinFunc(used, func(a, b *fsm.Key) int { return cmp.Compare(a.Generation, b.Generation) }).Generation - 1
}

// activateKeys builds the missing decryptors, for a key that has just become active or, after a
// restart, for every key in use. A failure blocks neither the other keys nor the generation of the
// next one. A share that was lost with the disk cannot be recovered, so the server then starts a
// new key generation.
func (g *generator) activateKeys(ctx context.Context, used []*fsm.Key) {
	for _, k := range used {
		err := g.activateKey(ctx, k)
		switch {
		case err == nil || ctx.Err() != nil:
		case !errors.Is(err, ErrNoKey):
			g.s.Log.Error("cannot load this server's key share, will try again", "generation", k.Generation, "err", err)
		case k.Generation > g.lost:
			g.lost = k.Generation
			g.s.Log.Warn("this server's key share is lost; the other servers decrypt until the next key is generated", "generation", k.Generation, "err", err)
		}
	}
}

// erase destroys this server's sub-keys of all generations up to the given one, in memory and on disk.
// Together with another server's disk they could decrypt the stored answers of single gateways.
func (g *generator) erase(through uint64) {
	if through <= g.erased {
		return
	}
	g.erased = through
	s := g.s
	var retired []*he.Decryptor
	s.mu.Lock()
	for generation, decryptor := range s.decryptors {
		if generation <= through {
			retired = append(retired, decryptor)
			delete(s.decryptors, generation)
			delete(s.answerKeys, generation)
		}
	}
	s.mu.Unlock()
	for _, decryptor := range retired {
		decryptor.Close() // it waits for a share in progress, which takes s.mu
	}
	if err := s.Vault.eraseThrough(through); err != nil {
		s.Log.Error("old sub-keys are not erased; the next start tries again", "err", err)
	}
}

// checkNoRollback returns an error that wraps [ErrNoKey] if server.db records fewer decryptions
// than the ledger shows for this server. A restored copy has forgotten some, and could decrypt the
// same ciphertexts a second time.
func (s *Server) checkNoRollback(generation uint64) error {
	var made int
	s.Ledger.View(func(st *fsm.State) { made = st.SharesBy(s.path(), generation) })
	known, err := s.Vault.Decryptions(generation)
	if err == nil && known < made {
		err = fmt.Errorf("%w: server.db is an old copy, with %d openings of %d that the ledger has", ErrNoKey, known, made)
	}
	return err
}

// activateKey builds this server's decryptor for an active key generation.
func (g *generator) activateKey(ctx context.Context, k *fsm.Key) error {
	s := g.s
	if s.decryptor(k.Generation) != nil {
		return nil
	}
	if err := s.checkNoRollback(k.Generation); err != nil {
		return err
	}
	if err := s.Vault.checkHasSeeds(k.Generation); err != nil { // first, because the verifiers may have lost the public sub-keys, too
		return err
	}
	m, err := keys.Read(ctx, s.HE, s.Cluster, k, s.fetchBlob)
	if err != nil {
		return err
	}
	var seeds []*he.Seed
	for _, set := range m.CRS.Committee.Sets() {
		if !set.Has(s.index) {
			continue
		}
		seed, err := g.loadSeed(m.CRS, set)
		if err != nil {
			return err
		}
		defer seed.Destroy()
		seeds = append(seeds, seed)
	}
	key, err := s.HE.NewServerKey(s.index, m.CRS, seeds, m.Subs)
	if err != nil {
		return fmt.Errorf("build this server's share of key generation %d: %w", k.Generation, err)
	}
	decryptor, err := s.HE.NewDecryptor(key, gate{s}, s.Vault, s.shareProver(k))
	if err != nil {
		return err
	}
	var answers keys.AnswerKey
	if k.Proven() {
		if answers, err = keys.PrepareKey(m.Key); err != nil {
			return err
		}
	}
	s.mu.Lock()
	s.decryptors[k.Generation], s.answerKeys[k.Generation] = decryptor, answers
	s.mu.Unlock()
	id := m.Key.ID()
	s.Log.Info("collective key active", "generation", k.Generation, "key", fmt.Sprintf("%x", id[:8]))
	s.ready.Do(func() {
		if s.Ready != nil {
			s.Ready()
		}
	})
	return nil
}

// fetchBlob fetches a blob from any verifier. It has the signature that package keys expects.
func (s *Server) fetchBlob(ctx context.Context, digest record.Hash, limit int64) ([]byte, error) {
	return s.Verifiers.GetBlob(ctx, digest[:], limit)
}
