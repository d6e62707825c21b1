package zk

import "math/big"

// Circuit names one of the five circuits. Each has its own proving and
// verifying key.
type Circuit string

// The circuits.
const (
	Epoch     Circuit = "epoch"     // state under ComNew = state under ComOld + one epoch of beats
	Answer4   Circuit = "answer4"   // ciphertext of the sums of 1 to 4 patients
	Answer16  Circuit = "answer16"  // ciphertext of the sums of 5 to 16 patients, or of the figures of 1 to 16
	KeyShare  Circuit = "keyshare"  // public part of a sub-key
	KeySwitch Circuit = "keyswitch" // key-switch share of a server
)

// Circuits lists all circuits in the order of their names in the documentation.
func Circuits() []Circuit { return []Circuit{Epoch, Answer4, Answer16, KeyShare, KeySwitch} }

// Size returns the exact number of bytes of a proof.
func (c Circuit) Size() int {
	if c == Epoch {
		return EpochProofSize
	}
	return ProofSize
}

// Sizes of an encoded proof in bytes.
const (
	EpochProofSize = 196
	ProofSize      = 228
)

// Bounds that the circuits enforce. A test checks that they equal those of
// package stat.
const (
	MinRR       = 200  // shortest accepted interval, ms
	MaxRR       = 3000 // longest accepted interval, ms
	MaxBeats    = 1280 // accepted beats in an epoch
	MaxRejected = 2047 // rejected beats in an epoch
	MaxObserved = 300  // observed seconds in an epoch, and its length
	MaxPauses   = 127  // pauses in an epoch

	minRhythmPairs   = 16  // of an analysable epoch
	minRhythmSeconds = 150 // observed in an analysable epoch

	NumBins     = 64  // bins of the histogram
	Opened      = 256 // coefficients of a plaintext that are ever decrypted
	MaxWindow   = 1 << 17
	MaxPatients = 16

	epochMillis = 1000 * MaxObserved
	maxEpoch    = 1<<24 - 1
	// maxHistogram bounds patients × epochs in a histogram query, so that no
	// 31-bit slot of a state difference overflows.
	maxHistogram = 1_677_721
)

// The BFV ciphertext moduli. A test checks that they equal those of package he.
const (
	q0 = 9007199254429697
	q1 = 9007199254364161
)

var (
	modulusQ = mustInt("81129638408408593701538410889217")
	deltaQ   = mustInt("302065524207076396187342") // floor(Q/t)
	foldT    = new(big.Int).Lsh(big.NewInt(1), 128)
)

// mustInt parses a compiled-in constant.
func mustInt(s string) *big.Int {
	v, ok := new(big.Int).SetString(s, 10)
	if !ok {
		panic("zk: constant is not a number")
	}
	return v
}

// Bounds on witness values. Package he samples within them.
const (
	maxError  = 21                 // |e| of the centred binomial distribution
	maxKeys   = 4                  // sub-keys in one share
	maxErrors = maxKeys * maxError // |e| of a sum of sub-keys
	rangeR    = 256                // quotients of a fresh encryption lie in [-128, 128): 8.49 sigma
	rangeRS   = 512                // quotients of a key-switch share, in [-256, 256)

	smudgeBits     = 72 // E0 in [-2^72, 2^72)
	smudgeLimbBits = 9  // E0 and the quotients of the opened coefficients, in limbs of table 0..511
	smudgeLimbs    = smudgeBits / smudgeLimbBits
)

var (
	negQ  = new(big.Int).Neg(modulusQ)
	negQT = new(big.Int).Mul(negQ, foldT)
)

// offset returns Q·r - e, which undoes the shifts of an error by e and of its
// quotient by r.
func offset(e, r int64) *big.Int {
	v := new(big.Int).Mul(modulusQ, big.NewInt(r))
	return v.Sub(v, big.NewInt(e))
}
