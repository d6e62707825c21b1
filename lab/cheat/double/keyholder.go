package double

import (
	"context"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/roles/server"
)

// keyHolder uses the first server's share of the collective key without passing its gate. That
// server has dealt all the seeds that it needs.
type keyHolder struct {
	s      *server.Server
	prover server.Prover // the real one
}

// keyHolderOf returns the keyHolder of a server, with the server's current prover.
func keyHolderOf(s *server.Server) *keyHolder { return &keyHolder{s: s, prover: s.Prover} }

// makeShare returns a key-switch share of one ciphertext for the querier of q, with active as the
// decryption set. Its proof is valid under the context claims, or under its true context if claims
// is zero.
func (p *keyHolder) makeShare(ctx context.Context, q *fsm.Query, active []int, ciphertext []byte, claims he.Digest) (*he.Share, error) {
	key, err := p.serverKey(ctx, q.KeyGeneration)
	if err != nil {
		return nil, err
	}
	sum, err := sumOf(p.s.HE, q.KeyGeneration, ciphertext)
	if err != nil {
		return nil, err
	}
	data, err := p.s.Vault.QuerierKey(q.ID)
	if err != nil {
		return nil, err
	}
	to, err := p.s.HE.ParseQuerierKey(q.KeyGeneration, data)
	if err != nil {
		return nil, err
	}
	dec := he.Decryption{Generation: q.KeyGeneration, Query: q.ID, Attempt: he.FirstAttempt, K: fsm.K,
		Ciphertexts: []he.Digest{he.DigestOf(ciphertext)}, QuerierKey: q.Record.QuerierKey, Active: active}
	dec.C0, dec.C1 = sum.Hashes()
	var prover he.ShareProver
	if currentManifest(p.s.Ledger) != (record.Hash{}) {
		prover = claimant{p, claims}
	}
	decryptor, err := p.s.HE.NewDecryptor(key, openGate{}, &he.MemoryLog{}, prover)
	if err != nil {
		return nil, err
	}
	defer decryptor.Close()
	return decryptor.Share(ctx, dec, to, func() ([]byte, error) { return ciphertext, nil })
}

// sumOf sums ciphertexts as the honest nodes do.
func sumOf(h *he.Context, generation uint64, all ...[]byte) (*he.Sum, error) {
	sum, err := h.NewSum(generation, fsm.K)
	if err != nil {
		return nil, err
	}
	for _, data := range all {
		if err := sum.AddEncoded(data); err != nil {
			return nil, err
		}
	}
	return sum, nil
}

// openGate admits everything.
type openGate struct{}

// Admit implements he.Gate.
func (openGate) Admit(context.Context, he.Decryption, he.Digest) error { return nil }

// claimant proves shares under the context of another decryption.
type claimant struct {
	*keyHolder
	context he.Digest // zero: the true one
}

// ProveShare implements he.ShareProver.
func (c claimant) ProveShare(ctx context.Context, st he.ShareStatement, w *he.ShareWitness) ([]byte, error) {
	if c.context != (he.Digest{}) {
		st.Context = c.context
	}
	return c.prover.ProveKeySwitch(ctx, currentManifest(c.s.Ledger), keys.ShareStatement(c.s.Origin, st), zk.KeySwitchWitness{Sigma: w.Sigma, V: w.V})
}

// serverKey rebuilds this server's key share from the seeds that it dealt.
func (p *keyHolder) serverKey(ctx context.Context, epoch uint64) (*he.ServerKey, error) {
	var k *fsm.Key
	p.s.Ledger.View(func(st *fsm.State) { k, _ = st.Key(epoch) })
	if k == nil {
		return nil, errDouble
	}
	crs, err := keys.CRS(p.s.HE, p.s.Cluster, k)
	if err != nil {
		return nil, err
	}
	subs, err := keys.SubKeys(ctx, p.s.HE, crs, k, fetcher(p.s))
	if err != nil {
		return nil, err
	}
	var seeds []*he.Seed
	for _, set := range crs.Committee.Sets() {
		if !set.Has(1) {
			continue
		}
		data, err := p.s.Vault.Seed(epoch, set)
		if err != nil {
			return nil, err
		}
		seed, err := p.s.HE.ParseSeed(crs, data)
		if err != nil {
			return nil, fmt.Errorf("seed of set %v: %w", set, err)
		}
		seeds = append(seeds, seed)
	}
	return p.s.HE.NewServerKey(1, crs, seeds, subs)
}

// fetcher adapts a server's verifier client to [keys.Fetch].
func fetcher(s *server.Server) keys.Fetch {
	v := s.Verifiers
	return func(ctx context.Context, digest record.Hash, limit int64) ([]byte, error) {
		return v.GetBlob(ctx, digest[:], limit)
	}
}
