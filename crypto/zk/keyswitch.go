package zk

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// ProveKeySwitch returns a proof of st. It derives the errors and the smudging
// noise exactly from the statement and the witness.
func (k *Keys) ProveKeySwitch(ctx context.Context, st KeySwitchStatement, w KeySwitchWitness) (Proof, error) {
	a, err := keySwitchAttempt(k.shape, st, w)
	if err != nil {
		return nil, fmt.Errorf("prove keyswitch: %w", err)
	}
	return k.prove(ctx, st, a)
}

func (st KeySwitchStatement) circuit() Circuit { return KeySwitch }

func (st KeySwitchStatement) bind(sh shape, vk [32]byte) (publicInputs, error) {
	if err := st.check(sh); err != nil {
		return nil, err
	}
	b := st.B.hash()
	digest := statementDigest("statnet/v1/zk/keyswitch", vk[:], []byte(st.Origin), st.Octx[:],
		binary.BigEndian.AppendUint16(nil, st.Server), b[:], st.Share[:])
	if sh.isLegacy() {
		return st.legacyInputs(sh, digest), nil
	}
	return func(gamma *fr.Element) []fr.Element {
		in := make([]fr.Element, 1+sh.numEvaluations(2))
		in[0] = digest
		if gamma != nil {
			copy(in[1:], st.runs(sh).at(sh, *gamma))
		}
		return in
	}, nil
}

func (st KeySwitchStatement) check(sh shape) error {
	if st.Server == 0 {
		return fmt.Errorf("share of server 0, want 1 or more: %w", ErrStatement)
	}
	if err := st.H0.check("h0", sh.k); err != nil {
		return err
	}
	return checkAll(sh.n, named{"a", st.A}, named{"sum of sub-keys", st.B}, named{"querier's a", st.AQ},
		named{"querier's b", st.BQ}, named{"c1", st.C1}, named{"h1", st.H1})
}

func keySwitchAttempt(sh shape, st KeySwitchStatement, w KeySwitchWitness) (*attempt, error) {
	if err := st.check(sh); err != nil {
		return nil, err
	}
	if len(w.Sigma) != sh.n || len(w.V) != sh.n || !sigmaDigits.fits(w.Sigma) || !ternaryDigits.fits(w.V) {
		return nil, fmt.Errorf("sub-keys or mask have the wrong length or range: %w", ErrWitness)
	}
	if sh.isLegacy() {
		return legacyKeySwitchAttempt(sh, st, w)
	}
	r := st.remainders(w)
	if !errorsFit(r.b, maxErrors) {
		return nil, fmt.Errorf("public parts are not those of the sub-keys: %w", ErrWitness)
	}
	if !errorsFit(r.h1, maxError) || !smudgingFits(r.h0) {
		return nil, fmt.Errorf("share is not that of sub-keys and mask: %w", ErrWitness)
	}
	// The quotients of h0 always fit. Those of h1 fail once in 10^13 shares, whatever sigma is. Those
	// of B fail for one sum of sub-keys in 2·10^14, which then needs a new collective key.
	if !quotientsFit(r.h1, rangeR) || !quotientsFit(r.b[:sh.k], limbValues) {
		return nil, fmt.Errorf("share: %w", ErrReencrypt)
	}
	s := newKeySwitchCircuit(sh)
	s.assign(sh, st, w, r)
	return s.complete(), nil
}

// smudgingFits reports whether every E0 lies in [-2^72, 2^72).
func smudgingFits(v []remainder) bool {
	limit := int128{hi: 1 << (smudgeBits - 64)}
	for i := range v {
		if !v[i].e.less(limit) || v[i].e.less(limit.neg()) {
			return false
		}
	}
	return true
}

func negated(s []int8) []int8 {
	minus := make([]int8, len(s))
	for i, x := range s {
		minus[i] = -x
	}
	return minus
}
