package double

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/roles/server"
	"statnet/wire"
)

// shareSwapper is the verifier client of a server that submits a different share than it has made.
type shareSwapper struct {
	server.Verifiers
	s *server.Server
	// other returns the substitute share and, if the key uses proofs, its proof.
	other func(ctx context.Context, k *record.KeySwitch, share, proof []byte) ([]byte, []byte, error)

	mu   sync.Mutex
	made map[record.Hash]wire.Item // by id of the honest one; guarded by mu
}

// swapShares makes a server sign and submit substitutes for its shares. A retry submits the same
// substitute.
func swapShares(s *server.Server, other func(ctx context.Context, k *record.KeySwitch, share, proof []byte) ([]byte, []byte, error)) {
	s.Verifiers = &shareSwapper{Verifiers: s.Verifiers, s: s, other: other, made: map[record.Hash]wire.Item{}}
}

// HandIn implements server.Verifiers.
func (v *shareSwapper) HandIn(ctx context.Context, first string, item wire.Item) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	id := record.Hash(sha256.Sum256(item.Leaf))
	made, ok := v.made[id]
	if !ok {
		e, err := record.Decode(item.Leaf)
		if err != nil {
			return err
		}
		var proof []byte
		if len(item.Blobs) > 1 {
			proof = item.Blobs[1]
		}
		k := e.Payload.(*record.KeySwitch) // servers submit nothing else
		// This may outlast the attempt, in which case the next one finds the result.
		share, proof, err := v.other(context.WithoutCancel(ctx), k, item.Blobs[0], proof)
		if err == nil {
			made, err = signShare(v.s, k, share, proof)
		}
		if err != nil {
			return err
		}
		v.made[id] = made
	}
	return v.Verifiers.HandIn(ctx, first, made)
}

// decryptsOtherSum makes the first server submit a share for a different sum, which change derives
// from the accepted ciphertexts. The proof is valid for that sum, under the context of the accepted
// one.
func decryptsOtherSum(change func(ctx context.Context, s *server.Server, q *fsm.Query, all []pair) ([]pair, error)) func(*server.Server) {
	return func(s *server.Server) {
		p := keyHolderOf(s)
		s.Prover = unproven{s.Prover}
		swapShares(s, func(ctx context.Context, k *record.KeySwitch, _, _ []byte) ([]byte, []byte, error) {
			q, all, err := acceptedCiphertexts(ctx, s, k.QueryID)
			if err != nil {
				return nil, nil, err
			}
			sum, err := parsePairs(s.HE, q.KeyGeneration, all)
			if err == nil {
				sum, err = change(ctx, s, q, sum)
			}
			if err != nil {
				return nil, nil, err
			}
			dec := keys.DecryptionOf(q)
			share, err := p.makeShare(ctx, q, dec.Active, encodeSum(all[0], sum), s.HE.DecryptionContext(dec))
			logAttempt(s.Log, "a share of another sum than the accepted one", err)
			if err != nil {
				return nil, nil, err
			}
			return share.Data, share.Proof, nil
		})
	}
}

// unproven skips the proof of a share that will be discarded, because proving takes seconds.
type unproven struct{ server.Prover }

// ProveKeySwitch implements server.Prover.
func (unproven) ProveKeySwitch(context.Context, record.Hash, zk.KeySwitchStatement, zk.KeySwitchWitness) (zk.Proof, error) {
	return make(zk.Proof, record.ProofSize), nil
}

// picks adapts a function that only selects among the accepted ciphertexts.
func picks(pick func([]pair) []pair) func(context.Context, *server.Server, *fsm.Query, []pair) ([]pair, error) {
	return func(_ context.Context, _ *server.Server, _ *fsm.Query, all []pair) ([]pair, error) {
		return pick(all), nil
	}
}

// addsOwn adds a well-formed encryption of 1 ms to a sum.
func addsOwn(ctx context.Context, s *server.Server, q *fsm.Query, all []pair) ([]pair, error) {
	var k *fsm.Key
	s.Ledger.View(func(st *fsm.State) { k, _ = st.Key(q.KeyGeneration) })
	pk, err := keys.Public(ctx, s.HE, s.Cluster, k, fetcher(s))
	if err != nil {
		return nil, err
	}
	e, err := s.HE.NewEncryptor(pk, 0)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	m := make([]uint16, fsm.K)
	m[sumAt] = 1
	ct, w, err := e.Encrypt(m)
	if err != nil {
		return nil, err
	}
	w.Destroy()
	return append(all, pairOf(ct)), nil
}

// acceptedCiphertexts returns the ciphertexts in the sum of a query's newest TALLY.
func acceptedCiphertexts(ctx context.Context, s *server.Server, id record.Hash) (q *fsm.Query, ciphertexts [][]byte, err error) {
	s.Ledger.View(func(st *fsm.State) { q, _ = st.Query(id) })
	if q == nil || q.LatestTally() == nil {
		return nil, nil, errDouble
	}
	list, err := s.Verifiers.GetBlob(ctx, q.LatestTally().List[:], record.MaxReplies)
	if err == nil {
		err = q.LoadAnswers(list)
	}
	if err != nil {
		return nil, nil, err
	}
	lines, err := record.DecodeReplies(list)
	if err != nil {
		return nil, nil, err
	}
	ciphertexts, err = ciphertextsOf(lines, func(ids [][]byte, got func(wire.Item) error) error {
		return s.Verifiers.Answers(ctx, id[:], ids, got)
	})
	return q, ciphertexts, err
}

// ciphertextsOf fetches the ciphertexts of the answers that a list includes.
func ciphertextsOf(lines []record.Reply, fetch func(ids [][]byte, got func(wire.Item) error) error) (out [][]byte, err error) {
	var ids [][]byte
	for _, line := range lines {
		if line.Code == record.CodeValid {
			id := sha256.Sum256(line.Answers[0])
			ids = append(ids, id[:])
		}
	}
	err = fetch(ids, func(item wire.Item) error {
		e, err := record.Decode(item.Leaf)
		if err != nil {
			return err
		}
		parts := e.Payload.(*record.Answer).Parts
		for i := range parts {
			out = append(out, item.Blobs[i*len(item.Blobs)/len(parts)]) // a proof may follow each
		}
		return nil
	})
	return out, err
}

// shifter is the prover of a server that shifts its shares.
type shifter struct {
	server.Prover
	s *server.Server

	mu    sync.Mutex
	other map[record.Hash][]byte // by digest of the true share, what is sent instead; guarded by mu
}

// FalseShare makes a server shift its share by one unit of the sum of intervals. It attaches a
// valid proof of the true share that is bound to the false one's digest.
func FalseShare(s *server.Server) {
	f := &shifter{Prover: s.Prover, s: s, other: map[record.Hash][]byte{}}
	s.Prover = f
	swapShares(s, func(_ context.Context, _ *record.KeySwitch, share, proof []byte) ([]byte, []byte, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if other := f.other[sha256.Sum256(share)]; other != nil {
			share = other
		}
		return share, proof, nil
	})
}

// ProveKeySwitch implements server.Prover.
func (f *shifter) ProveKeySwitch(ctx context.Context, manifest record.Hash, st zk.KeySwitchStatement, w zk.KeySwitchWitness) (zk.Proof, error) {
	var epoch uint64
	f.s.Ledger.View(func(s *fsm.State) {
		if k, ok := s.CurrentKey(); ok {
			epoch = k.Generation
		}
	})
	head := header(he.KindShare, epoch)
	if sha256.Sum256(encode(head, st.H0, st.H1)) != st.Share {
		return nil, errors.New("this is not how a share is encoded")
	}
	lied := st
	lied.H0 = shifted(st.H0, sumAt, one())
	data := encode(head, lied.H0, lied.H1)
	lied.Share = sha256.Sum256(data)
	f.mu.Lock()
	f.other[st.Share] = data
	f.mu.Unlock()
	p, err := f.Prover.ProveKeySwitch(ctx, manifest, lied, w)
	logAttempt(f.s.Log, "a proof of a share moved by one unit", err)
	if err == nil {
		return p, nil
	}
	st.Share = lied.Share
	p, err = f.Prover.ProveKeySwitch(ctx, manifest, st, w)
	logAttempt(f.s.Log, "a valid proof of the true share under the digest of the false one", err)
	return p, err
}

// header returns the header of an encoded object of package he.
func header(kind he.Kind, epoch uint64) []byte {
	out := append([]byte("SNHE"), 1, byte(kind), 0, 0)
	out = binary.BigEndian.AppendUint64(out, epoch)
	return append(out, params.ID[:]...)
}
