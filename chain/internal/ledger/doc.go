// Package ledger holds what chain.Follower and consensus.Node share. A [Ledger]
// stores leaves with their Merkle tree and the state that they produce. A
// [Replica] adds the lock, the rosters and the newest cosigned note.
// [FetchProvenLeaves] copies leaves from a verifier that is not trusted.
//
// The package does not decide which leaves to append. Its two users do, and they
// keep their Replica in an unexported field, so that no role can write to it.
package ledger
