package node

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/answers"
	"statnet/chain/record"
	"statnet/internal/fanout"
	"statnet/internal/node/clock"
	"statnet/wire"
)

// Answers are fetched by the id that a list gives them, several with one call.
const (
	fetchItems = 16 // of one call: 1.7 MB of ciphertexts
	fetchCalls = 8  // at once, for all questions; a verifier allows 32
)

// Signed returns what this gateway has handed in for a question. A quorum must say: somebody
// honest who took it is among them. It tries until ctx ends.
func (v *Verifiers) Signed(ctx context.Context, queryID []byte) (leaves [][]byte, err error) {
	clients, _, quorum := v.current()
	missing := quorum
	for r := range fanout.Ask(ctx, len(clients), func(ctx context.Context, i int) ([][]byte, error) {
		for {
			if own, err := signedAt(ctx, clients[i], queryID); err == nil || !clock.Sleep(ctx, signedRetry) {
				return own, err
			}
		}
	}) {
		if r.Err != nil { // only when ctx has ended
			break
		}
		leaves = append(leaves, r.Value...)
		if missing--; missing == 0 {
			return leaves, nil
		}
	}
	return nil, fmt.Errorf("%d of %d verifiers have not said: %w", missing, quorum, context.Cause(ctx))
}

// signedRetry is the pause before a verifier is asked again that was away, or behind.
const signedRetry = 200 * time.Millisecond

func signedAt(ctx context.Context, c *wire.VerifierClient, queryID []byte) (leaves [][]byte, err error) {
	ids, err := c.Handed(ctx, queryID)
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	err = c.GetHanded(ctx, queryID, ids, func(item wire.Item) error {
		leaves = append(leaves, item.Leaf)
		return nil
	})
	return leaves, err
}

// Announce tells all verifiers that this node waits for the answers to a question.
func (v *Verifiers) Announce(ctx context.Context, queryID []byte) {
	ctx, cancel := context.WithTimeout(ctx, tryNext)
	defer cancel()
	var work sync.WaitGroup
	for _, c := range v.Clients() {
		work.Go(func() { _, _ = c.Handed(ctx, queryID) }) // who is away hears the next one
	}
	work.Wait()
}

// Answers calls got with each item of a question whose id, the SHA-256 of the leaf, is among
// ids: once each, one after the other, in any order. Their blobs are those that the leaf
// names; nothing else is checked. What one verifier lacks comes from the next. The error is
// got's, which ends it, or says that some items are nowhere: got has had the others.
func (v *Verifiers) Answers(ctx context.Context, queryID []byte, ids [][]byte, got func(wire.Item) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f := &fetch{queryID: queryID, got: got, cancel: cancel, lacking: map[record.Hash]bool{}}
	for _, id := range ids {
		f.lacking[record.Hash(id)] = true
	}
	var work errgroup.Group
	for some := range slices.Chunk(ids, fetchItems) {
		work.Go(func() error { return f.from(ctx, v, some) })
	}
	err := work.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	missing := len(f.lacking)
	f.lacking = nil // a verifier that was too slow may still be heard
	switch {
	case f.err != nil:
		return f.err
	case missing > 0:
		return fmt.Errorf("%d of %d answers are at no verifier: %w", missing, len(ids), err)
	}
	return nil
}

// fetch is one call of Answers.
type fetch struct {
	queryID []byte
	got     func(wire.Item) error
	cancel  context.CancelFunc

	mu      sync.Mutex
	lacking map[record.Hash]bool // guarded by mu
	err     error                // of got; guarded by mu
}

// from fetches some items from one verifier after the other.
func (f *fetch) from(ctx context.Context, v *Verifiers, ids [][]byte) error {
	select {
	case v.fetches <- struct{}{}:
		defer func() { <-v.fetches }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	_, err := v.first(ctx, func(ctx context.Context, c *wire.VerifierClient) ([]byte, error) {
		err := c.GetHanded(ctx, f.queryID, f.rest(ids), f.take)
		if n := len(f.rest(ids)); n == 0 {
			return nil, nil
		} else if err == nil {
			err = fmt.Errorf("%s lacks %d of %d", c.Path(), n, len(ids))
		}
		return nil, err
	})
	return err
}

// rest are those of ids that are still lacking.
func (f *fetch) rest(ids [][]byte) (out [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range ids {
		if f.lacking[record.Hash(id)] {
			out = append(out, id)
		}
	}
	return out
}

// take passes an item on, unless another verifier has given it.
func (f *fetch) take(item wire.Item) error {
	if err := answers.Item(item).Check(); err != nil {
		return err
	}
	id := record.Hash(sha256.Sum256(item.Leaf))
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil || !f.lacking[id] {
		return f.err
	}
	delete(f.lacking, id)
	if f.err = f.got(item); f.err != nil {
		f.cancel()
	}
	return f.err
}
