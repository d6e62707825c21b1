package zk

import (
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"

	"statnet/test/level"
	"statnet/test/must"
)

// provenSamples returns n true statements of a circuit with their proofs. Only a few are distinct,
// which makes no difference to batch verification.
func provenSamples(t testing.TB, k *Keys, c Circuit, n int) []Item {
	t.Helper()
	var few []Item
	for range min(n, 3) {
		few = append(few, provenSample(t, k, c))
	}
	return slices.Repeat(few, n)[:n]
}

// altered decodes a proof, changes it and encodes it again.
func altered(t testing.TB, it Item, change func(p *groth16.Proof)) Item {
	t.Helper()
	p, err := decodeProof(it.Statement.circuit(), it.Proof)
	must.OK(t, err)
	change(p)
	b, err := encodeProof(p)
	must.OK(t, err)
	return Item{it.Statement, b}
}

func somePoint(times int64) (d bn254.G1Affine) {
	return *d.ScalarMultiplicationBase(new(big.Int).Mod(big.NewInt(times), fr.Modulus()))
}

// shiftedPoint returns a point plus times·G.
func shiftedPoint(p bn254.G1Affine, times int64) bn254.G1Affine {
	d := somePoint(times)
	p.Add(&p, &d)
	return p
}

func wantBad(t *testing.T, k *Keys, items []Item, want ...int) {
	t.Helper()
	got, err := k.VerifyBatch(items)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("VerifyBatch of %d = %v, %v, want %v", len(items), got, err, want)
	}
}

func TestBatchesOfGoodProofs(t *testing.T) {
	if testing.Short() {
		t.Skip("makes many proofs")
	}
	k := toyKeys(t, Epoch, KeyShare)
	wantBad(t, k, nil)
	for _, c := range []Circuit{Epoch, KeyShare} {
		all := provenSamples(t, k, c, 128)
		for _, n := range []int{1, 2, 16} {
			wantBad(t, k, all[:n])
		}
		if c == KeyShare {
			wantBad(t, k, all)
		}
	}
}

func TestBatchNamesTheBadProof(t *testing.T) {
	if testing.Short() {
		t.Skip("makes many proofs")
	}
	k := toyKeys(t, Epoch, KeyShare)
	for c, most := range map[Circuit]int{Epoch: 16, KeyShare: 128} {
		all := provenSamples(t, k, c, most)
		bad := altered(t, all[0], func(p *groth16.Proof) { p.Krs = shiftedPoint(p.Krs, 1) })
		for _, place := range []struct{ n, at int }{{1, 0}, {2, 0}, {2, 1}, {most, 0}, {most, most / 2}, {most, most - 1}} {
			items := slices.Clone(all[:place.n])
			items[place.at] = bad
			wantBad(t, k, items, place.at)
		}
		for at := range 16 {
			if c == Epoch && !level.Long {
				break // every place is one too many for a second circuit
			}
			items := slices.Clone(all[:16])
			items[at] = bad
			wantBad(t, k, items, at)
		}
	}
}

// TestBatchRefusesEveryAlteredPart changes one part of a proof at a time, and
// the library must agree.
func TestBatchRefusesEveryAlteredPart(t *testing.T) {
	k := toyKeys(t, KeyShare)
	good := provenSamples(t, k, KeyShare, 4)
	for name, change := range map[string]func(p *groth16.Proof){
		"Ar":     func(p *groth16.Proof) { p.Ar = shiftedPoint(p.Ar, 1) },
		"Bs":     func(p *groth16.Proof) { _, _, _, g := bn254.Generators(); p.Bs.Add(&p.Bs, &g) },
		"Krs":    func(p *groth16.Proof) { p.Krs = shiftedPoint(p.Krs, 1) },
		"D0":     func(p *groth16.Proof) { p.Commitments[0] = shiftedPoint(p.Commitments[0], 1) },
		"D1":     func(p *groth16.Proof) { p.Commitments[1] = shiftedPoint(p.Commitments[1], 1) },
		"PoK":    func(p *groth16.Proof) { p.CommitmentPok = shiftedPoint(p.CommitmentPok, 1) },
		"D0, D1": func(p *groth16.Proof) { p.Commitments[0], p.Commitments[1] = p.Commitments[1], p.Commitments[0] },
	} {
		items := slices.Clone(good)
		items[2] = altered(t, items[2], change)
		wantBad(t, k, items, 2)
		if err := k.Verify(items[2].Statement, items[2].Proof); err == nil {
			t.Errorf("%s altered: accepted alone", name)
		}
	}
}

// TestCancellingProofs alters two proofs so that the errors cancel in a plain
// product. The guard shows that they do; the random weights must tell.
func TestCancellingProofs(t *testing.T) {
	k := toyKeys(t, KeyShare)
	good := provenSamples(t, k, KeyShare, 4)
	for name, change := range map[string]func(p *groth16.Proof, by int64){
		"Krs": func(p *groth16.Proof, by int64) { p.Krs = shiftedPoint(p.Krs, by) },
		"PoK": func(p *groth16.Proof, by int64) { p.CommitmentPok = shiftedPoint(p.CommitmentPok, by) },
	} {
		t.Run(name, func(t *testing.T) {
			items := slices.Clone(good)
			items[1] = altered(t, items[1], func(p *groth16.Proof) { change(p, 5) })
			items[3] = altered(t, items[3], func(p *groth16.Proof) { change(p, -5) })
			if !productWithoutWeights(t, k, items) {
				t.Error("guard: the errors do not cancel, so the test shows nothing")
			}
			wantBad(t, k, items, 1, 3)
		})
	}
}

// productWithoutWeights is checkTogether with every weight 1.
func productWithoutWeights(t *testing.T, k *Keys, items []Item) bool {
	t.Helper()
	s := newBatchSums(k.circuits[items[0].Statement.circuit()].verifying, len(items))
	for j := range items {
		s.rho[j].SetOne()
		s.tau[j].SetOne()
	}
	for j, it := range items {
		p, err := k.prepare(it.Statement, it.Proof)
		must.OK(t, err)
		must.OK(t, s.add(j, p))
	}
	ok, err := s.check()
	must.OK(t, err)
	return ok
}

// TestBatchOfSeveralCircuits mixes verifying keys, bad encodings and bad
// statements.
func TestBatchOfSeveralCircuits(t *testing.T) {
	level.SkipIfQuick(t)
	k := toyKeys(t, Epoch, KeyShare)
	e, s := provenSamples(t, k, Epoch, 3), provenSamples(t, k, KeyShare, 3)
	wantBad(t, k, []Item{e[0], s[0], e[1], s[1]})

	short := Item{e[2].Statement, e[2].Proof[:100]}
	late := e[2].Statement.(EpochStatement)
	late.EpochOld = late.Epoch
	foreign := s[2].Statement.(KeyShareStatement)
	foreign.KeyGeneration++
	wantBad(t, k, []Item{e[0], short, s[0], {}, {late, e[2].Proof}, {foreign, s[2].Proof}, {Statement: e[0].Statement, Proof: s[0].Proof}, e[1]},
		1, 3, 4, 5, 6)
}

func BenchmarkBatchToy(b *testing.B) {
	k := toyKeys(b, KeyShare)
	all := provenSamples(b, k, KeyShare, 128)
	for _, n := range []int{1, 16, 128} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				if bad, err := k.VerifyBatch(all[:n]); err != nil || bad != nil {
					b.Fatal(bad, err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Milliseconds())/float64(b.N*n), "ms/proof")
		})
	}
}

// TestBatchesOfEveryCircuit covers the numbers of public inputs, which differ between the circuits.
func TestBatchesOfEveryCircuit(t *testing.T) {
	level.SkipIfQuick(t)
	forCircuits(t, provenToys, func(t *testing.T, c Circuit, sh shape) {
		k := toyKeysIn(t, sh, c)
		items := slices.Repeat(provenSamples(t, k, c, 2), 2)
		wantBad(t, k, items)
		items[2] = altered(t, items[2], func(p *groth16.Proof) { p.Krs = shiftedPoint(p.Krs, 1) })
		wantBad(t, k, items, 2)
	})
}
