package he

import (
	"crypto/sha256"
	"fmt"
)

// Sum adds ciphertexts as they come; its memory does not grow with their
// number. Not safe for concurrent use. Addition is deterministic and
// commutative: who adds the same ciphertexts gets the same hashes.
type Sum struct {
	ctx        *Context
	generation uint64
	k          int
	n          int
	c0         *poly // first k coefficients
	c1         *poly
	parsed     *Ciphertext // room for AddEncoded; nil before its first call
}

// NewSum returns an empty sum of which k coefficients will be decrypted.
func (c *Context) NewSum(generation uint64, k int) (*Sum, error) {
	if err := c.checkK(k); err != nil {
		return nil, fmt.Errorf("new sum: %w", err)
	}
	return &Sum{
		ctx: c, generation: generation, k: k, c1: c.newPoly(),
		c0: &poly{make([]uint64, k), make([]uint64, k)},
	}, nil
}

// Add adds one ciphertext. It does not notice that the same one comes twice:
// the list of digests in the Decryption must.
func (s *Sum) Add(t *Ciphertext) error {
	if t.ctx.params.ID != s.ctx.params.ID {
		return fmt.Errorf("add ciphertext %d: %w", s.n+1, ErrParams)
	}
	if t.generation != s.generation {
		return fmt.Errorf("add ciphertext %d of generation %d, want %d: %w", s.n+1, t.generation, s.generation, ErrGeneration)
	}
	if s.n == MaxSummands {
		return fmt.Errorf("add ciphertext %d, at most %d: %w", s.n+1, MaxSummands, ErrTooMany)
	}
	for l, q := range s.ctx.params.Q {
		addInto(s.c0[l], t.c0[l], q)
		addInto(s.c1[l], t.c1[l], q)
	}
	s.n++
	return nil
}

// AddEncoded parses and adds a ciphertext that is whole, or truncated to the
// sum's k. After an error the sum is as before.
func (s *Sum) AddEncoded(b []byte) error {
	if s.parsed == nil {
		s.parsed = s.ctx.newCiphertext(s.generation)
	}
	kind := KindCiphertext
	if hasKind(b, KindTruncated) {
		kind = KindTruncated
	}
	if err := s.parsed.parse(kind, s.k, b); err != nil {
		return fmt.Errorf("add ciphertext %d: %w", s.n+1, err)
	}
	return s.Add(s.parsed)
}

// Clone returns an independent copy of the sum.
func (s *Sum) Clone() *Sum {
	return &Sum{ctx: s.ctx, generation: s.generation, k: s.k, n: s.n, c0: s.c0.clone(), c1: s.c1.clone()}
}

// Count returns the number of ciphertexts added.
func (s *Sum) Count() int { return s.n }

// Hashes returns SHA-256(Poly(K) c0) and SHA-256(Poly(N) c1), the two hashes
// that an AGGREGATE record carries.
func (s *Sum) Hashes() (c0, c1 Digest) {
	return sha256.Sum256(s.C0()), sha256.Sum256(appendPoly(nil, s.c1, s.ctx.params.N))
}

// C0 encodes the first K coefficients of c0: all that the querier needs besides
// the shares, 3,392 bytes at K = 256. It is the bare polynomial, without a
// header, because its hash in the AGGREGATE record is over just that; the record
// says to which query and generation it belongs.
func (s *Sum) C0() []byte { return appendPoly(nil, s.c0, s.k) }

// parseC0 reads the prefix of a sum and requires the hash that the ledger fixed.
func (c *Context) parseC0(k int, want Digest, b []byte) (*poly, error) {
	if len(b) != polySize(k) {
		return nil, fmt.Errorf("c0 of %d bytes, want %d: %w", len(b), polySize(k), ErrEncoding)
	}
	if got := sha256.Sum256(b); got != want {
		return nil, fmt.Errorf("c0 has hash %x, want %x: %w", got, want, ErrDigest)
	}
	p := &poly{make([]uint64, k), make([]uint64, k)}
	if err := c.parsePoly(b, p, k); err != nil {
		return nil, fmt.Errorf("parse c0: %w", err)
	}
	return p, nil
}
