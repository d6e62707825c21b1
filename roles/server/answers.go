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
	// together is how many ciphertexts are fetched and checked at once: their proofs share one
	// product of pairings. An answer stays whole.
	together = 32
	// batchesAhead is how many such batches are on their way while one is added. With what is
	// read out of it a batch has some 12 MB.
	batchesAhead = 2
)

// checked gives the ciphertexts of a list that q has taken, in the order of the sum: it is
// query step Q7. It gives none before its whole batch was found valid, and nothing after one
// that is not: whoever has got all of them has a sum of valid answers, whatever verifiers
// approved. A single wrong one in an opened sum can cost the collective key.
func (s *Server) checked(ctx context.Context, q *fsm.Query) (next func() ([]byte, error), stop func()) {
	var batches [][]*validate.Answer
	n := together // ciphertexts of the last batch
	for _, gateway := range q.AcceptedGateways() {
		a := &validate.Answer{Gateway: gateway, Record: q.Answers[gateway].Record}
		if n += len(a.Record.Parts); n > together {
			batches, n = append(batches, nil), len(a.Record.Parts)
		}
		last := len(batches) - 1
		batches[last] = append(batches[last], a)
	}
	s.mu.Lock()
	key := s.answerKeys[q.KeyGeneration]
	s.mu.Unlock()
	j := &validate.Judge{Origin: s.Origin, Query: q, HE: s.HE, Key: key, Verify: s.Checker.VerifyBatch}
	batch, stop := ahead(ctx, batchesAhead, batches, func(ctx context.Context, some []*validate.Answer) ([][]byte, error) { return s.check(ctx, j, some) })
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

// check fetches some answers and returns their ciphertexts in order, if nothing is wrong with
// any.
func (s *Server) check(ctx context.Context, j *validate.Judge, some []*validate.Answer) (ciphertexts [][]byte, err error) {
	var ids [][]byte
	for _, a := range some {
		ids = append(ids, j.Query.Answers[a.Gateway].ID[:])
	}
	blobs := map[record.Hash][][]byte{}
	err = s.Verifiers.Answers(ctx, j.Query.ID[:], ids, func(item wire.Item) error {
		blobs[sha256.Sum256(item.Leaf)] = item.Blobs
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("fetch %d answers: %w", len(some), err)
	}
	for i, a := range some {
		a.Blobs = blobs[record.Hash(ids[i])]
	}
	faults, err := j.Check(ctx, some)
	if err != nil {
		return nil, err
	}
	for i, a := range some {
		if faults[i] != nil {
			return nil, fmt.Errorf("answer of %s, which the verifiers accepted: %w", a.Gateway, faults[i])
		}
		ciphertexts = append(ciphertexts, validate.Encoded(j.Query, a.Blobs)...)
	}
	return ciphertexts, nil
}

// ahead gives what get returns for each of all, in their order, one at each call; at most n
// are on their way. The caller calls next no more often than there are, and then stop, which
// cancels those on their way and waits for them.
func ahead[K, V any](ctx context.Context, n int, all []K, get func(context.Context, K) (V, error)) (next func() (V, error), stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	type result struct {
		value V
		err   error
	}
	var coming []chan result
	return func() (V, error) {
		for len(all) > 0 && len(coming) < n {
			of, c := all[0], make(chan result, 1) // the reader may be gone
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
