package zk

import (
	"crypto/rand"
	"fmt"
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// VerifyBatch verifies proofs of any circuits together and returns, in order,
// the indices of those that it rejects for any reason. An error means that the
// batch could not be checked, and says nothing about any item.
//
// Each proof undergoes the same statement and encoding checks as in
// [Keys.Verify]. A batch of n proofs of one circuit costs n+6 pairings instead
// of 6n. A batch that fails is bisected to find the invalid proofs.
func (k *Keys) VerifyBatch(items []Item) (bad []int, err error) {
	groups := map[Circuit][]member{}
	for i, it := range items {
		p, err := k.prepare(it.Statement, it.Proof)
		if err != nil {
			bad = append(bad, i)
			continue
		}
		groups[p.key.circuit] = append(groups[p.key.circuit], member{i, p})
	}
	for _, c := range Circuits() {
		refused, err := bisect(groups[c])
		if err != nil {
			return nil, fmt.Errorf("verify batch of %d proofs: %w", len(items), err)
		}
		bad = append(bad, refused...)
	}
	slices.Sort(bad)
	return bad, nil
}

// member is an item of a batch with its index.
type member struct {
	at int
	*prepared
}

// bisect returns the indices of the invalid proofs among those of one circuit.
func bisect(group []member) (bad []int, err error) {
	if len(group) == 0 {
		return nil, nil
	}
	if len(group) == 1 {
		if group[0].verify() != nil {
			return []int{group[0].at}, nil
		}
		return nil, nil
	}
	ok, err := checkTogether(group)
	if ok || err != nil {
		return nil, err
	}
	half := len(group) / 2
	left, err := bisect(group[:half])
	if err != nil {
		return nil, err
	}
	right, err := bisect(group[half:])
	return append(left, right...), err
}

// checkTogether checks all proofs of one verifying key in one product of
// pairings. With random 128-bit rho_j and tau_j, drawn now that all proofs are
// fixed, a product of wrong equations is 1 with probability 2^-128:
//
//	Π e(rho_j·A_j, B_j) · e(-Σ rho_j·X_j, gamma) · e(-Σ rho_j·C_j, delta) · e(-(Σ rho_j)·alpha, beta)
//	· Π_i e(Σ_j tau_j·c_j^i·D_ji, GSigmaNeg_i) · e(Σ tau_j·PoK_j, G) = 1
//
// X_j = K_0 + Σ inputs·K + Σ_i D_ji, c_j the challenge that folds the proofs of
// knowledge (Groth16, ePrint 2016/260, section 3; small exponents, Bellare,
// Garay, Rabin 1998).
func checkTogether(group []member) (bool, error) {
	s := newBatchSums(group[0].key, len(group))
	for j := range group {
		if err := s.add(j, group[j].prepared); err != nil {
			return false, err
		}
	}
	return s.check()
}

// batchSums collects the arguments of the product.
type batchSums struct {
	key      *verifying
	rho, tau []fr.Element

	g1 []bn254.G1Affine // rho_j·A_j
	g2 []bn254.G2Affine // B_j

	points  []bn254.G1Affine // C_j
	pok     []bn254.G1Affine
	lists   [][]bn254.G1Affine // D_ji, by i
	folds   [][]fr.Element     // tau_j·c_j^i, by i
	inputs  []fr.Element       // Σ rho_j·input, and first Σ rho_j, as K
	repeats []fr.Element       // rho_j for every D_ji
	all     []bn254.G1Affine   // every D_ji
}

func newBatchSums(key *verifying, n int) *batchSums {
	return &batchSums{
		key: key, rho: randomWeights(n), tau: randomWeights(n), inputs: make([]fr.Element, len(key.key.G1.K)),
		lists: make([][]bn254.G1Affine, key.circuit.lists()), folds: make([][]fr.Element, key.circuit.lists()),
	}
}

// randomWeights draws n uniform numbers of 128 bits.
func randomWeights(n int) []fr.Element {
	buf := make([]byte, 16*n)
	rand.Read(buf) // never fails: the process would end
	w := make([]fr.Element, n)
	for i := range w {
		w[i].SetBytes(buf[16*i : 16*i+16])
	}
	return w
}

func (s *batchSums) add(j int, p *prepared) error {
	var a bn254.G1Affine
	a.ScalarMultiplication(&p.proof.Ar, s.rho[j].BigInt(new(big.Int)))
	s.g1, s.g2 = append(s.g1, a), append(s.g2, p.proof.Bs)
	s.points, s.pok = append(s.points, p.proof.Krs), append(s.pok, p.proof.CommitmentPok)

	inputs := slices.Clone(p.public)
	for i := range s.lists {
		inputs = append(inputs, p.challenge(i, inputs))
		s.all, s.repeats = append(s.all, p.proof.Commitments[i]), append(s.repeats, s.rho[j])
	}
	fold, err := foldChallenge(inputs[len(p.public):])
	if err != nil {
		return err
	}
	weight := s.tau[j]
	for i := range s.lists {
		s.lists[i], s.folds[i] = append(s.lists[i], p.proof.Commitments[i]), append(s.folds[i], weight)
		weight.Mul(&weight, &fold)
	}
	s.inputs[0].Add(&s.inputs[0], &s.rho[j])
	for i := range inputs {
		var t fr.Element
		t.Mul(&inputs[i], &s.rho[j])
		s.inputs[1+i].Add(&s.inputs[1+i], &t)
	}
	return nil
}

// check evaluates the product.
func (s *batchSums) check() (bool, error) {
	vk := s.key.key
	total := s.inputs[0]
	s.pair(append(slices.Clone(vk.G1.K), s.all...), append(slices.Clone(s.inputs), s.repeats...), &vk.G2.Gamma, true)
	s.pair(s.points, s.rho, &vk.G2.Delta, true)
	s.pair([]bn254.G1Affine{vk.G1.Alpha}, []fr.Element{total}, &vk.G2.Beta, true)
	for i := range s.lists {
		s.pair(s.lists[i], s.folds[i], &vk.CommitmentKeys[i].GSigmaNeg, false)
	}
	s.pair(s.pok, s.tau, &vk.CommitmentKeys[0].G, false)
	ok, err := bn254.PairingCheck(s.g1, s.g2)
	if err != nil {
		return false, fmt.Errorf("check pairings: %w", err)
	}
	return ok, nil
}

// pair appends the pairing of Σ scalar·point, or its negative, with g2. It takes
// one core: callers check several batches at once.
func (s *batchSums) pair(points []bn254.G1Affine, scalars []fr.Element, g2 *bn254.G2Affine, negative bool) {
	var sum bn254.G1Affine
	if _, err := sum.MultiExp(points, scalars, ecc.MultiExpConfig{NbTasks: 1}); err != nil {
		panic("zk: multi-exponentiation: " + err.Error()) // only lengths that differ fail
	}
	if negative {
		sum.Neg(&sum)
	}
	s.g1, s.g2 = append(s.g1, sum), append(s.g2, *g2)
}
