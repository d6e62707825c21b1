package zk

import (
	"math/big"
	"regexp"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint"
	"github.com/consensys/gnark/frontend"

	"statnet/test/level"
	"statnet/test/must"
)

// onlyOpened matches the secret inputs that a Poseidon2 commitment binds, in any proof system.
var onlyOpened = regexp.MustCompile(`^(Old_\d+|OldAll|Slots_\d+_(Start|End)_\w+|St_\d+_\d+)$`)

// TestEveryCircuitIsWiredSoundly checks what every circuit must satisfy, whatever it proves. Each
// secret input is in a constraint, and is fixed before the first challenge, since a forger could
// otherwise choose it afterwards. The weights are fixed before the second. The committed wires are
// independent, and the checks of keys find the masks.
func TestEveryCircuitIsWiredSoundly(t *testing.T) {
	shapes := []shape{toyShape}
	if !level.Quick() {
		shapes = append(shapes, legacyToy, fullShape.in(1), fullShape.in(2), fullShape.in(3))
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
		must.Equal(t, dependentWires(c, list), 0)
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
	weights := weightWires(c)
	must.Equal(t, len(weights) > 0, len(c.lists) == 2)
	for i, wire := range weights {
		if round[wire] != 2 {
			t.Fatalf("weight %d is committed to in round %d, want 2", i, round[wire])
		}
	}
}

// weightWires returns the outputs of the hints that compute the weights of a lookup.
func weightWires(c *compiled) (wires []int) {
	for _, packed := range c.r1cs.Instructions {
		blueprint, isHint := c.r1cs.Blueprints[packed.BlueprintID].(constraint.BlueprintHint)
		if !isHint {
			continue
		}
		var hint constraint.HintMapping
		blueprint.DecompressHint(&hint, packed.Unpack(&c.r1cs.System))
		if hint.HintID != weightsID && hint.HintID != blockWeightsID {
			continue
		}
		for wire := hint.OutputRange.Start; wire < hint.OutputRange.End; wire++ {
			wires = append(wires, int(wire))
		}
	}
	return wires
}

// dependentWires returns the number of committed wires that may depend on each other.
//
// A challenge follows from a Pedersen commitment whose base points are
// (beta·A_j + alpha·B_j + C_j)(tau)/gamma of the committed wires j. It binds each single wire only
// if these are linearly independent. Otherwise a prover shifts value between wires after it has seen
// the challenge. A wire that is alone on one side of a constraint is independent of the rest, so the
// function removes it and goes on.
func dependentWires(c *compiled, list constraint.Groth16Commitment) int {
	in := map[int]bool{}
	for _, w := range list.PrivateCommitted {
		in[w] = true
	}
	type place struct{ at, side int }
	rows := map[place]map[int]bool{}
	places := map[int][]place{}
	it := c.r1cs.GetR1CIterator()
	for at, r := 0, it.Next(); r != nil; at, r = at+1, it.Next() {
		for side, l := range []constraint.LinearExpression{r.L, r.R, r.O} {
			for _, term := range l {
				w := int(term.VID)
				if !in[w] || term.CID == constraint.CoeffIdZero {
					continue
				}
				p := place{at, side}
				if rows[p] == nil {
					rows[p] = map[int]bool{}
				}
				rows[p][w] = true
				places[w] = append(places[w], p)
			}
		}
	}
	var queue []place
	for p, ws := range rows {
		if len(ws) == 1 {
			queue = append(queue, p)
		}
	}
	left := len(in)
	for len(queue) > 0 {
		p := queue[0]
		queue = queue[1:]
		for w := range rows[p] { // one, or none any more
			left--
			for _, q := range places[w] {
				delete(rows[q], w)
				if len(rows[q]) == 1 {
					queue = append(queue, q)
				}
			}
		}
	}
	return left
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
