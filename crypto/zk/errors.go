package zk

import "errors"

// Errors of this package. Neither they nor the errors that wrap them contain
// witness values.
var (
	// ErrEncoding reports bytes that are not the canonical encoding of a proof,
	// a state or a manifest.
	ErrEncoding = errors.New("encoding is not canonical")
	// ErrStatement reports a malformed statement, such as an epoch out of
	// order, an unreduced residue or a duplicate patient.
	ErrStatement = errors.New("statement is not admissible")
	// ErrProof reports a proof that is invalid for its statement.
	ErrProof = errors.New("proof does not verify")
	// ErrReencrypt reports a ciphertext whose quotient by Q is outside the
	// proven range, which happens with probability about 2e-13. The caller must
	// destroy it unpublished and encrypt again.
	ErrReencrypt = errors.New("ciphertext cannot be proven, encrypt again")
	// ErrTooLarge reports a sum that does not fit its limbs: 48 bits for a
	// value, 24 for a bin. The gateway then declines the query.
	ErrTooLarge = errors.New("sum does not fit its limbs")
	// ErrWitness reports a witness that does not satisfy the statement. It
	// gives no detail, because the witness is patient data or a secret key.
	ErrWitness = errors.New("witness does not satisfy the statement")
	// ErrKeys reports proving or verifying keys that must not be used, because
	// a hash differs, a phase of the trusted setup was skipped, or a circuit
	// compiled to different constraints.
	ErrKeys = errors.New("proof keys are refused")
	// ErrNoProver reports a circuit whose proving key Load was not asked to
	// load.
	ErrNoProver = errors.New("proving key is not loaded")
)
