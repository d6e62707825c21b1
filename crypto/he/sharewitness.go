package he

import (
	"context"
	"fmt"
	"slices"
)

// ShareStatement holds the public values of one key-switch share: the inputs
// of the proof that the share is right. With sigma, e, v, e' short and E0 in
// [-2^72, 2^72), modulo Q and X^N + 1:
//
//	B = e - A·sigma    h1 = AQ·v + e'    h0 = (C1·sigma + BQ·v + E0)[0..K)
//
// A server that owns no sub-key of the active set has sigma = 0 and B = 0.
type ShareStatement struct {
	Context Digest // octx
	Server  int    // 1..n
	Share   Digest // of the encoded share
	A, B    Residues
	AQ, BQ  Residues // querier's key
	C1      Residues // of the certified sum
	H0      Residues // K coefficients
	H1      Residues
}

// ShareWitness is the secret input to the proof of a share. The three errors
// follow from it and the statement. The Decryptor destroys it when the prover has
// returned.
type ShareWitness struct {
	hidden
	Sigma []int8 // sum of the owned sub-keys, |x| <= number of them
	V     []int8 // ternary
}

// Destroy clears the witness; nil is allowed.
func (w *ShareWitness) Destroy() {
	if w == nil {
		return
	}
	wipe(w.Sigma, w.V)
}

// ShareProver proves shares. A share that cannot be proven is thrown away
// unseen; the next attempt draws fresh randomness.
type ShareProver interface {
	ProveShare(ctx context.Context, s ShareStatement, w *ShareWitness) (proof []byte, err error)
}

// ShareStatement builds the statement for an encoded share from public values
// alone: the revealed sub-keys (order of Committee.Sets), the sum that the
// caller added itself, and the querier's key. Prover and verifier get it so; it
// refuses a share that is not canonical.
func (c *Context) ShareStatement(crs CRS, dec Decryption, server int, reveals []*PublicSubKey, sum *Sum, to *QuerierPublicKey, share []byte) (ShareStatement, error) {
	b, err := c.SharePublic(crs, dec.Active, server, reveals)
	if err != nil {
		return ShareStatement{}, err
	}
	if c0, c1 := sum.Hashes(); c0 != dec.C0 || c1 != dec.C1 {
		return ShareStatement{}, fmt.Errorf("statement of a share: sum differs from the opening's: %w", ErrDigest)
	}
	if got := to.Digest(); got != dec.QuerierKey {
		return ShareStatement{}, fmt.Errorf("statement of a share: querier key has digest %x: %w", got[:8], ErrDigest)
	}
	h0, h1 := c.newPoly(), c.newPoly()
	if err := c.parseShare(dec.Generation, dec.K, share, h0, h1); err != nil {
		return ShareStatement{}, fmt.Errorf("statement of a share: %w", err)
	}
	s := ShareStatement{
		Context: c.DecryptionContext(dec), Server: server, Share: DigestOf(share), A: c.Common(crs), B: b,
		C1: sum.c1.residues(), H0: h0.head(dec.K).residues(), H1: h1.residues(),
	}
	s.BQ, s.AQ = to.Residues()
	return s, nil
}

// shareWitness copies the short secrets behind a share: the sum of the sub-keys
// that this server owns in the active set, and the mask's v.
func (k *ServerKey) shareWitness(active []int, m *mask) (*ShareWitness, error) {
	owned, err := k.crs.Committee.owned(active, k.server)
	if err != nil {
		return nil, err
	}
	w := &ShareWitness{Sigma: make([]int8, k.ctx.params.N), V: slices.Clone(m.v)}
	sets := k.crs.Committee.Sets()
	for _, i := range owned {
		for j, s := range k.short[sets[i]] {
			w.Sigma[j] += s
		}
	}
	return w, nil
}
