package zk

// A proof that is not blinded verifies like any other, so only these tests notice a fault in the blinding.

import (
	"bytes"
	"crypto/rand"
	"io"
	"math/big"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"

	"statnet/test/must"
)

// TestProofsDoNotConfirmAGuessedWitness plays an adversary that has guessed all wires, masks included,
// and computes the unblinded proof. No point may confirm the guess, nor may e(A, B), which the factor
// t alone would leave unchanged.
func TestProofsDoNotConfirmAGuessedWitness(t *testing.T) {
	if testing.Short() {
		t.Skip("makes many proofs")
	}
	forCircuits(t, provenToys, func(t *testing.T, c Circuit, sh shape) {
		k, p := toyKeysIn(t, sh, c), toyIn(t, c, sh).prover
		st, a := sampleOf(t, c, sh)
		public, err := st.bind(sh, k.circuits[c].vkHash)
		must.OK(t, err)
		masks := max(1, len(a.masks))
		var guess *groth16.Proof
		withZeroMasks(masks, func() {
			inputs, d0, err := p.assign(public, a)
			must.OK(t, err)
			s, commitments, err := p.solve(inputs, d0)
			must.OK(t, err)
			guess, err = p.unblindedProof(s, commitments)
			must.OK(t, err)
		})
		seen := []*groth16.Proof{guess}
		for range 2 {
			withZeroMasks(masks, func() {
				b, err := k.prove(t.Context(), st, a)
				must.OK(t, err)
				proof, err := decodeProof(c, b)
				must.OK(t, err)
				wantUnlinkable(t, c, proof, seen)
				seen = append(seen, proof)
			})
		}
	})
}

// withZeroMasks calls f while the first n random scalars, which a prover uses as masks, are zero.
func withZeroMasks(n int, f func()) {
	withRandomness(io.MultiReader(io.LimitReader(zeroReader{}, int64(n*fr.Bytes)), rand.Reader), f)
}

func wantUnlinkable(t *testing.T, c Circuit, proof *groth16.Proof, others []*groth16.Proof) {
	t.Helper()
	for i, other := range others {
		if proof.CommitmentPok != other.CommitmentPok {
			t.Fatalf("%s: the proof is not about the guessed wires, so the test shows nothing", c)
		}
		for part, equal := range map[string]bool{
			"A": proof.Ar == other.Ar, "B": proof.Bs == other.Bs, "C": proof.Krs == other.Krs, "e(A, B)": pairing(t, proof) == pairing(t, other),
		} {
			if equal {
				t.Errorf("%s: proof %d has the same %s as proof %d (0 is the unblinded one)", c, len(others), part, i)
			}
		}
	}
}

func pairing(t *testing.T, p *groth16.Proof) bn254.GT {
	t.Helper()
	e, err := bn254.Pair([]bn254.G1Affine{p.Ar}, []bn254.G2Affine{p.Bs})
	must.OK(t, err)
	return e
}

// TestBlindFollowsThePaper uses points with known logarithms, A = 6, B = 5, C = 7 and δ = 11, and two full-length draws.
func TestBlindFollowsThePaper(t *testing.T) {
	_, _, g1, g2 := bn254.Generators()
	in1 := func(n *big.Int) bn254.G1Affine { return *new(bn254.G1Affine).ScalarMultiplication(&g1, n) }
	in2 := func(n *big.Int) bn254.G2Affine { return *new(bn254.G2Affine).ScalarMultiplication(&g2, n) }
	first, second := bytes.Repeat([]byte{0x21}, fr.Bytes), bytes.Repeat([]byte{0x13}, fr.Bytes)
	random, n := append(bytes.Clone(first), second...), big.NewInt
	delta, proof := in2(n(11)), groth16.Proof{Ar: in1(n(6)), Bs: in2(n(5)), Krs: in1(n(7))}

	for _, short := range [][]byte{nil, first} {
		if unchanged := proof; blind(&unchanged, &delta, bytes.NewReader(short)) == nil {
			t.Errorf("blind succeeds with %d random bytes", len(short))
		}
	}
	must.OK(t, blind(&proof, &delta, bytes.NewReader(random)))
	r1, r2 := new(big.Int).SetBytes(first), new(big.Int).SetBytes(second)
	r1.Add(r1, n(1))
	r2.Add(r2, n(1))
	a, b, c := new(big.Int).ModInverse(r1, fr.Modulus()), new(big.Int).Mul(r2, n(11)), new(big.Int).Mul(r2, n(6))
	if want := in1(a.Mul(a, n(6))); proof.Ar != want {
		t.Errorf("A = %s, want A/t = %s", &proof.Ar, &want)
	}
	if want := in2(b.Add(b, n(5)).Mul(b, r1).Mod(b, fr.Modulus())); proof.Bs != want {
		t.Errorf("B = %s, want t·(B + u·δ) = %s", &proof.Bs, &want)
	}
	if want := in1(c.Add(c, n(7))); proof.Krs != want {
		t.Errorf("C = %s, want C + u·A = %s", &proof.Krs, &want)
	}
}

// TestCommitmentsAreMasked solves one witness twice. Commitments are not rerandomised, so each needs a fresh mask of full
// length. A uniform scalar has fewer than 200 bits once in 2^53 draws.
func TestCommitmentsAreMasked(t *testing.T) {
	forCircuits(t, provenToys, func(t *testing.T, c Circuit, sh shape) {
		p, seen := toyIn(t, c, sh).prover, map[fr.Element]bool{}
		st, a := sampleOf(t, c, sh)
		public, err := st.bind(sh, toyIn(t, c, sh).keys.vkHash)
		must.OK(t, err)
		for range 2 {
			inputs, d0, err := p.assign(public, a)
			must.OK(t, err)
			s, _, err := p.solve(inputs, d0)
			must.OK(t, err)
			for i, list := range p.compiled.lists {
				mask := s.wires[list.PrivateCommitted[slices.IndexFunc(list.PrivateCommitted, p.compiled.isMask)]]
				if length := mask.BigInt(new(big.Int)).BitLen(); length < 200 || seen[mask] {
					t.Errorf("%s: the mask of commitment %d has %d bits, used before: %t; want a fresh one of full length", c, i, length, seen[mask])
				}
				seen[mask] = true
			}
		}
	})
}
