package zk

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// ProveKeyShare returns a proof of st. After [ErrReencrypt] the caller must
// deal a new sub-key.
func (k *Keys) ProveKeyShare(ctx context.Context, st KeyShareStatement, w KeyShareWitness) (Proof, error) {
	a, err := keyShareAttempt(k.shape, st, w)
	if err != nil {
		return nil, fmt.Errorf("prove keyshare: %w", err)
	}
	return k.prove(ctx, st, a)
}

func (st KeyShareStatement) circuit() Circuit { return KeyShare }

func (st KeyShareStatement) bind(sh shape, vk [32]byte) (publicInputs, error) {
	if err := st.check(sh); err != nil {
		return nil, err
	}
	b := st.B.hash()
	digest := statementDigest("statnet/v1/zk/keyshare", vk[:], []byte(st.Origin), st.ParamsID[:],
		binary.BigEndian.AppendUint64(nil, st.KeyGeneration), binary.BigEndian.AppendUint16(nil, st.Set), st.CRS[:], b[:])
	return func(gamma *fr.Element) []fr.Element {
		in := make([]fr.Element, 3)
		in[0] = digest
		if gamma != nil {
			p := newPowers(*gamma, sh.n)
			in[1], in[2] = p.at(st.B, Residues{}, false), p.at(st.A, Residues{}, true)
		}
		return in
	}, nil
}

func (st KeyShareStatement) check(sh shape) error {
	if st.Set == 0 {
		return fmt.Errorf("sub-key of no server: %w", ErrStatement)
	}
	return checkAll(sh.n, named{"a", st.A}, named{"b", st.B})
}

func keyShareDefinition() definition {
	return definition{
		name: KeyShare, rounds: 2,
		empty:  func(sh shape) frontend.Circuit { return newKeyShareCircuit(sh) },
		sample: keyShareSample,
	}
}

func keyShareAttempt(sh shape, st KeyShareStatement, w KeyShareWitness) (*attempt, error) {
	if err := st.check(sh); err != nil {
		return nil, err
	}
	if len(w.S) != sh.n || len(w.E) != sh.n || !ternaryDigits.fits(w.S) || !within8(w.E, maxError) {
		return nil, fmt.Errorf("sub-key has the wrong length or range: %w", ErrWitness)
	}
	left, k := st.remainders(w.S)
	for i := range left {
		if left[i].e != small(int64(w.E[i])) {
			return nil, fmt.Errorf("public part is not that of the sub-key: %w", ErrWitness)
		}
	}
	if !quotientsFit(left, rangeR) {
		return nil, fmt.Errorf("sub-key: %w", ErrReencrypt)
	}
	c := newKeyShareCircuit(sh)
	c.assign(w.S, left, k)
	return c.attempt(), nil
}

// remainders returns e_i and r_i with b = e - a·s - Q·r, and K.
func (st KeyShareStatement) remainders(s []int8) ([]remainder, []fr.Element) {
	product := make(spectrum, 2*len(s)).addMul(transformRaw(fold(st.A, Residues{}, true)), transformSmall(s))
	reduced, k := product.reduce()
	b := integers(fold(st.B, Residues{}, false))
	left := make([]remainder, len(s))
	for i := range left {
		b[i].Add(&b[i], &reduced[i])
		left[i], _ = newRemainders(&b[i])
	}
	return left, k
}

// assign sets the secret inputs without checking their ranges.
func (c *keyShareCircuit) assign(s []int8, left []remainder, k []fr.Element) {
	n := len(s)
	e, r := make([]uint64, n), make([]uint64, n)
	for i, x := range left {
		e[i], r[i] = x.e.lo+maxError, uint64(x.r+rangeR/2)
	}
	assign(c.S, ternaryDigits.pack(s[:n-1]))
	c.SLast = int(s[n-1])
	assign(c.E, e)
	assign(c.R, r)
	assign(c.K, k)
	assign(c.ME, tally(len(c.ME), e))
	assign(c.MR, tally(len(c.MR), r))
}

func (c *keyShareCircuit) attempt() *attempt {
	return &attempt{assigned: c, masks: []*frontend.Variable{&c.Mask0, &c.Mask1}}
}
