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

// swap is the verifiers as a server reaches them who hands in another share than its own.
type swap struct {
	server.Verifiers
	s *server.Server
	// other makes a share, and its proof if there are any.
	other func(ctx context.Context, k *record.KeySwitch, share, proof []byte) ([]byte, []byte, error)

	mu   sync.Mutex
	made map[record.Hash]wire.Item // by id of the honest one; guarded by mu
}

// swaps lets a server sign and hand in other shares than it has made, each always the same.
func swaps(s *server.Server, other func(ctx context.Context, k *record.KeySwitch, share, proof []byte) ([]byte, []byte, error)) {
	s.Verifiers = &swap{Verifiers: s.Verifiers, s: s, other: other, made: map[record.Hash]wire.Item{}}
}

// HandIn implements server.Verifiers.
func (v *swap) HandIn(ctx context.Context, first string, item wire.Item) error {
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
		k := e.Payload.(*record.KeySwitch) // servers hand in nothing else
		// It may take longer than this try: then it is there for the next one.
		share, proof, err := v.other(context.WithoutCancel(ctx), k, item.Blobs[0], proof)
		if err == nil {
			made, err = handedIn(v.s, k, share, proof)
		}
		if err != nil {
			return err
		}
		v.made[id] = made
	}
	return v.Verifiers.HandIn(ctx, first, made)
}

// opensOther lets the first server open another sum than the accepted one, which change makes
// of the same ciphertexts. The proof is a valid one about that sum, under the context of the
// accepted one.
func opensOther(change func(ctx context.Context, s *server.Server, q *fsm.Query, all []pair) ([]pair, error)) func(*server.Server) {
	return func(s *server.Server) {
		p := partOf(s)
		s.Prover = unproven{s.Prover}
		swaps(s, func(ctx context.Context, k *record.KeySwitch, _, _ []byte) ([]byte, []byte, error) {
			q, all, err := accepted(ctx, s, k.QueryID)
			if err != nil {
				return nil, nil, err
			}
			sum, err := pairs(s.HE, q.KeyGeneration, all)
			if err == nil {
				sum, err = change(ctx, s, q, sum)
			}
			if err != nil {
				return nil, nil, err
			}
			o := keys.OpeningOf(q)
			share, err := p.share(ctx, q, o.Active, total(all[0], sum), s.HE.OpeningContext(o))
			try(s.Log, "a share of another sum than the accepted one", err)
			if err != nil {
				return nil, nil, err
			}
			return share.Data, share.Proof, nil
		})
	}
}

// unproven makes nothing of the proof of a share that nobody will see: that takes seconds.
type unproven struct{ server.Prover }

// ProveKeySwitch implements server.Prover.
func (unproven) ProveKeySwitch(context.Context, record.Hash, zk.KeySwitchStatement, zk.KeySwitchWitness) (zk.Proof, error) {
	return make(zk.Proof, record.ProofSize), nil
}

// picks changes a sum without anything new.
func picks(pick func([]pair) []pair) func(context.Context, *server.Server, *fsm.Query, []pair) ([]pair, error) {
	return func(_ context.Context, _ *server.Server, _ *fsm.Query, all []pair) ([]pair, error) {
		return pick(all), nil
	}
}

// addsOwn adds an encryption of its own to a sum: 1 ms, well formed.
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

// accepted gives the ciphertexts in the sum of a question's newest TALLY.
func accepted(ctx context.Context, s *server.Server, id record.Hash) (q *fsm.Query, ciphertexts [][]byte, err error) {
	s.Ledger.View(func(st *fsm.State) { q, _ = st.Query(id) })
	if q == nil || q.Newest() == nil {
		return nil, nil, errDouble
	}
	list, err := s.Verifiers.GetBlob(ctx, q.Newest().List[:], record.MaxReplies)
	if err == nil {
		err = q.Take(list)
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

// ciphertextsOf fetches those of the answers that a list has in its sum.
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

// shifter is a server that moves its shares.
type shifter struct {
	server.Prover
	s *server.Server

	mu    sync.Mutex
	other map[record.Hash][]byte // by digest of the true share, what is sent instead; guarded by mu
}

// FalseShare moves what its share opens by one unit of the sum of intervals,
// beside a valid proof of the true share that is bound to the false one's
// digest.
func FalseShare(s *server.Server) {
	f := &shifter{Prover: s.Prover, s: s, other: map[record.Hash][]byte{}}
	s.Prover = f
	swaps(s, func(_ context.Context, _ *record.KeySwitch, share, proof []byte) ([]byte, []byte, error) {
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
	try(f.s.Log, "a proof of a share moved by one unit", err)
	if err == nil {
		return p, nil
	}
	st.Share = lied.Share
	p, err = f.Prover.ProveKeySwitch(ctx, manifest, st, w)
	try(f.s.Log, "a valid proof of the true share under the digest of the false one", err)
	return p, err
}

// header is that of an encoded object of package he.
func header(kind he.Kind, epoch uint64) []byte {
	out := append([]byte("SNHE"), 1, byte(kind), 0, 0)
	out = binary.BigEndian.AppendUint64(out, epoch)
	return append(out, params.ID[:]...)
}
