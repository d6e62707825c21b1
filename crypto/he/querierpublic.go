package he

import (
	"bytes"
	"fmt"
)

// QuerierPublicKey is the key that shares are switched to. A bad one exposes
// only the result of its own query, so it needs no proof.
type QuerierPublicKey struct {
	ctx        *Context
	generation uint64
	seed       [32]byte
	b          *poly // coefficients
}

// Digest returns H("statnet/v1/querier-key"; params id, seed, b): the digest in
// the signed query. It is not the hash of Bytes.
func (p *QuerierPublicKey) Digest() Digest { return DigestOf(p.Blob()) }

// Generation returns the key generation of the query.
func (p *QuerierPublicKey) Generation() uint64 { return p.generation }

// Residues returns b and a, for provers and verifiers.
func (p *QuerierPublicKey) Residues() (b, a Residues) {
	return p.b.residues(), p.ctx.expandUniform("querier", p.seed[:]).residues()
}

// Bytes encodes the public key, 54,352 bytes.
func (p *QuerierPublicKey) Bytes() []byte {
	n := p.ctx.params.N
	b := p.ctx.newMessage(KindQuerierKey, p.generation, 32+polySize(n))
	return appendPoly(append(b, p.seed[:]...), p.b, n)
}

// ParseQuerierKey reads a querier's public key. The caller compares its Digest
// with the signed query's; Decryptor.Share does too.
func (c *Context) ParseQuerierKey(generation uint64, b []byte) (*QuerierPublicKey, error) {
	body, err := c.body(KindQuerierKey, generation, noK, b)
	if err != nil {
		return nil, fmt.Errorf("parse querier key: %w", err)
	}
	p := &QuerierPublicKey{ctx: c, generation: generation, seed: [32]byte(body), b: c.newPoly()}
	if err := c.parsePoly(body[32:], p.b, c.params.N); err != nil {
		return nil, fmt.Errorf("parse querier key: %w", err)
	}
	return p, nil
}

// labelQuerierKey begins what the digest of a querier's key hashes.
const labelQuerierKey = "statnet/v1/querier-key"

// Blob returns the bytes that Digest hashes: label, parameter set, seed and b.
// A content-addressed store therefore keeps the key under its digest, and the
// signed query suffices to find it.
func (p *QuerierPublicKey) Blob() []byte {
	return joinFields(labelQuerierKey, p.ctx.params.ID[:], p.seed[:], appendPoly(nil, p.b, p.ctx.params.N))
}

// QuerierBlobSize is the number of bytes of Blob.
func (c *Context) QuerierBlobSize() int {
	return 1 + len(labelQuerierKey) + 3*4 + len(c.params.ID) + 32 + polySize(c.params.N)
}

// ParseQuerierBlob reads what Blob wrote and refuses every other encoding. The
// caller found the bytes under a digest that it trusts.
func (c *Context) ParseQuerierBlob(generation uint64, b []byte) (*QuerierPublicKey, error) {
	if len(b) != c.QuerierBlobSize() {
		return nil, fmt.Errorf("parse querier key: %d bytes, want %d: %w", len(b), c.QuerierBlobSize(), ErrEncoding)
	}
	at := 1 + len(labelQuerierKey) + 4 + len(c.params.ID) + 4
	p := &QuerierPublicKey{ctx: c, generation: generation, seed: [32]byte(b[at:]), b: c.newPoly()}
	if err := c.parsePoly(b[at+32+4:], p.b, c.params.N); err != nil {
		return nil, fmt.Errorf("parse querier key: %w", err)
	}
	if !bytes.Equal(p.Blob(), b) { // label, parameter set and lengths
		return nil, fmt.Errorf("parse querier key: not a key of this parameter set: %w", ErrParams)
	}
	return p, nil
}
