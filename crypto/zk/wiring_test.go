package zk

import (
	"math/big"
	"regexp"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"

	"statnet/test/level"
	"statnet/test/must"
)

// onlyOpened matches the secret inputs that a Poseidon2 commitment binds, in any proof system.
var onlyOpened = regexp.MustCompile(`^(Old_\d+|OldAll|Slots_\d+_(Start|End)_\w+|St_\d+_\d+)$`)

// TestEveryCircuitIsWiredSoundly checks what every circuit must satisfy, whatever it proves. Each
// secret input is in a constraint, and is fixed before the first challenge. The committed wires
// are independent, and the checks of keys find the masks.
func TestEveryCircuitIsWiredSoundly(t *testing.T) {
	shapes := []shape{toyShape}
	if !level.Quick() {
		shapes = append(shapes, fullShape.in(1), fullShape.in(2), fullShape.in(3))
	}
	for _, sh := range shapes {
		for _, name := range Circuits() {
			t.Run(sh.system()+"/"+string(name), func(t *testing.T) { wantSoundWiring(t, compiledOf(t, name, sh)) })
		}
	}
}

func wantSoundWiring(t *testing.T, c *compiled) {
	used, round := map[int]bool{}, map[int]int{}
	rows := c.r1cs.GetR1CIterator()
	for row := rows.Next(); row != nil; row = rows.Next() {
		for _, term := range slices.Concat(row.L, row.R, row.O) {
			used[int(term.VID)] = used[int(term.VID)] || !c.r1cs.Coefficients[term.CID].IsZero()
		}
	}
	for i, list := range c.lists {
		for _, wire := range list.PrivateCommitted {
			round[wire] = i + 1
		}
		must.Equal(t, independent(c, list), 0)
	}
	for i, input := range c.r1cs.Secret {
		wire, want := c.public+1+i, 1
		switch {
		case input == "Mask1":
			want = 2
		case onlyOpened.MatchString(input):
			want = 0
		}
		if !used[wire] {
			t.Fatalf("%s is in no constraint", input)
		}
		if round[wire] != want {
			t.Fatalf("%s is committed to in round %d, want %d", input, round[wire], want)
		}
		if isMask := input == "Mask0" || input == "Mask1"; c.isMask(wire) != isMask {
			t.Fatalf("isMask(%s) = %v", input, !isMask)
		}
	}
}

// TestChallengesHashTheStatement pins the public inputs that the first challenge hashes. The others
// are commitments that the circuit opens, or evaluations of polynomials that the digest binds.
func TestChallengesHashTheStatement(t *testing.T) {
	for name, want := range map[Circuit]*regexp.Regexp{
		Epoch:     regexp.MustCompile(`^(Digest|EpochOld|Epoch)$`),
		Answer4:   regexp.MustCompile(`^(Digest|Sel|Com_\d+)$`),
		Answer16:  regexp.MustCompile(`^(Digest|Sel|Com_\d+)$`),
		KeySwitch: regexp.MustCompile(`^Digest$`),
	} {
		c := compiledOf(t, name, toyShape)
		for wire, input := range c.r1cs.Public {
			if got := slices.Contains(c.lists[0].GetPublicCommitted(), wire); got != want.MatchString(input) {
				t.Errorf("%s: %s is hashed = %v", name, input, got)
			}
		}
	}
}

// inputBehindMasks is the mistake of declaring an input after the masks.
type inputBehindMasks struct {
	In   keyShareCircuit
	Late frontend.Variable
}

func (c *inputBehindMasks) Define(api frontend.API) error {
	api.AssertIsBoolean(c.Late)
	return c.In.Define(api)
}

func TestAnInputBehindTheMasksDoesNotCompile(t *testing.T) {
	d := keyShareDefinition()
	d.empty = func(sh shape) frontend.Circuit { return &inputBehindMasks{In: *newKeyShareCircuit(sh)} }
	_, err := compile(d, toyShape)
	must.Is(t, err, ErrKeys)
}

// TestKeysCannotUnmaskAnAnswer plays the author of keys under which every witness has a proof, and
// D0 is a known point times the first patient's number of beats.
func TestKeysCannotUnmaskAnAnswer(t *testing.T) {
	level.SkipIfQuick(t)
	comp := compiledOf(t, Answer4, toyShape)
	secret, err := newTrapdoor(comp)
	must.OK(t, err)
	pair := pairFrom(t, comp, secret)
	pk, vk := pair.Proving, pair.Verifying
	pk.G1.A = make([]bn254.G1Affine, comp.wires())
	clear(pk.InfinityA)
	clear(pk.G2.B)
	for _, points := range [][]bn254.G1Affine{pk.G1.K, pk.G1.Z, vk.G1.K, pair.Lagrange} {
		clear(points)
	}
	point := func(factors ...fr.Element) (p bn254.G1Affine) {
		product := fr.One()
		for i := range factors {
			product.Mul(&product, &factors[i])
		}
		return *p.ScalarMultiplicationBase(product.BigInt(new(big.Int)))
	}
	overGamma := *new(fr.Element).Inverse(&secret.gamma)
	for i, input := range []string{"Slots_0_Counts_0_Bytes_0", "Mask1"} {
		wire, key := comp.public+1+slices.Index(comp.r1cs.Secret, input), pk.CommitmentKeys[i]
		at := slices.Index(comp.lists[i].PrivateCommitted, wire)
		clear(key.Basis)
		clear(key.BasisExpSigma)
		pk.G1.A[wire], key.Basis[at], key.BasisExpSigma[at] = point(), point(secret.beta, overGamma), point(secret.beta, overGamma, secret.sigma[i])
	}
	prover, err := newProving(comp, pk)
	if err == nil {
		err = prover.checkKey(pk, vk, pair.Lagrange)
	}
	must.Is(t, err, ErrKeys)
}
