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
	"statnet/roles/node/clock"
	"statnet/wire"
)

// Answers are fetched by id, several per call.
const (
	fetchItems = 16 // items per call: 1.7 MB of ciphertexts
	fetchCalls = 8  // concurrent calls across all queries; a verifier allows 32
)

// OwnAnswers returns the answers that this gateway has submitted for a query. It waits for replies
// from a quorum, which includes an honest verifier that received any submitted answer. It
// retries until ctx is done.
func (v *Verifiers) OwnAnswers(ctx context.Context, queryID []byte) (leaves [][]byte, err error) {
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
	return nil, fmt.Errorf("%d of %d required verifiers did not reply: %w", missing, quorum, context.Cause(ctx))
}

// signedRetry is the delay before retrying a verifier that was offline or behind.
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

// Announce tells all verifiers that this node is waiting for the answers to a query.
func (v *Verifiers) Announce(ctx context.Context, queryID []byte) {
	ctx, cancel := context.WithTimeout(ctx, tryNext)
	defer cancel()
	var work sync.WaitGroup
	for _, c := range v.Clients() {
		work.Go(func() { _, _ = c.Handed(ctx, queryID) }) // an offline verifier gets the next announcement
	}
	work.Wait()
}

// Answers fetches the items of a query whose ids (the SHA-256 of the leaf) are in ids. It calls
// got once for each, sequentially and in any order. It checks only that an item's blobs match
// the digests in its leaf. Items that one verifier lacks are fetched from the next.
//
// An error from got ends the fetch and is returned. Any other error means that some items were
// found nowhere, and got has received the rest.
func (v *Verifiers) Answers(ctx context.Context, queryID []byte, ids [][]byte, got func(wire.Item) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f := &fetch{queryID: queryID, got: got, cancel: cancel, missing: map[record.Hash]bool{}}
	for _, id := range ids {
		f.missing[record.Hash(id)] = true
	}
	var work errgroup.Group
	for some := range slices.Chunk(ids, fetchItems) {
		work.Go(func() error { return f.fetchChunk(ctx, v, some) })
	}
	err := work.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	missing := len(f.missing)
	f.missing = nil // a slow verifier's reply may still arrive
	switch {
	case f.err != nil:
		return f.err
	case missing > 0:
		return fmt.Errorf("%d of %d answers are at no verifier: %w", missing, len(ids), err)
	}
	return nil
}

// fetch is the state of one call of Answers.
type fetch struct {
	queryID []byte
	got     func(wire.Item) error
	cancel  context.CancelFunc

	mu      sync.Mutex
	missing map[record.Hash]bool // guarded by mu
	err     error                // of got; guarded by mu
}

// fetchChunk fetches the items in ids, trying one verifier after another.
func (f *fetch) fetchChunk(ctx context.Context, v *Verifiers, ids [][]byte) error {
	select {
	case v.fetches <- struct{}{}:
		defer func() { <-v.fetches }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	_, err := v.askAny(ctx, func(ctx context.Context, c *wire.VerifierClient) ([]byte, error) {
		err := c.GetHanded(ctx, f.queryID, f.missingOf(ids), f.deliver)
		if n := len(f.missingOf(ids)); n == 0 {
			return nil, nil
		} else if err == nil {
			err = fmt.Errorf("%s lacks %d of %d", c.Path(), n, len(ids))
		}
		return nil, err
	})
	return err
}

// missingOf returns the ids that have not been received yet.
func (f *fetch) missingOf(ids [][]byte) (out [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range ids {
		if f.missing[record.Hash(id)] {
			out = append(out, id)
		}
	}
	return out
}

// deliver passes an item to got, unless another verifier has already supplied it.
func (f *fetch) deliver(item wire.Item) error {
	if err := answers.Item(item).Check(); err != nil {
		return err
	}
	id := record.Hash(sha256.Sum256(item.Leaf))
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil || !f.missing[id] {
		return f.err
	}
	delete(f.missing, id)
	if f.err = f.got(item); f.err != nil {
		f.cancel()
	}
	return f.err
}
