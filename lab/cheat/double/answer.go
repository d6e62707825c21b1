package double

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/roles/gateway"
)

// draft is one part of an answer between its encryption and its proof. Whoever
// lies changes what is published, and what is proven beside it.
type draft struct {
	made   *gateway.Provable // its Bytes are published under their own digest
	cipher gateway.Cipher
	st     zk.AnswerStatement // the true one
	w      zk.AnswerWitness
	says   func(*record.Answer) // what else the signed record says than the truth; nil: nothing
}

// liar is a gateway that changes its answers before they are proven.
type liar struct {
	gateway.Prover // the real one
	g              *gateway.Gateway
	lie            func(ctx context.Context, l *liar, d *draft) (zk.Proof, error)

	mu     sync.Mutex
	drafts map[record.Hash]*draft               // by digest of the true ciphertext; guarded by mu
	says   map[record.Hash]func(*record.Answer) // by digest of what is published; guarded by mu
}

// lies puts a liar into a gateway.
func lies(g *gateway.Gateway, lie func(context.Context, *liar, *draft) (zk.Proof, error)) {
	l := &liar{g: g, Prover: g.Prover, lie: lie, drafts: map[record.Hash]*draft{}, says: map[record.Hash]func(*record.Answer){}}
	g.Keys, g.Prover = liarKeys{g.Keys, l}, l
	hands(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest handIn) error {
		l.mu.Lock()
		var says func(*record.Answer)
		if len(blobs) > 0 {
			says = l.says[sha256.Sum256(blobs[0])]
		}
		l.mu.Unlock()
		if says != nil {
			var err error
			if leaf, err = reanswer(g, leaf, says); err != nil {
				return err
			}
		}
		return honest(ctx, first, leaf, blobs)
	})
}

type liarKeys struct {
	gateway.Keys
	l *liar
}

// Cipher implements gateway.Keys.
func (k liarKeys) Cipher(ctx context.Context, e *fsm.Key) (gateway.Cipher, error) {
	c, err := k.Keys.Cipher(ctx, e)
	return liarCipher{c, k.l}, err
}

type liarCipher struct {
	gateway.Cipher
	l *liar
}

// EncryptProvable implements gateway.Cipher: it notes what may be lied about.
func (c liarCipher) EncryptProvable(values []uint16) (*gateway.Provable, error) {
	e, err := c.Cipher.EncryptProvable(values)
	if err != nil {
		return nil, err
	}
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.l.drafts[sha256.Sum256(e.Bytes)] = &draft{made: e, cipher: c.Cipher}
	return e, nil
}

// ProveAnswer implements gateway.Prover.
func (l *liar) ProveAnswer(ctx context.Context, manifest record.Hash, st zk.AnswerStatement, w zk.AnswerWitness) (zk.Proof, error) {
	l.mu.Lock()
	d := l.drafts[st.Ciphertext]
	delete(l.drafts, st.Ciphertext)
	l.mu.Unlock()
	if d == nil {
		return nil, errDouble
	}
	st.Start, st.End, st.Pseudonyms = slices.Clone(st.Start), slices.Clone(st.End), slices.Clone(st.Pseudonyms)
	w.Start, w.End, w.M = slices.Clone(w.Start), slices.Clone(w.End), slices.Clone(w.M)
	d.st, d.w = st, w
	proof, err := l.lie(ctx, l, d)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.says[sha256.Sum256(d.made.Bytes)] = d.says
	return proof, err
}

// prove asks the real prover and notes what it says. A proof of a lie itself would be the end
// of all this: it would be sent.
func (l *liar) prove(ctx context.Context, what string, st zk.AnswerStatement, w zk.AnswerWitness) (zk.Proof, error) {
	p, err := l.Prover.ProveAnswer(ctx, inForce(l.g.Ledger), st, w)
	try(l.g.Config.Log, what, err)
	return p, err
}

// inForce names the keys of the proofs that a cluster has now; the zero hash: it has none.
func inForce(ledger interface{ View(look func(*fsm.State)) }) (manifest record.Hash) {
	ledger.View(func(s *fsm.State) { manifest = s.Manifest() })
	return manifest
}

// publish replaces the ciphertext and returns its digest.
func (d *draft) publish(data []byte) record.Hash {
	d.made.Bytes = data
	return sha256.Sum256(data)
}

// beside publishes another ciphertext with the proof of the true one, which is
// bound to the other one's digest: all that the proof's hashed fields say is
// right.
func beside(what string, change func(st *zk.AnswerStatement, w *zk.AnswerWitness)) func(context.Context, *liar, *draft) (zk.Proof, error) {
	return func(ctx context.Context, l *liar, d *draft) (zk.Proof, error) {
		lied, w := d.st, d.w
		w.M = slices.Clone(w.M)
		change(&lied, &w)
		lied.Ciphertext = d.publish(encode(d.made.Bytes[:headerSize], lied.C0, lied.C1))
		if p, err := l.prove(ctx, "a proof of "+what, lied, w); err == nil {
			return p, nil
		}
		st := d.st
		st.Ciphertext = lied.Ciphertext
		return l.prove(ctx, "a valid proof of the true ciphertext under the digest of the false one", st, d.w)
	}
}

// FalseValue makes the sum of intervals 1 ms too large: same randomness, one
// coefficient.
func FalseValue(g *gateway.Gateway) {
	lies(g, beside("a sum that is 1 ms too large", func(st *zk.AnswerStatement, w *zk.AnswerWitness) {
		st.C0 = shifted(st.C0, sumAt, one())
		w.M[sumAt]++
	}))
}

// LongNoise adds 2^75 to c1. The answer stays right, and the opening would show
// the key to this gateway and the querier.
func LongNoise(g *gateway.Gateway) {
	lies(g, beside("noise of 2^75", func(st *zk.AnswerStatement, _ *zk.AnswerWitness) {
		st.C1 = shifted(st.C1, 0, huge())
	}))
}
