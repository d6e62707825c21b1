// Package chain implements the ledger: an append-only Merkle log of signed
// records, which verifiers order with Raft and authenticate with cosigned
// checkpoints.
//
//	Submit ─▶ leader ─Raft─▶ state machine (chain/fsm) ─▶ ledger.db ─▶ acknowledged
//	                                   │ CUT, posted by the leader
//	                                   ▼
//	      checkpoint ─▶ signer.journal ─▶ cosignature ─▶ peers ─▶ note with a quorum
//	                                                                  │
//	                  Follower ◀── verified leaves from any verifier ─┴─▶ ticket
//
// A [Node] is a verifier's replica, and a [Follower] is the verified copy that
// every other role reads. A record in the log is a leaf. A checkpoint is the
// log's size and Merkle root just after a CUT record, and a note is a
// checkpoint with cosignatures, one per line. Readers accept a note once q of
// the n verifiers have cosigned it. Because 2q > n + f, no two contradictory
// notes are accepted while at most f verifiers are Byzantine.
//
// Raft only orders records and is not Byzantine fault tolerant: one verifier's
// key is enough to rewrite a follower's Raft log. A Node therefore stores what
// it has applied and signed, and permanently stops voting and signing if that
// is contradicted.
//
// The package reads the time only through [Config.Now], and no result depends
// on map order or randomness. It leaves the validation of records to chain/fsm,
// and of proofs and ciphertexts to roles/verifier. DESIGN.md gives the reasons
// for the design.
package chain
