package zk

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// check requires n residues, each reduced modulo its prime, so that the
// polynomial has a unique encoding.
func (r Residues) check(name string, n int) error {
	if len(r.Q0) != n || len(r.Q1) != n {
		return fmt.Errorf("%s has %d and %d coefficients, want %d: %w", name, len(r.Q0), len(r.Q1), n, ErrStatement)
	}
	for i := range r.Q0 {
		if r.Q0[i] >= q0 || r.Q1[i] >= q1 {
			return fmt.Errorf("%s, coefficient %d is not reduced: %w", name, i, ErrStatement)
		}
	}
	return nil
}

// hash returns SHA-256 of the packed polynomial, q0 then q1, which stands for it
// in a digest.
func (r Residues) hash() [32]byte {
	b := make([]byte, 0, 2*((53*len(r.Q0)+7)/8))
	return sha256.Sum256(packed53(packed53(b, r.Q0), r.Q1))
}

// packed53 appends residues of 53 bits each, low bit first, zero bits up to a
// byte (as crypto/he writes it).
func packed53(b []byte, limb []uint64) []byte {
	var acc uint64
	n := 0 // bits in acc, below 64
	for _, x := range limb {
		acc |= x << n
		if n += 53; n >= 64 {
			b = binary.LittleEndian.AppendUint64(b, acc)
			n -= 64
			acc = x >> (53 - n)
		}
	}
	for ; n > 0; n -= 8 {
		b, acc = append(b, byte(acc)), acc>>8
	}
	return b
}

type named struct {
	name string
	r    Residues
}

// checkAll checks polynomials of n coefficients.
func checkAll(n int, polys ...named) error {
	for _, p := range polys {
		if err := p.r.check(p.name, n); err != nil {
			return err
		}
	}
	return nil
}

func (r Residues) head(k int) Residues { return Residues{r.Q0[:k], r.Q1[:k]} }

func (r Residues) tail(from int) Residues { return Residues{r.Q0[from:], r.Q1[from:]} }

func (r Residues) negated() Residues {
	out := Residues{make([]uint64, len(r.Q0)), make([]uint64, len(r.Q1))}
	for i := range r.Q0 {
		out.Q0[i], out.Q1[i] = (q0-r.Q0[i])%q0, (q1-r.Q1[i])%q1
	}
	return out
}

func (r Residues) clone() Residues { return Residues{slices.Clone(r.Q0), slices.Clone(r.Q1)} }
