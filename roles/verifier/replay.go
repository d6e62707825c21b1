package verifier

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// replayCache holds the ciphertext digests of earlier answers. Without proofs nothing else binds an
// answer to its query, and two sums that share a ciphertext would disclose their difference. The
// cache changes only for a newer query or another key, and serves the older open queries too.
type replayCache struct {
	mu         sync.Mutex
	generation uint64                   // of the lists' key; guarded by mu
	before     uint64                   // every list below this leaf is held; guarded by mu
	lists      map[uint64][]record.Hash // the digests, by their list's leaf; guarded by mu
	leaves     map[record.Hash][]uint64 // the inverse; guarded by mu
}

// isReplay reports whether an answer to q repeats a ciphertext of an earlier answer. It cannot see
// lists whose retention has expired. The servers cover those: they decrypt no ciphertext twice.
func (v *Verifier) isReplay(ctx context.Context, q *fsm.Query, a *record.Answer) (bool, error) {
	if q.Proven() || q.Trend() { // these answers are bound to their query
		return false, nil
	}
	c := &v.replays
	c.mu.Lock()
	defer c.mu.Unlock()
	if q.KeyGeneration != c.generation || q.Leaf > c.before {
		if err := v.loadListsBefore(ctx, q); err != nil {
			return false, err
		}
	}
	isEarlier := func(leaf uint64) bool { return leaf < q.Leaf }
	return slices.ContainsFunc(a.Ciphertexts(), func(d record.Hash) bool { return slices.ContainsFunc(c.leaves[d], isEarlier) }), nil
}

// loadListsBefore makes the cache hold exactly the lists before q. The caller holds its lock.
func (v *Verifier) loadListsBefore(ctx context.Context, q *fsm.Query) error {
	var lists []fsm.AnswerList
	v.Ledger.View(func(s *fsm.State) {
		lists = s.AnswerLists(q.KeyGeneration, q.Leaf, uint64(max(s.LedgerTime()-v.KeepAnswers.Milliseconds(), 0)))
	})
	c := &v.replays
	c.generation, c.before = q.KeyGeneration, 0
	c.keepOnly(lists)
	for _, list := range lists {
		if _, isHeld := c.lists[list.Leaf]; isHeld {
			continue
		}
		digests, err := v.ciphertextsOf(ctx, list.Digest)
		if err != nil {
			return err
		}
		c.lists[list.Leaf] = digests
		for _, d := range digests {
			c.leaves[d] = append(c.leaves[d], list.Leaf)
		}
	}
	c.before = q.Leaf
	return nil
}

// keepOnly drops all other lists. The caller holds mu.
func (c *replayCache) keepOnly(lists []fsm.AnswerList) {
	if c.lists == nil {
		c.lists, c.leaves = map[uint64][]record.Hash{}, map[record.Hash][]uint64{}
	}
	isKept := map[uint64]bool{}
	for _, list := range lists {
		isKept[list.Leaf] = true
	}
	for leaf, digests := range c.lists {
		if isKept[leaf] {
			continue
		}
		delete(c.lists, leaf)
		for _, d := range digests {
			c.leaves[d] = slices.DeleteFunc(c.leaves[d], func(l uint64) bool { return l == leaf })
			if len(c.leaves[d]) == 0 {
				delete(c.leaves, d)
			}
		}
	}
}

// ciphertextsOf returns the ciphertext digests of all answers in a list, including excluded ones.
func (v *Verifier) ciphertextsOf(ctx context.Context, digest record.Hash) ([]record.Hash, error) {
	data, err := v.findBlob(ctx, digest, record.MaxReplies, v.peerIDs()...)
	if err != nil {
		return nil, err
	}
	lines, err := record.DecodeReplies(data)
	if err != nil {
		return nil, fmt.Errorf("list %x: %w", digest[:8], err)
	}
	var out []record.Hash
	for _, line := range lines {
		for _, leaf := range line.Answers {
			e, err := record.Decode(leaf)
			if a, ok := e.Payload.(*record.Answer); err == nil && ok {
				out = append(out, a.Ciphertexts()...)
			}
		}
	}
	return out, nil
}
