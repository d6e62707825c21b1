package verifier

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// replayCache holds the ciphertext digests of the answers before one query. Without proofs nothing
// else binds an answer to its query, and two sums that share a ciphertext would disclose their
// difference.
type replayCache struct {
	mu     sync.Mutex
	query  record.Hash                   // zero while lists are lacking; guarded by mu
	byList map[record.Hash][]record.Hash // guarded by mu
	count  map[record.Hash]int           // how often each digest is in byList; guarded by mu
}

// isReplay reports whether an answer to q repeats a ciphertext of an earlier answer. It cannot see
// lists whose retention has expired. The servers cover those: they decrypt no ciphertext twice.
func (v *Verifier) isReplay(ctx context.Context, q *fsm.Query, a *record.Answer) (bool, error) {
	if q.Proven() || q.Course() { // these answers are bound to their query
		return false, nil
	}
	c := &v.replays
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.query != q.ID {
		if err := v.loadListsBefore(ctx, q); err != nil {
			return false, err
		}
	}
	return slices.ContainsFunc(a.Ciphertexts(), func(d record.Hash) bool { return c.count[d] > 0 }), nil
}

// loadListsBefore makes the cache hold exactly the lists before q. The caller holds its lock.
func (v *Verifier) loadListsBefore(ctx context.Context, q *fsm.Query) error {
	var lists []record.Hash
	v.Ledger.View(func(s *fsm.State) {
		lists = s.AnswerLists(q.KeyGeneration, q.Leaf, uint64(max(s.LedgerTime()-v.KeepAnswers.Milliseconds(), 0)))
	})
	c := &v.replays
	c.query = record.Hash{}
	c.keepOnly(lists)
	for _, list := range lists {
		if _, isHeld := c.byList[list]; isHeld {
			continue
		}
		digests, err := v.ciphertextsOf(ctx, list)
		if err != nil {
			return err
		}
		c.byList[list] = digests
		for _, d := range digests {
			c.count[d]++
		}
	}
	c.query = q.ID
	return nil
}

// keepOnly drops all other lists. The caller holds mu.
func (c *replayCache) keepOnly(lists []record.Hash) {
	kept := map[record.Hash][]record.Hash{}
	for _, list := range lists {
		if digests, isHeld := c.byList[list]; isHeld {
			kept[list] = digests
			delete(c.byList, list)
		}
	}
	for _, digests := range c.byList {
		for _, d := range digests {
			if c.count[d]--; c.count[d] == 0 {
				delete(c.count, d)
			}
		}
	}
	if c.byList = kept; c.count == nil {
		c.count = map[record.Hash]int{}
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
