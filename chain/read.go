package chain

import (
	"fmt"

	"statnet/chain/merkle"
	"statnet/chain/record"
)

// Entries returns applied leaves, which may not be cosigned yet, starting at
// index from. It returns at most max leaves, and no more than 1,000 or 1 MiB.
func (n *Node) Entries(from uint64, max int) ([][]byte, error) { return n.ledger.entries(from, max) }

// Root returns the Merkle root of the first size leaves.
func (n *Node) Root(size uint64) ([]byte, error) {
	if err := n.checkSize(size); err != nil {
		return nil, err
	}
	root, err := n.ledger.root(size)
	return root[:], err
}

// Consistency returns the consistency proof between the tree sizes from and to.
func (n *Node) Consistency(from, to uint64) ([][]byte, error) {
	if err := n.checkSize(to); err != nil {
		return nil, err
	}
	p, err := merkle.ProveConsistency(from, to, n.ledger)
	return hashesToBytes(p), err
}

func (n *Node) checkSize(size uint64) error {
	if own := n.Size(); size > own {
		return fmt.Errorf("ledger has %d leaves, want %d: %w", own, size, ErrNotFound)
	}
	return nil
}

// Ticket returns the encoded [Ticket] that proves to gateways and servers that
// a query is registered (query step Q2). It returns [ErrNotCosigned] until a
// checkpoint covers the QUERY.
func (n *Node) Ticket(queryID record.Hash) ([]byte, error) {
	n.mu.RLock()
	q, ok := n.ledger.state.Query(queryID)
	newest := n.newest
	n.mu.RUnlock()
	if !ok {
		return nil, fmt.Errorf("ticket of query %x: %w", queryID[:8], ErrNotFound)
	}
	if q.Leaf >= newest.Size {
		return nil, fmt.Errorf("ticket of query %x at leaf %d, checkpoint %d: %w", queryID[:8], q.Leaf, newest.Size, ErrNotCosigned)
	}
	leaf, err := n.ledger.leaf(q.Leaf)
	if err != nil {
		return nil, fmt.Errorf("ticket of query %x: %w", queryID[:8], err)
	}
	proof, err := merkle.ProveInclusion(q.Leaf, newest.Size, n.ledger)
	if err != nil {
		return nil, fmt.Errorf("ticket of query %x: %w", queryID[:8], err)
	}
	return Ticket{Leaf: leaf, Index: q.Leaf, Proof: proof, Note: newest.Note}.Marshal()
}

// recordHashes converts a proof to the hash type that records use.
func recordHashes(hs []merkle.Hash) []record.Hash {
	out := make([]record.Hash, len(hs))
	for i := range hs {
		out[i] = hs[i]
	}
	return out
}

func hashesToBytes(hs []merkle.Hash) [][]byte {
	out := make([][]byte, len(hs))
	for i := range hs {
		out[i] = hs[i][:]
	}
	return out
}

// parseHashes is the inverse of hashesToBytes for untrusted input.
func parseHashes(bs [][]byte) ([]merkle.Hash, error) {
	out := make([]merkle.Hash, len(bs))
	for i, b := range bs {
		if len(b) != merkle.HashSize {
			return nil, fmt.Errorf("proof hash of %d bytes: %w", len(b), merkle.ErrProof)
		}
		out[i] = merkle.Hash(b)
	}
	return out, nil
}
