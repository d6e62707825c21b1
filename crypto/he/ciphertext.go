package he

import "fmt"

// Ciphertext is an encrypted vector of K values, 108,592 bytes when it is whole,
// whatever K is. It is immutable until Destroy.
type Ciphertext struct {
	ctx        *Context
	generation uint64
	c0, c1     *poly // coefficients
}

// Bytes encodes the ciphertext. The encoding is unique, so a parsed ciphertext
// gives the bytes that came.
func (t *Ciphertext) Bytes() []byte {
	n := t.ctx.params.N
	b := t.ctx.newMessage(KindCiphertext, t.generation, 2*polySize(n))
	return appendPoly(appendPoly(b, t.c0, n), t.c1, n)
}

// Truncated encodes the ciphertext with only the first k coefficients of c0,
// which takes 57,712 bytes at k = 256. That suffices to add it, to decrypt k
// values, and to verify a proof that covers no others. k must be in [1, N].
func (t *Ciphertext) Truncated(k int) []byte {
	n := t.ctx.params.N
	b := t.ctx.newMessage(KindTruncated, t.generation, polySize(k)+polySize(n))
	return appendPoly(appendPoly(b, t.c0, k), t.c1, n)
}

// Digest returns the SHA-256 of Bytes. A caller that has the bytes should use
// [DigestOf].
func (t *Ciphertext) Digest() Digest { return DigestOf(t.Bytes()) }

// Residues returns (c0, c1), for provers and verifiers.
func (t *Ciphertext) Residues() (c0, c1 Residues) { return t.c0.residues(), t.c1.residues() }

// Destroy clears a ciphertext that will not be published, for example because
// no proof could be made for it.
func (t *Ciphertext) Destroy() {
	t.c0.destroy()
	t.c1.destroy()
}

// ParseCiphertext reads a ciphertext of the given generation. It does not check
// that anything sensible is encrypted: only a proof can.
func (c *Context) ParseCiphertext(generation uint64, b []byte) (*Ciphertext, error) {
	t := c.newCiphertext(generation)
	if err := t.parse(KindCiphertext, noK, b); err != nil {
		return nil, err
	}
	return t, nil
}

// ParseTruncated is [Context.ParseCiphertext] for the encoding of [Ciphertext.Truncated]. The
// coefficients of c0 that b lacks are zero.
func (c *Context) ParseTruncated(generation uint64, k int, b []byte) (*Ciphertext, error) {
	t := c.newCiphertext(generation)
	if err := t.parse(KindTruncated, k, b); err != nil {
		return nil, err
	}
	return t, nil
}

// CheckTruncated returns the error of [Context.ParseTruncated], and allocates no ciphertext.
func (c *Context) CheckTruncated(generation uint64, k int, b []byte) error {
	discarded := c.temp()
	defer c.scratch.Put(discarded) // a ciphertext is no secret
	t := Ciphertext{ctx: c, generation: generation, c0: discarded, c1: discarded}
	return t.parse(KindTruncated, k, b)
}

func (c *Context) newCiphertext(generation uint64) *Ciphertext {
	return &Ciphertext{ctx: c, generation: generation, c0: c.newPoly(), c1: c.newPoly()}
}

// parse overwrites the coefficients of t that an encoding of the kind has, or
// some of them after an error.
func (t *Ciphertext) parse(kind Kind, k int, b []byte) error {
	c := t.ctx
	body, err := c.body(kind, t.generation, k, b)
	if err != nil {
		return fmt.Errorf("parse ciphertext: %w", err)
	}
	if kind == KindCiphertext {
		k = c.params.N
	}
	if err := c.parsePoly(body[:polySize(k)], t.c0, k); err != nil {
		return fmt.Errorf("parse ciphertext, c0: %w", err)
	}
	if err := c.parsePoly(body[polySize(k):], t.c1, c.params.N); err != nil {
		return fmt.Errorf("parse ciphertext, c1: %w", err)
	}
	return nil
}
