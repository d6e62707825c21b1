package he

import (
	"crypto/sha3"
	"fmt"
	"io"
)

// QuerierKey is the one-time key pair of one query. Only its holder reads the
// result.
type QuerierKey struct {
	hidden
	public *QuerierPublicKey
	secret *[32]byte // s and e are derived from it
	s      *poly     // key form; nil after Destroy
}

// NewQuerierKey draws a key pair for one query under the given key generation.
func (c *Context) NewQuerierKey(generation uint64) (*QuerierKey, error) {
	var seed, secret [32]byte
	for _, b := range [][]byte{seed[:], secret[:]} {
		if _, err := io.ReadFull(c.rand, b); err != nil {
			return nil, fmt.Errorf("new querier key: %w", err)
		}
	}
	return c.querierKey(generation, seed, &secret)
}

func (c *Context) querierKey(generation uint64, seed [32]byte, secret *[32]byte) (*QuerierKey, error) {
	x := sha3.NewSHAKE128()
	io.WriteString(x, "statnet/v1/querier-secret|")
	x.Write(c.params.ID[:])
	x.Write(seed[:])
	x.Write(secret[:])
	w, err := c.drawKey(x)
	if err != nil {
		return nil, fmt.Errorf("new querier key: %w", err)
	}
	defer w.Destroy()
	s, pub := c.querierPair(generation, seed, w)
	return &QuerierKey{public: pub, secret: secret, s: s}, nil
}

// querierPair computes a = ExpandUniform("querier", seed) and b = e - a·s.
func (c *Context) querierPair(generation uint64, seed [32]byte, w *KeyWitness) (*poly, *QuerierPublicKey) {
	a := c.expandUniform("querier", seed[:])
	c.f.toKey(a)
	s, b := c.keyPair(w, a)
	return s, &QuerierPublicKey{ctx: c, generation: generation, seed: seed, b: b}
}

// Public returns the part that the query names by digest and the servers need.
func (k *QuerierKey) Public() *QuerierPublicKey { return k.public }

// Destroy clears the secret. A stored export is not touched.
func (k *QuerierKey) Destroy() {
	if k.s != nil {
		clear(k.secret[:])
		k.s.destroy()
		k.s = nil
	}
}

// Export encodes the key pair, secret and in the clear, for a file with mode
// 0600. RestoreQuerierKey reads it.
func (k *QuerierKey) Export() ([]byte, error) {
	if k.s == nil {
		return nil, fmt.Errorf("export querier key: %w", ErrClosed)
	}
	b := k.public.ctx.newMessage(kindQuerierSecret, k.public.generation, 64)
	return append(append(b, k.public.seed[:]...), k.secret[:]...), nil
}

// RestoreQuerierKey derives a key pair again from what Export gave. The caller
// compares Public().Digest() with the query it belongs to; Decrypt does too.
func (c *Context) RestoreQuerierKey(generation uint64, b []byte) (*QuerierKey, error) {
	body, err := c.body(kindQuerierSecret, generation, noK, b)
	if err != nil {
		return nil, fmt.Errorf("restore querier key: %w", err)
	}
	secret := [32]byte(body[32:])
	return c.querierKey(generation, [32]byte(body), &secret)
}
