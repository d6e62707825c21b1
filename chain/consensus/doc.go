// Package consensus is a verifier's side of the ledger. It orders records with
// Raft, cosigns checkpoints, and repairs a damaged data directory. Only
// roles/verifier imports it; all other roles read the ledger with package chain,
// whose comment defines the terms.
//
//	Submit ─▶ leader ─Raft─▶ state machine (chain/fsm) ─▶ ledger.db ─▶ acknowledged
//	                                   │ CUT, posted by the leader
//	                                   ▼
//	      checkpoint ─▶ signer.journal ─▶ cosignature ─▶ peers ─▶ note with a quorum
//
// Raft only orders records and is not Byzantine fault tolerant: one verifier's
// key is enough to rewrite a follower's Raft log. A [Node] therefore stores what
// it has applied and signed, and permanently stops voting and signing if that
// is contradicted.
//
// The package reads the time only through [Config.Now], and no result depends
// on map order or randomness. It leaves the validation of records to chain/fsm,
// and of proofs and ciphertexts to roles/verifier. The legacy*.go files upgrade
// a ledger of protocol version 1 to 4. chain/DESIGN.md gives the reasons for the
// design.
package consensus
