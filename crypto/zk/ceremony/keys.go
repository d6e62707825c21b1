package ceremony

import (
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/pedersen"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"

	"statnet/crypto/zk"
	"statnet/crypto/zk/msm"
)

// assemble arranges a circuit's wires and the result of phase 2 as gnark's keys, with γ = 1.
func (c circuit) assemble(w *wires, p *parameters) (zk.KeyPair, error) {
	pk, vk := &groth16.ProvingKey{Domain: *fft.NewDomain(c.domain())}, new(groth16.VerifyingKey)
	pk.G1.Alpha, pk.G1.Beta, pk.G1.Delta, pk.G2.Beta, pk.G2.Delta = w.alpha[0], w.beta[0], p.delta[0], w.beta2[0], p.secrets[0]
	pk.G1.Z, pk.G1.K = p.vectors[0][:c.domain()-1], p.vectors[0][c.domain()-1:]
	pk.G1.A, pk.InfinityA, pk.NbInfinityA = dropInfinity(w.a)
	pk.G1.B, pk.InfinityB, pk.NbInfinityB = dropInfinity(w.b)
	pk.G2.B, _, _ = dropInfinity(w.b2)

	vk.G1.Alpha, vk.G1.Beta, vk.G1.Delta = pk.G1.Alpha, pk.G1.Beta, pk.G1.Delta
	vk.G2.Beta, vk.G2.Gamma, vk.G2.Delta = pk.G2.Beta, generator2, pk.G2.Delta
	public, _ := c.partition()
	vk.G1.K = pick(w.k, public)
	lists := c.commitments()
	vk.PublicAndCommitmentCommitted = lists.GetPublicAndCommitmentCommitted(lists.CommitmentIndexes(), c.ccs.GetNbPublicVariables())
	for i, list := range lists.GetPrivateCommitted() {
		pk.CommitmentKeys = append(pk.CommitmentKeys, pedersen.ProvingKey{Basis: pick(w.k, list), BasisExpSigma: p.vectors[1+i]})
		vk.CommitmentKeys = append(vk.CommitmentKeys, pedersen.VerifyingKey{G: generator2, GSigmaNeg: *new(g2).Neg(&p.secrets[1+i])})
	}
	return zk.KeyPair{Proving: pk, Verifying: vk, Lagrange: w.lagrange}, vk.Precompute()
}

// dropInfinity returns the finite points, and marks and counts the others.
func dropInfinity[P msm.Point](points []P) (finite []P, marks []bool, count uint64) {
	var infinity P
	marks = make([]bool, len(points))
	for i := range points {
		marks[i] = points[i] == infinity
	}
	finite = slices.DeleteFunc(slices.Clone(points), func(p P) bool { return p == infinity })
	return finite, marks, uint64(len(points) - len(finite))
}
