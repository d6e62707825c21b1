package ledger

import (
	"context"
	"fmt"
	"time"

	"statnet/chain/merkle"
	"statnet/chain/note"
)

// Every node that lags copies leaves in the same way. It takes them from any
// verifier, and checks each chunk by a consistency proof against a checkpoint.
// What differs is why that checkpoint is trusted:
//
//	follower  a quorum's cosignatures                      ─▶ into its copy, chunk by chunk
//	restore   the same, or f+1 verifiers report its root   ─▶ staging file ─▶ the ledger, all at once
//	repair    cosignatures, checked after the rosters      ─▶ staging file ─▶ a new ledger.db
//	upgrade   it is not; every leaf must be valid          ─▶ staging file ─▶ the ledger, at the next start

// CallTimeout is the timeout of a call that may cost the peer much work.
const CallTimeout = 10 * time.Second

// Source serves leaves and proofs. Nothing that it returns is trusted.
type Source interface {
	// Entries returns at most max leaves, starting at index from. It may return
	// fewer.
	Entries(ctx context.Context, from uint64, max int) ([][]byte, error)
	// Consistency returns the consistency proof between the tree sizes from and
	// to.
	Consistency(ctx context.Context, from, to uint64) ([][]byte, error)
}

// FetchLeaves returns one or more unverified leaves from src, starting at index
// from and stopping before index end.
func FetchLeaves(ctx context.Context, src Source, from, end uint64) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	want := int(min(end-from, MaxEntries))
	leaves, err := src.Entries(ctx, from, want)
	if err != nil {
		return nil, fmt.Errorf("get leaves from %d: %w", from, err)
	}
	if len(leaves) == 0 || len(leaves) > want {
		return nil, fmt.Errorf("get leaves from %d: got %d, want 1 to %d", from, len(leaves), want)
	}
	return leaves, nil
}

// FetchProvenLeaves fetches the next leaves after tree and verifies that tree,
// extended by them, is a prefix of cp. It does not modify tree.
func FetchProvenLeaves(ctx context.Context, src Source, tree merkle.Frontier, cp note.Checkpoint) ([][]byte, error) {
	leaves, err := FetchLeaves(ctx, src, tree.Size(), cp.Size)
	if err != nil {
		return nil, err
	}
	tree = tree.Clone()
	for _, leaf := range leaves {
		tree.Append(merkle.LeafHash(leaf))
	}
	return leaves, VerifyPrefix(ctx, src, tree.Size(), tree.Root(), cp)
}

// VerifyPrefix verifies that the tree with the given size and root is a prefix
// of cp, using a consistency proof from src. An invalid proof yields
// [merkle.ErrProof].
func VerifyPrefix(ctx context.Context, src Source, size uint64, root merkle.Hash, cp note.Checkpoint) error {
	if size == cp.Size {
		if root != cp.Root {
			return fmt.Errorf("root of %d leaves: %w", size, merkle.ErrProof)
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	bs, err := src.Consistency(ctx, size, cp.Size)
	if err != nil {
		return fmt.Errorf("get consistency of %d to %d leaves: %w", size, cp.Size, err)
	}
	proof, err := ParseHashes(bs)
	if err != nil {
		return err
	}
	return merkle.VerifyConsistency(size, cp.Size, root, cp.Root, proof)
}
