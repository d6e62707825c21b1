package chain

import (
	"context"

	"statnet/chain/internal/ledger"
)

// Source is a verifier that a [Follower] reads from. It is not trusted: the
// Follower verifies everything it returns.
type Source interface {
	ledger.Source
	// Feed calls got with each new quorum-cosigned note, starting with one that
	// covers more than size leaves, until got returns an error or ctx ends.
	Feed(ctx context.Context, size uint64, got func(size uint64, note []byte) error) error
}
