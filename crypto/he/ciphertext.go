package he

import "fmt"

// Ciphertext is an encrypted vector of K values, 108,592 bytes on the wire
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
	if err := t.parse(b); err != nil {
		return nil, err
	}
	return t, nil
}

func (c *Context) newCiphertext(generation uint64) *Ciphertext {
	return &Ciphertext{ctx: c, generation: generation, c0: c.newPoly(), c1: c.newPoly()}
}

// parse overwrites every coefficient of t, after an error some.
func (t *Ciphertext) parse(b []byte) error {
	c := t.ctx
	body, err := c.body(KindCiphertext, t.generation, noK, b)
	if err != nil {
		return fmt.Errorf("parse ciphertext: %w", err)
	}
	half := polySize(c.params.N)
	for i, p := range []*poly{t.c0, t.c1} {
		if err := c.parsePoly(body[i*half:(i+1)*half], p, c.params.N); err != nil {
			return fmt.Errorf("parse ciphertext, c%d: %w", i, err)
		}
	}
	return nil
}
