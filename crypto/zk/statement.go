package zk

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// Residues is a polynomial in the coefficient domain, each residue canonical:
// below its prime.
type Residues struct{ Q0, Q1 []uint64 }

// Proof is an encoded proof: EpochProofSize or ProofSize bytes.
type Proof []byte

// Statement is one of EpochStatement, AnswerStatement, KeyShareStatement and
// KeySwitchStatement.
type Statement interface {
	// circuit returns the circuit that proves the statement.
	circuit() Circuit
	// bind runs the out-of-circuit checks, which fail with ErrStatement, and
	// binds the statement to the verifying key with the given digest.
	bind(sh shape, vk [32]byte) (publicInputs, error)
}

// publicInputs returns every public input of the circuit in the order of its
// declaration, in a fresh slice. With gamma nil the evaluations at gamma, which
// are in no committed list, are zero and cost nothing.
type publicInputs func(gamma *fr.Element) []fr.Element

// Item is one proof of a batch.
type Item struct {
	Statement Statement
	Proof     Proof
}

// EpochStatement asserts that the state under ComNew is the state under ComOld
// plus at most MaxBeats accepted beats of Epoch, with every RR in [MinRR,
// MaxRR] and increasing times inside the epoch. What [EpochInput] calls declared
// is only shown to lie within bounds.
//
// The caller must check that the pseudonym is enrolled at this gateway, that
// (EpochOld, ComOld) is the head of its accepted chain (initially 0 and
// [GenesisCommitment]), and that Epoch has ended by ledger time.
type EpochStatement struct {
	Origin    string // of the ledger
	Gateway   string // path of the gateway
	Pseudonym [16]byte
	ComOld    [32]byte
	ComNew    [32]byte
	EpochOld  uint32
	Epoch     uint32 // Unix seconds / 300; may skip epochs
}

// EpochWitness is the gateway's secret input for an [EpochStatement].
type EpochWitness struct {
	Old   State
	Input EpochInput
}

// AnswerStatement asserts that C1 and the first Opened coefficients of C0 are a BFV encryption,
// under the public key and with short randomness, of the selected sums of the differences of the
// committed states, in the layout of [Plaintext]. The legacy circuits prove all of C0.
//
// A patient whose window is split by suppression appears once for each remaining stretch. With the
// patients' figures she may appear only once.
//
// The caller must look up Start and End of every stretch, derive Sel from the query, and parse the
// ciphertext whose digest the ledger holds. It must see to three more things:
//
//   - The sums of all intervals lack the epochs that a legacy circuit has proven, and the rhythm
//     lacks those of System1. The statement cannot tell that its window has such epochs.
//   - No other statement of a query for the patients' figures may have one of these patients.
//   - Those figures may describe fewer patients than the statement names; see figures.go.
type AnswerStatement struct {
	Origin     string
	QueryID    [32]byte
	Gateway    string
	PKID       [32]byte // of the collective key; binds parameters and key generation
	Part       uint16
	From, To   uint64     // epochs, half open
	Pseudonyms [][16]byte // sorted, 1 to MaxPatients
	Sel        uint64     // as stat.Selection; System1 knows bits 0 to 15
	Start, End [][32]byte // commitments, one per pseudonym; genesis: GenesisCommitment
	Ciphertext [32]byte   // digest
	C0, C1     Residues   // C0 has Opened coefficients, and all of them for a legacy circuit
	PublicKey  *PublicKey
}

// AnswerWitness is the randomness of the ciphertext and the opened states.
type AnswerWitness struct {
	U, E0, E1  []int8
	M          []uint16 // Opened limbs
	Start, End []State  // one per pseudonym; genesis: the zero State

	Cells []CellSums // of a profile, open or not: they add up to the window
}

// KeyShareStatement asserts that B = E - A·S modulo Q and X^N+1, with S ternary
// and |E| <= 21.
//
// The caller must check that CRS, A and B are the revealed values.
type KeyShareStatement struct {
	Origin        string
	ParamsID      [32]byte
	KeyGeneration uint64
	Set           uint16 // servers that hold the sub-key, as a mask
	CRS           [32]byte
	A, B          Residues
}

// KeyShareWitness is a sub-key and its error.
type KeyShareWitness struct{ S, E []int8 }

// KeySwitchStatement asserts that a threshold decryption share is well formed:
// H1 = AQ·V + E', H0 = (C1·Sigma + BQ·V + E0)[0..K) and B[0..K) = (E - A·Sigma)[0..K)
// modulo Q and X^N+1, with |Sigma| <= 4, |E| <= 256, V ternary, |E'| <= 21 and
// -2^72 <= E0 < 2^72. The legacy circuit proves all of B, with |E| <= 84.
//
// The caller must recompute B from the accepted sub-keys that this server owns
// and C1 from the certified ciphertexts, and check the querier's key (AQ, BQ)
// against the digest in the query.
//
// K coefficients of B determine Sigma only if A is the expansion of the common
// random string, and every sub-key's own proof has been verified. The caller must
// therefore never take A from a message or a receipt. AQ must be the expansion of
// a seed, too, or the querier could choose it so that shares cannot be proven.
type KeySwitchStatement struct {
	Origin string
	Octx   [32]byte // context of the decryption
	Server uint16   // 1..n
	Share  [32]byte // digest of the encoded share
	A, B   Residues
	AQ, BQ Residues
	C1, H1 Residues
	H0     Residues // Opened coefficients
}

// KeySwitchWitness is the server's secret input for a [KeySwitchStatement]. The
// errors E, E' and E0 follow from it and the statement.
type KeySwitchWitness struct {
	Sigma []int8 // sum of the owned sub-keys
	V     []int8 // ternary
}
