package server

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/validate"
	"statnet/wire"
)

const (
	// batchCiphertexts is how many ciphertexts are fetched and validated together, so that their
	// proofs share one product of pairings. An answer is never split between batches.
	batchCiphertexts = 32
	// batchesAhead is how many batches are prefetched while one is summed. A parsed batch takes
	// about 12 MB.
	batchesAhead = 2
)

// validCiphertexts streams the ciphertexts of the list that was applied to q, in the order of the
// sum, for query step Q7. It yields a ciphertext only after its whole batch has been validated, and
// returns an error for a batch with an invalid answer. A caller that receives them all therefore
// has a sum of valid answers, whatever the verifiers approved. This matters because decrypting a
// sum with a single malformed ciphertext can leak the collective key.
func (s *Server) validCiphertexts(ctx context.Context, q *fsm.Query) (next func() ([]byte, error), stop func()) {
	var batches [][]*validate.Answer
	n := batchCiphertexts // ciphertexts in the last batch
	for _, gateway := range q.AcceptedGateways() {
		a := &validate.Answer{Gateway: gateway, Record: q.Answers[gateway].Record}
		if n += len(a.Record.Parts); n > batchCiphertexts {
			batches, n = append(batches, nil), len(a.Record.Parts)
		}
		last := len(batches) - 1
		batches[last] = append(batches[last], a)
	}
	s.mu.Lock()
	key := s.answerKeys[q.KeyGeneration]
	s.mu.Unlock()
	validator := &validate.Validator{Origin: s.Origin, Query: q, HE: s.HE, Key: key, Verify: s.Checker.VerifyBatch}
	batch, stop := prefetch(ctx, batchesAhead, batches, func(ctx context.Context, some []*validate.Answer) ([][]byte, error) {
		return s.fetchAndValidate(ctx, validator, some)
	})
	var ready [][]byte
	return func() ([]byte, error) {
		if len(ready) == 0 {
			more, err := batch()
			if err != nil {
				return nil, err
			}
			ready = more
		}
		data := ready[0]
		ready = ready[1:]
		return data, nil
	}, stop
}

// fetchAndValidate fetches a batch of answers and returns their ciphertexts in order. It fails if
// any answer is invalid.
func (s *Server) fetchAndValidate(ctx context.Context, validator *validate.Validator, some []*validate.Answer) (ciphertexts [][]byte, err error) {
	var ids [][]byte
	for _, a := range some {
		ids = append(ids, validator.Query.Answers[a.Gateway].ID[:])
	}
	blobs := map[record.Hash][][]byte{}
	err = s.Verifiers.Answers(ctx, validator.Query.ID[:], ids, func(item wire.Item) error {
		blobs[sha256.Sum256(item.Leaf)] = item.Blobs
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("fetch %d answers: %w", len(some), err)
	}
	for i, a := range some {
		a.Blobs = blobs[record.Hash(ids[i])]
	}
	faults, err := validator.Check(ctx, some)
	if err != nil {
		return nil, err
	}
	for i, a := range some {
		if faults[i] != nil {
			return nil, fmt.Errorf("answer of %s, which the verifiers accepted: %w", a.Gateway, faults[i])
		}
		ciphertexts = append(ciphertexts, validate.Encoded(validator.Query, a.Blobs)...)
	}
	return ciphertexts, nil
}

// prefetch calls get for each element of all, with at most n calls in flight, and next returns the
// results in order. The caller may call next at most len(all) times. It must then call stop, which
// cancels the remaining calls and waits for them.
func prefetch[K, V any](ctx context.Context, n int, all []K, get func(context.Context, K) (V, error)) (next func() (V, error), stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	type result struct {
		value V
		err   error
	}
	var coming []chan result
	return func() (V, error) {
		for len(all) > 0 && len(coming) < n {
			of, c := all[0], make(chan result, 1) // buffered: the result may never be read
			calls.Go(func() {
				value, err := get(ctx, of)
				c <- result{value, err}
			})
			all, coming = all[1:], append(coming, c)
		}
		r := <-coming[0]
		coming = coming[1:]
		return r.value, r.err
	}, func() { cancel(); calls.Wait() }
}
