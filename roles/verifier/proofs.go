package verifier

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/roles/node/clock"
)

// Checker verifies zero-knowledge proofs. *proofkeys.Store implements it.
type Checker interface {
	// VerifyBatch verifies items under the verifying keys of a manifest and returns the indices of
	// the invalid proofs in ascending order. An error means that nothing was verified.
	VerifyBatch(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error)
}

// batchSize is the most proofs that are verified together. Larger batches gain little, and an
// answer waits at most one batch for a free core.
const batchSize = 128

// cores is a semaphore for the batches that this process verifies concurrently. It is shared by all
// verifiers in the process, because each batch keeps one core busy.
var cores = make(chan struct{}, runtime.GOMAXPROCS(0))

// proofQueue verifies the proofs of concurrent callers in batches. The caller that obtains a core
// verifies all queued proofs, including those of other callers, so that many answers share one
// product of pairings.
type proofQueue struct {
	checker Checker
	slots   chan struct{} // semaphore for concurrent batches

	mu          sync.Mutex
	waiting     map[record.Hash][]*queuedProof // by manifest; guarded by mu
	generations map[uint64]*keyMaterial        // by key generation; guarded by mu
}

// queuedProof is a proof that awaits verification.
type queuedProof struct {
	zk.Item
	done chan struct{} // closed once bad and err are known
	bad  bool
	err  error
}

// keyMaterial is the public material of a key generation that proof statements refer to.
type keyMaterial struct {
	keys.Material
	answer keys.AnswerKey
}

// verify verifies items under the verifying keys of a manifest and returns the indices of the
// invalid proofs in ascending order. An error means that some were not verified, and the caller
// must then draw no conclusion about any of them.
func (p *proofQueue) verify(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error) {
	own := make([]*queuedProof, len(items))
	for i, item := range items {
		own[i] = &queuedProof{Item: item, done: make(chan struct{})}
	}
	p.mu.Lock()
	p.waiting[manifest] = append(p.waiting[manifest], own...)
	p.mu.Unlock()
	if len(own) > 0 {
		select {
		case p.slots <- struct{}{}:
			p.drainQueue(context.WithoutCancel(ctx), manifest) // other callers depend on the result too
			<-p.slots
		case <-own[len(own)-1].done:
		case <-ctx.Done():
		}
	}
	for i, c := range own {
		select {
		case <-c.done:
		case <-ctx.Done(): // the next caller verifies what is left
			return nil, ctx.Err()
		}
		if c.bad {
			bad = append(bad, i)
		}
		err = cmp.Or(err, c.err)
	}
	return bad, err
}

// drainQueue verifies the proofs queued for a manifest until none is left.
func (p *proofQueue) drainQueue(ctx context.Context, manifest record.Hash) {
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

// loadKeyMaterial returns the material of a key generation. It fetches the sub-keys on first use
// and caches the result.
func (v *Verifier) loadKeyMaterial(ctx context.Context, generation uint64) (*keyMaterial, error) {
	v.proofQueue.mu.Lock()
	m := v.proofQueue.generations[generation]
	v.proofQueue.mu.Unlock()
	if m != nil {
		return m, nil
	}
	var k *fsm.Key
	v.Ledger.View(func(s *fsm.State) { k, _ = s.Key(generation) })
	if k == nil {
		return nil, fmt.Errorf("key generation %d is not in the ledger", generation)
	}
	made, err := keys.Read(ctx, v.HE, v.Cluster, k, v.fetchSizedBlob)
	if err != nil {
		return nil, err
	}
	answer, err := keys.PrepareKey(made.Key)
	if err != nil {
		return nil, err
	}
	m = &keyMaterial{made, answer}
	v.proofQueue.mu.Lock()
	defer v.proofQueue.mu.Unlock()
	v.proofQueue.generations[generation] = m
	return m, nil
}

// Pauses between two attempts to fetch the proving keys. Each is twice the previous one.
const (
	firstKeysPause = 2 * time.Second
	maxKeysPause   = 10 * time.Minute
)

// keepProofKeys fetches all files of the proof keys in force, until ctx is done. A verifier proves
// nothing, but a gateway or server that lacks its proving keys can get them only from a verifier.
func (v *Verifier) keepProofKeys(ctx context.Context) error {
	var whole record.Hash // the manifest whose files are here
	for pause := firstKeysPause; ; {
		var manifest record.Hash
		err := v.Ledger.Until(ctx, func(s *fsm.State) bool {
			manifest = s.Manifest()
			return s.Proofs() && manifest != whole
		})
		if err != nil {
			return nil // cancelled or halted; the ledger reports that
		}
		if err = v.fetchKeys(ctx, manifest); err == nil {
			whole, pause = manifest, firstKeysPause
			continue
		}
		if ctx.Err() == nil && pause > firstKeysPause { // its peers may only have been starting
			v.Log.Warn("this verifier lacks proving keys, which other nodes may ask it for", "err", err, "again_in", pause)
		}
		if !clock.Sleep(ctx, pause) {
			return nil
		}
		pause = min(2*pause, maxKeysPause)
	}
}
