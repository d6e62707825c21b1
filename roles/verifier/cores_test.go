package verifier

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"statnet/chain/record"
	"statnet/crypto/zk"
)

// stuckChecker blocks until it is released.
type stuckChecker struct{ entered, leave chan struct{} }

// VerifyBatch implements Checker.
func (c stuckChecker) VerifyBatch(context.Context, record.Hash, []zk.Item) ([]int, error) {
	c.entered <- struct{}{}
	<-c.leave
	return nil, nil
}

// The verifiers of one process share its cores: a demonstration has three.
func TestVerifiersShareTheCores(t *testing.T) {
	first, second := newVerifierUnderTest(t), newVerifierUnderTest(t)
	stuck := stuckChecker{make(chan struct{}), make(chan struct{})}
	first.proofQueue.checker = stuck
	items := []zk.Item{{Proof: zk.Proof{1}}}
	var wg sync.WaitGroup
	for range cap(first.proofQueue.slots) {
		wg.Go(func() {
			if _, err := first.proofQueue.verify(t.Context(), record.Hash{}, items); err != nil {
				t.Error(err)
			}
		})
		<-stuck.entered
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for range 30 { // with a free place it would take that or leave, by chance
		if _, err := second.proofQueue.verify(ended, record.Hash{}, items); !errors.Is(err, context.Canceled) || second.calls > 0 {
			t.Errorf("check while every core is busy = %v, want %v", err, context.Canceled)
			break
		}
	}
	close(stuck.leave)
	wg.Wait()
}

// TestManyProofs checks that invalid proofs are identified correctly across batches.
func TestManyProofs(t *testing.T) {
	b := newVerifierUnderTest(t)
	items := make([]zk.Item, 2*batchSize+3)
	want := []int{0, batchSize - 1, batchSize, 2 * batchSize, 2*batchSize + 2}
	for i := range items {
		items[i].Proof = zk.Proof{'p'}
	}
	for _, i := range want {
		items[i].Proof = zk.Proof{'x'}
	}
	if got, err := b.proofQueue.verify(t.Context(), record.Hash{}, items); err != nil || !slices.Equal(got, want) || b.calls != 3 {
		t.Errorf("wrong are %v, %v, after %d checks; want %v after 3", got, err, b.calls, want)
	}
}
