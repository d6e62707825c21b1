// Package zk proves, without showing a heartbeat, that what leaves a gateway or
// a server follows from what was committed before, and verifies such proofs.
//
//	beats of an epoch ──ProveEpoch──▶ Com_old → Com_new          (SAMPLE)
//	committed states  ──ProveAnswer─▶ ciphertext of their sums   (ANSWER)
//	sub-key           ──ProveKeyShare▶ its public part           (KEYGEN)
//	sub-keys, opening ──ProveKeySwitch▶ key-switch share         (KEYSWITCH)
//	                                        │ 196 or 228 bytes
//	                                        ▼
//	ledger ──statement──▶ Verify, VerifyBatch ──▶ verdict
//
// Proofs are Groth16 over BN254 (ePrint 2016/260) with commitments to witness
// values (LegoSNARK, ePrint 2019/142; BSB22). gnark compiles the circuits and
// verifies; the prover is this package's, and is tested against gnark's.
//
// The package imports only its own msm: it takes residues, small integers and
// bytes. It does not know the ledger: that a statement is the right one (the
// head of the chain, the certified ciphertext, the current key) is for the
// caller to look up, never to be taken from the prover. It does not prove that
// beats come from a heart, nor that none was left out; docs/security.md lists the rest.
package zk
