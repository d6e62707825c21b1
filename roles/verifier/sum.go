package verifier

import (
	"fmt"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/validate"
	"statnet/crypto/he"
)

// runningSum is the sum of the valid answers that have arrived for a query. A list usually includes
// exactly those, so that none has to be read from disk again.
type runningSum struct {
	mu  sync.Mutex
	sum *he.Sum              // nil if it is empty; guarded by mu
	ids map[record.Hash]bool // of the answers in sum; guarded by mu
}

// addToRunningSum adds a valid answer, unless the running sum has it already.
func (b *inbox) addToRunningSum(id record.Hash, blobs [][]byte) (err error) {
	if b.q.Trend() || len(blobs) == 0 {
		return nil
	}
	r := &b.running
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ids[id] {
		return nil
	}
	if r.sum == nil {
		if r.sum, err = b.v.HE.NewSum(b.q.KeyGeneration, fsm.K); err != nil {
			return err
		}
		r.ids = map[record.Hash]bool{}
	}
	r.ids[id] = true
	if err = validate.AddTo(r.sum, b.q, blobs); err != nil {
		r.sum, r.ids = nil, nil // it may have a part of the answer
	}
	return err
}

// partOf returns a copy of the running sum and those of the distinct ids that it lacks. It returns nil
// and all ids if the sum is empty or has any other answer.
func (r *runningSum) partOf(ids []record.Hash) (sum *he.Sum, rest []record.Hash) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rest = slices.DeleteFunc(slices.Clone(ids), func(id record.Hash) bool { return r.ids[id] })
	if r.sum == nil || len(ids)-len(rest) != len(r.ids) {
		return nil, ids
	}
	return r.sum.Clone(), rest
}

// sumOf returns the sum of the stored, valid answers with the given distinct ids.
func (b *inbox) sumOf(ids []record.Hash) (sum *he.Sum, err error) {
	if sum, ids = b.running.partOf(ids); sum == nil {
		if sum, err = b.v.HE.NewSum(b.q.KeyGeneration, fsm.K); err != nil {
			return nil, err
		}
	}
	for _, id := range ids {
		item, err := b.v.Answers.Get(b.q.ID, id)
		if err == nil {
			err = validate.AddTo(sum, b.q, item.Blobs)
		}
		if err != nil {
			return nil, fmt.Errorf("add answer %x: %w", id[:8], err)
		}
	}
	return sum, nil
}
