// Package store is a gateway's database of heartbeats, prefix sums, commitments and answers.
// Each gateway has one bbolt file, with one writer and one transaction of heartbeats a minute.
//
//	source ──Batch──▶ Buffer ──one flush a minute──▶ Append (one transaction, fsync)
//	                  (memory)                          │ beats · observed segments · gaps · ECG strips · source state
//	                                                    ▼ when the source's watermark passes an epoch's end
//	                                            CloseEpochs: scan the epoch's beats ▸ S_k = S_k−1 + contribution
//	                                                    │
//	                                                    ├──▶ Notes: its pauses, and the secret of its commitment
//	                                                    ├──▶ Epoch: its intervals and gaps, for a proof ─▶ Commitment, Sample
//	query    [a,b) ──▶ Window = S_b−1 − S_a−1 ◀─────────┘ two look-ups, whatever the number of beats
//	                      └▶ answer: ciphertext and spent budget in one transaction, before it is sent
//
// [Store.Dump] writes the final rows that have changed since a [Mark], and a [Loader] makes a store from such dumps.
//
// A power cut loses at most the contents of the [Buffer], and never part of a transaction. Every
// row carries a CRC-32C over its location and its bytes, so a damaged or displaced row yields an
// [ErrDamaged] that names it. No checksum covers the name of a bucket: an optional bucket with a damaged
// name counts as absent, and reads then give other values without an error.
//
// Beats and segments are in Unix microseconds, and epochs in Unix seconds / 300. Ranges are half
// open.
//
// Commitments and proofs are opaque bytes here; the store only makes them durable in the
// required order. It does not detect beats, classify intervals (their flags do that), encrypt
// anything or enforce the policy.
package store
