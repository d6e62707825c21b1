// Package zk implements the zero-knowledge proofs that a gateway's or server's
// output is consistent with its earlier commitments. No proof reveals a
// heartbeat or a secret key.
//
//	beats of an epoch ──ProveEpoch──▶ Com_old → Com_new          (SAMPLE)
//	committed states  ──ProveAnswer─▶ ciphertext of their sums   (ANSWER)
//	sub-key           ──ProveKeyShare▶ its public part           (KEYGEN)
//	sub-keys, sum     ──ProveKeySwitch▶ key-switch share         (KEYSWITCH)
//	                                        │ 196 or 228 bytes
//	                                        ▼
//	ledger ──statement──▶ Verify, VerifyBatch ──▶ verdict
//
// Proofs are Groth16 over BN254 (ePrint 2016/260) with commitments to witness
// values (LegoSNARK, ePrint 2019/142; BSB22). gnark compiles the circuits and
// verifies proofs. The prover is this package's own and is tested against
// gnark's.
//
// Groth16 needs a trusted setup for each circuit. Package ceremony runs it as a
// multi-party computation, [Insecure] runs it on one machine for tests, and
// [Load] reads the resulting proving and verifying keys.
//
// The package takes residues, small integers and bytes, and imports nothing of
// statnet but msm. It does not know the ledger. The caller must build each
// statement from the ledger (the head of the commitment chain, the certified
// ciphertext, the current key) and never take it from the prover. The proofs
// show neither that beats come from a heart nor that none was omitted;
// docs/security.md has the threat model.
package zk
