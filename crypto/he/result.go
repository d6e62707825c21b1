package he

import (
	"fmt"
	"math/bits"
	"slices"
)

// Decrypt adds the shares of a decryption to c0, the prefix of the sum as Sum.C0
// encodes it, and decrypts. It returns K sums modulo T. Shares may
// come in any order; there must be exactly one of every active server, all of
// this decryption.
//
// Every input is compared with what the ledger fixed before anything is added.
// Decrypt does not check the ledger itself, nor proofs: the caller must have.
func (k *QuerierKey) Decrypt(com Committee, dec Decryption, c0 []byte, shares []Share) ([]uint32, error) {
	out, err := k.decrypt(com, dec, c0, shares)
	if err != nil {
		return nil, fmt.Errorf("open query %x: %w", dec.Query[:8], err)
	}
	return out, nil
}

func (k *QuerierKey) decrypt(com Committee, dec Decryption, c0 []byte, shares []Share) ([]uint32, error) {
	if k.s == nil {
		return nil, ErrClosed
	}
	c := k.public.ctx
	if dec.Generation != k.public.generation {
		return nil, fmt.Errorf("opening of generation %d, querier key of generation %d: %w", dec.Generation, k.public.generation, ErrGeneration)
	}
	if err := c.checkDecryption(com, &dec); err != nil {
		return nil, err
	}
	if got := k.public.Digest(); got != dec.QuerierKey {
		return nil, fmt.Errorf("querier key has digest %x, the query names %x: %w", got, dec.QuerierKey, ErrDigest)
	}
	if err := checkShares(dec, c.DecryptionContext(dec), shares); err != nil {
		return nil, err
	}
	x, err := c.parseC0(dec.K, dec.C0, c0)
	if err != nil {
		return nil, err
	}
	return k.addShares(dec, x, shares)
}

// checkShares requires one share of every active server, of this context, with
// the recorded digest. Shares of different active sets add up to garbage.
func checkShares(dec Decryption, octx Digest, shares []Share) error {
	if len(shares) != len(dec.Active) {
		return fmt.Errorf("%d shares for servers %v: %w", len(shares), dec.Active, ErrActiveSet)
	}
	seen := make(map[int]bool, len(shares))
	for _, s := range shares {
		if seen[s.Server] || !slices.Contains(dec.Active, s.Server) {
			return fmt.Errorf("share of server %d, active are %v: %w", s.Server, dec.Active, ErrActiveSet)
		}
		seen[s.Server] = true
		if s.Context != octx {
			return fmt.Errorf("share of server %d is of another opening: %w", s.Server, ErrDigest)
		}
		if got := DigestOf(s.Data); got != s.Digest {
			return fmt.Errorf("share of server %d is %x, recorded is %x: %w", s.Server, got[:8], s.Digest[:8], ErrDigest)
		}
	}
	return nil
}

// addShares computes Decode(c0 + sum h0 + (sum h1)·s).
func (k *QuerierKey) addShares(dec Decryption, x *poly, shares []Share) ([]uint32, error) {
	c := k.public.ctx
	h0, h1, sum := c.temp(), c.temp(), c.newPoly()
	defer c.release(h0, h1)
	for _, s := range shares {
		if err := c.parseShare(dec.Generation, dec.K, s.Data, h0, h1); err != nil {
			return nil, fmt.Errorf("share of server %d: %w", s.Server, err)
		}
		for l, q := range c.params.Q {
			addInto(x[l], h0[l], q)
		}
		c.f.add(sum, h1, sum)
	}
	c.f.ntt(sum)
	c.f.mul(k.s, sum, h1)
	c.f.invNTT(h1)
	for l, q := range c.params.Q {
		addInto(x[l], h1[l], q)
	}
	defer x.destroy()
	return c.decode(x, dec.K), nil
}

// decode returns the first k plaintext coefficients of x = c0 + c1·s:
// m = floor((X + Delta/2) / Delta), with T mapped to 0.
func (c *Context) decode(x *poly, k int) []uint32 {
	out := make([]uint32, k)
	for i := range out {
		out[i] = c.decodeOne(x[0][i], x[1][i])
	}
	return out
}

// decodeOne works on 128 bits in two words and never on int, so it is right on
// 32-bit machines. X < 2^106 by the Chinese remainder theorem; the quotient is
// estimated from the top bits of X and Delta and then corrected by comparing.
func (c *Context) decodeOne(x0, x1 uint64) uint32 {
	q := c.params.Q
	diff := addMod(c.f.reduce(1, x1), q[1]-c.f.reduce(1, x0), q[1])
	h := c.f.mulMont(1, diff, c.q0Inv)
	hi, lo := bits.Mul64(q[0], h)
	lo, carry := bits.Add64(lo, x0, 0)
	hi, _ = bits.Add64(hi, 0, carry)
	lo, carry = bits.Add64(lo, c.half[1], 0)
	hi, _ = bits.Add64(hi, c.half[0], carry)

	delta := c.params.Delta
	m := (hi<<17 | lo>>47) / (delta[0]<<17 | delta[1]>>47)
	for c.exceeds(m, hi, lo) { // at most one step too high
		m--
	}
	if m == c.params.T {
		return 0
	}
	return uint32(m)
}

// exceeds reports whether m·Delta > (hi, lo).
func (c *Context) exceeds(m, hi, lo uint64) bool {
	ph, pl := bits.Mul64(m, c.params.Delta[1])
	ph += m * c.params.Delta[0]
	return ph > hi || ph == hi && pl > lo
}
