// Package chain gives every role a verified copy of the ledger: an append-only
// Merkle log of signed records, which verifiers order with Raft and authenticate
// with cosigned checkpoints. Package chain/consensus is the verifiers' side.
//
//	verifiers ─▶ note with a quorum ─▶ Follower ◀─ leaves and proofs from any Source
//	                     │                │
//	                     └───▶ Ticket ─▶ CheckTicket ─▶ the QUERY that it proves
//
// A record in the log is a leaf. A checkpoint is the log's size and Merkle root
// just after a CUT record, and a note is a checkpoint with cosignatures, one per
// line. A [Follower] accepts a note once q of the n verifiers have cosigned it.
// Because 2q > n + f, no two contradictory notes are accepted while at most f
// verifiers are Byzantine. If more are, a [ForkError] holds the evidence.
//
// The package also declares what other roles must know of a verifier: its
// errors, its status texts and the mark on its data directory. It leaves the
// validation of records to chain/fsm. DESIGN.md gives the reasons for the
// design.
package chain
