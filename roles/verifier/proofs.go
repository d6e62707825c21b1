package verifier

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/zk"
)

// Checker checks proofs; *proofkeys.Store is one.
type Checker interface {
	// VerifyBatch returns the indices of the proofs that do not show their
	// statements under the keys of a manifest, ascending. The error means that
	// nothing was checked.
	VerifyBatch(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error)
}

// batchSize is how many proofs one worker takes at once: beyond 128 a batch
// gains little, and an answer waits no longer than one batch for a worker.
const batchSize = 128

// cores has a place for every batch that this process checks at once, however many
// verifiers it holds: a batch keeps one core busy.
var cores = make(chan struct{}, runtime.GOMAXPROCS(0))

// prover checks proofs for everybody at once: whoever finds a free core checks what waits, his
// own and others', so that many answers share one product of pairings.
type prover struct {
	checker Checker
	slots   chan struct{} // one for every batch that may be checked at once

	mu          sync.Mutex
	waiting     map[record.Hash][]*check // by manifest; guarded by mu
	generations map[uint64]*material     // by key generation; guarded by mu
}

// check is a proof on its way to an answer.
type check struct {
	zk.Item
	done chan struct{} // closed once bad and err are known
	bad  bool
	err  error
}

// material is what statements about a key generation rest on.
type material struct {
	keys.Material
	answer keys.AnswerKey
}

// verify returns the indices of the proofs that do not show their statements under the keys of
// a manifest, ascending. The error means that some were not checked: nothing may be concluded
// about any.
func (p *prover) verify(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error) {
	own := make([]*check, len(items))
	for i, item := range items {
		own[i] = &check{Item: item, done: make(chan struct{})}
	}
	p.mu.Lock()
	p.waiting[manifest] = append(p.waiting[manifest], own...)
	p.mu.Unlock()
	if len(own) > 0 {
		select {
		case p.slots <- struct{}{}:
			p.work(context.WithoutCancel(ctx), manifest) // others wait for it, too
			<-p.slots
		case <-own[len(own)-1].done:
		case <-ctx.Done():
		}
	}
	for i, c := range own {
		select {
		case <-c.done:
		case <-ctx.Done(): // who comes next checks what is left
			return nil, ctx.Err()
		}
		if c.bad {
			bad = append(bad, i)
		}
		err = cmp.Or(err, c.err)
	}
	return bad, err
}

// work checks what waits under the keys of a manifest.
func (p *prover) work(ctx context.Context, manifest record.Hash) {
	for {
		p.mu.Lock()
		all := p.waiting[manifest]
		some := all[:min(len(all), batchSize)]
		if p.waiting[manifest] = all[len(some):]; len(some) == 0 {
			delete(p.waiting, manifest)
		}
		p.mu.Unlock()
		if len(some) == 0 {
			return
		}
		items := make([]zk.Item, len(some))
		for i, c := range some {
			items[i] = c.Item
		}
		bad, err := p.checker.VerifyBatch(ctx, manifest, items)
		for _, i := range bad {
			some[i].bad = true
		}
		for _, c := range some {
			c.err = err
			close(c.done)
		}
	}
}

// material returns what is known of a key generation; it fetches the sub-keys once.
func (v *Verifier) material(ctx context.Context, generation uint64) (*material, error) {
	v.prover.mu.Lock()
	m := v.prover.generations[generation]
	v.prover.mu.Unlock()
	if m != nil {
		return m, nil
	}
	var k *fsm.Key
	v.Ledger.View(func(s *fsm.State) { k, _ = s.Key(generation) })
	if k == nil {
		return nil, fmt.Errorf("key generation %d is not in the ledger", generation)
	}
	made, err := keys.Read(ctx, v.HE, v.Cluster, k, v.blob)
	if err != nil {
		return nil, err
	}
	answer, err := keys.PrepareKey(made.Key)
	if err != nil {
		return nil, err
	}
	m = &material{made, answer}
	v.prover.mu.Lock()
	defer v.prover.mu.Unlock()
	v.prover.generations[generation] = m
	return m, nil
}
