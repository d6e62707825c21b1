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

// draft is one part of an answer between its encryption and its proof. A cheat may change both what
// is published and what is proven.
type draft struct {
	made       *gateway.Provable // its Bytes are published under their own digest
	cipher     gateway.Cipher
	truncated  bool               // the query prescribes the truncated encoding
	st         zk.AnswerStatement // the true statement
	w          zk.AnswerWitness
	editRecord func(*record.Answer) // changes the signed record; may be nil
}

// answerForger changes a gateway's answers before they are proven.
type answerForger struct {
	gateway.Prover // the real one
	g              *gateway.Gateway
	lie            func(ctx context.Context, l *answerForger, d *draft) (zk.Proof, error)

	mu     sync.Mutex
	drafts map[record.Hash]*draft               // by digest of the true ciphertext; guarded by mu
	edits  map[record.Hash]func(*record.Answer) // by digest of what is published; guarded by mu
}

// forgeAnswers installs an answerForger in a gateway. lie returns the proof to attach to each
// draft.
func forgeAnswers(g *gateway.Gateway, lie func(context.Context, *answerForger, *draft) (zk.Proof, error)) {
	l := &answerForger{g: g, Prover: g.Prover, lie: lie, drafts: map[record.Hash]*draft{}, edits: map[record.Hash]func(*record.Answer){}}
	g.Keys, g.Prover = forgerKeys{g.Keys, l}, l
	interceptAnswers(g, func(ctx context.Context, first string, leaf []byte, blobs [][]byte, honest submitFunc) error {
		l.mu.Lock()
		var says func(*record.Answer)
		if len(blobs) > 0 {
			says = l.edits[sha256.Sum256(blobs[0])]
		}
		l.mu.Unlock()
		if says != nil {
			var err error
			if leaf, err = resignAnswer(g, leaf, says); err != nil {
				return err
			}
		}
		return honest(ctx, first, leaf, blobs)
	})
}

type forgerKeys struct {
	gateway.Keys
	l *answerForger
}

// Cipher implements gateway.Keys.
func (k forgerKeys) Cipher(ctx context.Context, e *fsm.Key) (gateway.Cipher, error) {
	c, err := k.Keys.Cipher(ctx, e)
	return forgerCipher{c, k.l}, err
}

type forgerCipher struct {
	gateway.Cipher
	l *answerForger
}

// EncryptProvable implements gateway.Cipher: it records each ciphertext as a draft.
func (c forgerCipher) EncryptProvable(values []uint16, truncated bool) (*gateway.Provable, error) {
	e, err := c.Cipher.EncryptProvable(values, truncated)
	if err != nil {
		return nil, err
	}
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.l.drafts[sha256.Sum256(e.Bytes)] = &draft{made: e, cipher: c.Cipher, truncated: truncated}
	return e, nil
}

// ProveAnswer implements gateway.Prover.
func (l *answerForger) ProveAnswer(ctx context.Context, manifest record.Hash, st zk.AnswerStatement, w zk.AnswerWitness) (zk.Proof, error) {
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
	l.edits[sha256.Sum256(d.made.Bytes)] = d.editRecord
	return proof, err
}

// prove calls the real prover and logs the outcome. If the prover ever proved a false statement,
// the proof would be submitted, and the tests would expose the broken circuit.
func (l *answerForger) prove(ctx context.Context, what string, st zk.AnswerStatement, w zk.AnswerWitness) (zk.Proof, error) {
	p, err := l.Prover.ProveAnswer(ctx, currentManifest(l.g.Ledger), st, w)
	logAttempt(l.g.Config.Log, what, err)
	return p, err
}

// currentManifest returns the manifest of the cluster's proving keys, or the zero hash if it has
// none.
func currentManifest(ledger interface{ View(look func(*fsm.State)) }) (manifest record.Hash) {
	ledger.View(func(s *fsm.State) { manifest = s.Manifest() })
	return manifest
}

// currentSystem returns the name of the cluster's proof system.
func currentSystem(g *gateway.Gateway) (system string) {
	g.Ledger.View(func(s *fsm.State) { system = s.ProofSystem() })
	return system
}

// encrypt returns another ciphertext in the draft's encoding, and the polynomials that a statement
// about it has.
func (d *draft) encrypt(m []uint16) (*gateway.Provable, pair, error) {
	e, err := d.cipher.EncryptProvable(m, d.truncated)
	if err != nil {
		return nil, pair{}, err
	}
	c0, c1 := e.Ciphertext.Residues()
	return e, pair{zk.Residues(c0.Head(len(d.st.C0.Q0))), zk.Residues(c1)}, nil
}

// publish replaces the ciphertext and returns its digest.
func (d *draft) publish(data []byte) record.Hash {
	d.made.Bytes = data
	return sha256.Sum256(data)
}

// withTrueProof returns a cheat that publishes a changed ciphertext with the proof of the true one.
// The proof is bound to the changed ciphertext's digest, so all its hashed fields are correct.
func withTrueProof(what string, change func(st *zk.AnswerStatement, w *zk.AnswerWitness)) func(context.Context, *answerForger, *draft) (zk.Proof, error) {
	return func(ctx context.Context, l *answerForger, d *draft) (zk.Proof, error) {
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

// FalseValue makes the sum of intervals 1 ms too large, by changing one coefficient and keeping the
// randomness.
func FalseValue(g *gateway.Gateway) {
	forgeAnswers(g, withTrueProof("a sum that is 1 ms too large", func(st *zk.AnswerStatement, w *zk.AnswerWitness) {
		st.C0 = shifted(st.C0, sumAt, one())
		w.M[sumAt]++
	}))
}

// LongNoise adds 2^75 to c1. The result stays correct, but its decryption would leak the key to
// this gateway and the querier together.
func LongNoise(g *gateway.Gateway) {
	forgeAnswers(g, withTrueProof("noise of 2^75", func(st *zk.AnswerStatement, _ *zk.AnswerWitness) {
		st.C1 = shifted(st.C1, 0, huge())
	}))
}
