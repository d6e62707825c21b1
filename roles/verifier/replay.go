package verifier

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// replayCache holds the ciphertext digests of earlier answers, by the digest of their list. Without
// proofs nothing else binds an answer to its query, and two sums that share a ciphertext would
// disclose their difference.
type replayCache struct {
	mu     sync.Mutex
	byList map[record.Hash]map[record.Hash]bool
}

// isReplay reports whether an answer to q repeats a ciphertext of an earlier answer. It cannot see
// lists whose retention has expired. The servers cover those: they decrypt no ciphertext twice.
func (v *Verifier) isReplay(ctx context.Context, q *fsm.Query, a *record.Answer) (replay bool, err error) {
	if q.Proven() || q.Course() { // these answers are bound to their query
		return false, nil
	}
	var lists []record.Hash
	v.Ledger.View(func(s *fsm.State) {
		lists = s.AnswerLists(q.KeyGeneration, q.Leaf, uint64(max(s.LedgerTime()-v.KeepAnswers.Milliseconds(), 0)))
	})
	v.replays.mu.Lock()
	defer v.replays.mu.Unlock()
	cached := map[record.Hash]map[record.Hash]bool{}
	for _, digest := range lists {
		if cached[digest] = v.replays.byList[digest]; cached[digest] == nil {
			if cached[digest], err = v.ciphertextsOf(ctx, digest); err != nil {
				return false, err
			}
		}
		replay = replay || slices.ContainsFunc(a.Ciphertexts(), func(d record.Hash) bool { return cached[digest][d] })
	}
	v.replays.byList = cached
	return replay, nil
}

// ciphertextsOf returns the ciphertext digests of all answers in a list, including excluded ones.
func (v *Verifier) ciphertextsOf(ctx context.Context, digest record.Hash) (map[record.Hash]bool, error) {
	data, err := v.findBlob(ctx, digest, record.MaxReplies, v.peerIDs()...)
	if err != nil {
		return nil, err
	}
	lines, err := record.DecodeReplies(data)
	if err != nil {
		return nil, fmt.Errorf("list %x: %w", digest[:8], err)
	}
	out := map[record.Hash]bool{}
	for _, line := range lines {
		for _, leaf := range line.Answers {
			e, err := record.Decode(leaf)
			if a, ok := e.Payload.(*record.Answer); err == nil && ok {
				for _, d := range a.Ciphertexts() {
					out[d] = true
				}
			}
		}
	}
	return out, nil
}
