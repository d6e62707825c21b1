// Package backup reads and writes what outlasts a machine: a node's backup file, a [MachineFile], and the backup folder of a ward.
//
//	DIR/statnet-backup/
//	  ward.age       names the ledger         backup key     written by up, repaired by the issuer
//	  keys.age       the computer's nodes     passphrase     written by up, repaired by the issuer
//	  keys-copy.age  keys.age once more       backup key     written by up, repaired by the issuer
//	  ledger/        records, lists, packs    backup key     written by the issuer
//	  proofs/        the public proof keys    not encrypted  written by the issuer
//	  deposits/      each gateway's rows      deposit key    stored by the issuer, which cannot open them
//
// The backup key is in keys.age, so the passphrase opens everything but the deposits. No verifier is restored from a
// snapshot of its own files, which could lack a signature that it has given. A [Rebuild] takes the longest ledger that the
// folder and the surviving nodes prove, and all verifiers start from that.
//
// In any other cluster the folder is in a node's data directory, and has only deposits.
//
// A gateway decides whether a new series of its deposits may begin. This package then deletes the
// former series. It also deletes the deposits of removed gateways and former keys, after 30 days.
package backup
