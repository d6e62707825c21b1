package ceremony

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/mpcsetup"
)

// update holds the factors by which a contribution or a beacon multiplies the secrets of a phase, and a proof of knowledge
// for each (ePrint 2017/1050, section 3.7). The index of a factor separates its proof from the others.
type update struct {
	challenge Hash
	factors   fr.Vector
	proofs    []mpcsetup.UpdateProof
}

// challengeOf returns the challenge of the proofs in a file. It binds them to everything before them and, by the file's name,
// to their author and circuit.
func challengeOf(previous Hash, name string) Hash {
	return hashFields("statnet/v1/ceremony/challenge", previous[:], []byte(name))
}

// randomUpdate draws n secret factors. They are never stored, and are lost when the process exits.
func randomUpdate(n int, challenge Hash) update { return newUpdate(make(fr.Vector, n), challenge) }

// beaconUpdate derives n public factors from a beacon and the last contribution. They must not depend on a later entry's
// hash: the last contributor to reveal its nonce could try many signatures, and so choose among the results.
func beaconUpdate(n int, beacon []byte, last File) update {
	factors := mpcsetup.BeaconContributions(last.SHA256[:], []byte("statnet/v1/ceremony/beacon-factors"), beacon, n)
	return newUpdate(factors, challengeOf(last.SHA256, beaconFile))
}

// newUpdate proves knowledge of the factors, and first replaces each zero by a random value. The proofs are a function of the
// factors and the challenge.
func newUpdate(factors fr.Vector, challenge Hash) update {
	u := update{challenge, factors, make([]mpcsetup.UpdateProof, len(factors))}
	for i := range factors {
		u.proofs[i] = mpcsetup.UpdateValues(&factors[i], challenge[:], byte(i))
	}
	return u
}

// multiplied states that next is previous times a proof's factor.
func multiplied(previous, next any) mpcsetup.ValueUpdate {
	return mpcsetup.ValueUpdate{Previous: previous, Next: next}
}
