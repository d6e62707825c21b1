package fsmtest

import (
	"context"
	"crypto/sha256"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/must"
)

// Real is a ledger whose newest collective key, ciphertexts and shares are real, for tests that
// decrypt a result. Proofs, if the cluster has any, are synthetic.
type Real struct {
	*Ledger
	Key   *Key
	HE    *he.Context
	Blobs map[record.Hash][]byte // that records name
}

// NewReal makes the next collective key.
func NewReal(l *Ledger) *Real {
	l.T.Helper()
	hctx := NewHE(l.T)
	generation, _ := l.State.NextKeyGeneration()
	r := &Real{Ledger: l, Key: NewKey(l.T, hctx, l.State.Cluster(), generation), HE: hctx, Blobs: map[record.Hash][]byte{}}
	l.Reveal(r.Key, func(sub *he.PublicSubKey, rec *record.KeyGen) {
		rec.Digest = r.Put(sub.Bytes())
		rec.Proof, rec.ProofSize = r.proof("key", sub.Set())
	})
	l.Confirm()
	return r
}

// Put stores a blob.
func (r *Real) Put(data []byte) record.Hash {
	d := record.Hash(sha256.Sum256(data))
	r.Blobs[d] = data
	return d
}

// proof returns a synthetic proof that begins with 'p'. A cluster without proofs has none.
func (r *Real) proof(parts ...any) (digest record.Hash, size uint64) {
	if !r.State.Proofs() {
		return digest, 0
	}
	d := Digest(parts...)
	return r.Put(append([]byte{'p'}, append(d[:], make([]byte, record.ProofSize-33)...)...)), record.ProofSize
}

// Play takes a query from its answers to its END, and returns the size of the checkpoint that a
// receipt needs. values supplies each gateway's plaintext, or nil if it does not answer.
func (r *Real) Play(id record.Hash, to *he.QuerierPublicKey, values func(gateway string) []uint16) (size uint64) {
	r.T.Helper()
	sum, err := r.HE.NewSum(r.Key.Public.Generation(), fsm.K)
	must.OK(r.T, err)
	answers := map[string]*record.Answer{}
	var cts [][]byte
	for _, g := range r.Query(id).Asked {
		v := values(g)
		if v == nil {
			continue
		}
		ct := Encrypted(r.T, r.HE, r.Key.Public, v...)
		must.OK(r.T, sum.Add(ct))
		data := Encode(r.Query(id), ct)
		cts = append(cts, data)
		a := r.AnswerRecord(id, g)
		a.Parts[0].Ciphertext = r.Put(data)
		a.Parts[0].Proof, a.Parts[0].ProofSize = r.proof("answer", g)
		answers[g] = a
	}
	r.Put(sum.C0())
	c0, c1 := sum.Hashes()
	list := r.Tally(id, answers, c0, c1)
	r.Put(list)
	q := r.Taken(id, list)
	var shares []record.EndShare
	for i := range r.Cluster.Decryption.Threshold {
		share := record.EndShare{Server: byte(i + 1), Share: r.Put(r.Key.Share(r.T, i+1, q, to, nil, cts...).Data)}
		share.Proof, _ = r.proof("share", i)
		shares = append(shares, share)
	}
	return r.End(id, shares...)
}

// Admit is a gate that allows every decryption; the real checks are in the server role.
type Admit struct{}

// Admit implements he.Gate.
func (Admit) Admit(context.Context, he.Decryption, he.Digest) error { return nil }

// Tally has a quorum accept answers and their sum, and returns their list.
func (l *Ledger) Tally(id record.Hash, answers map[string]*record.Answer, c0, c1 record.Hash) []byte {
	l.T.Helper()
	list := l.RepliesOf(id, answers)
	b := l.tallyBody(l.Taken(id, list), list)
	b.C0, b.C1 = c0, c1
	l.Must(l.Verifiers[0], l.TallyOf(b))
	l.Cut(20)
	return list
}

// End has a quorum accept the shares, or synthetic ones if none are given. Its result is that of
// [Ledger.Finish].
func (l *Ledger) End(id record.Hash, shares ...record.EndShare) uint64 {
	l.T.Helper()
	e := l.EndRecord(id)
	if shares != nil {
		e.Body.Shares = shares
	}
	return l.EndAs(e.Body)
}

// EndAs is like End with an END body that the test chooses.
func (l *Ledger) EndAs(b record.EndBody) uint64 {
	l.T.Helper()
	l.Must(l.Verifiers[0], l.EndOf(b))
	return l.Cut(20) + 1
}
