//go:build !next

package fsm

// Version is the newest ledger protocol version that this build implements. GENESIS names a
// ledger's first version, and a ROSTER of kind 2 upgrades it. A leaf is always validated under the
// version in force at its index. Stored fields and JSON output call the version "rules".
const Version = 7
