// Package ceremony implements the multi-party trusted setup for a network's
// Groth16 proving and verifying keys (Bowe, Gabizon, Miers, ePrint 2017/1050;
// the arithmetic is gnark's mpcsetup). All verifiers and servers contribute, so
// that none of them can forge proofs.
//
//	commit ──▶ phase 1 ───────▶ reveal ──▶ Seal ───────▶ phase 2 ───────▶ reveal ──▶ Seal ──▶ keys
//	(to a      (powers of tau,  (beacon    (starts of    (one file per    (beacon    (manifest,
//	 nonce)     one file each)   of phase 1) phase 2)     circuit each)    of phase 2) .pk, .vk)
//
// In every step but Seal, the contributors take turns in a fixed order. Each
// phase is finalised with a random beacon that the contributors generate by
// commit and reveal. The nonce that is revealed first is itself a commitment to
// the second.
//
// All state is in one directory, which passes from node to node. The transcript
// is a hash chain of signed entries. [Ceremony.Verify] replays it without any
// secret, so it is publicly verifiable at any later time.
//
// The keys are sound if at least one contributor was honest and erased its
// randomness (the toxic waste), so contribute in a process that then exits, on
// a machine that does not swap. Erasure cannot be verified. Proofs are
// zero-knowledge even if all contributors collude.
package ceremony

import "errors"

// Origin is the manifest's origin for keys that come from a ceremony.
const Origin = "ceremony"

// Errors to match with errors.Is.
var (
	// ErrTranscript reports a transcript or file that does not replay.
	ErrTranscript = errors.New("ceremony does not verify")
	// ErrTurn reports a step that is not due, or not due to this node.
	ErrTurn = errors.New("not this node's turn")
)
