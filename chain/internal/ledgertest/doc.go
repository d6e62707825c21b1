// Package ledgertest holds the helpers that the tests of chain, chain/consensus
// and chain/internal/ledger share. It is not under test/, because packages there
// cannot import chain/internal.
package ledgertest
