package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"statnet/wire"
)

// ErrNoBlob means that no verifier returned the blob. A retry may succeed.
var ErrNoBlob = errors.New("no verifier has the blob")

// GetBlob fetches a blob of at most limit bytes from any verifier that has it. A hung verifier
// costs tryNext only once, because the next request starts with the verifier that succeeded
// last.
func (v *Verifiers) GetBlob(ctx context.Context, digest []byte, limit int64) ([]byte, error) {
	data, err := v.askAny(ctx, func(ctx context.Context, c *wire.VerifierClient) ([]byte, error) {
		return c.GetBlob(ctx, digest, limit)
	})
	if err != nil {
		return nil, fmt.Errorf("fetch blob %x: %w: %w", digest[:8], ErrNoBlob, err)
	}
	return data, nil
}

// askAny returns the first successful reply from any verifier; see firstOf.
func (v *Verifiers) askAny(ctx context.Context, ask func(context.Context, *wire.VerifierClient) ([]byte, error)) ([]byte, error) {
	order := v.fromLastSuccess()
	data, from, errs := firstOf(ctx, len(order), func(ctx context.Context, i int) ([]byte, error) { return ask(ctx, order[i]) })
	if errs != nil {
		return nil, oneLine(errs)
	}
	v.lastSuccess.Store(new(order[from].Path()))
	return data, nil
}

// fromLastSuccess returns the verifiers' clients, starting with the one that succeeded last.
func (v *Verifiers) fromLastSuccess() []*wire.VerifierClient {
	order := v.ordered()
	if gave := v.lastSuccess.Load(); gave != nil {
		i := slices.IndexFunc(order, func(c *wire.VerifierClient) bool { return c.Path() == *gave })
		order = slices.Concat(order[max(i, 0):], order[:max(i, 0)])
	}
	return order
}

// firstOf makes hedged requests. It calls ask for 0 to n-1, starting each call when the previous
// one fails or after tryNext, and returns the first success. It cancels and waits for the calls
// that are still running. errs is nil unless no call succeeded.
func firstOf(ctx context.Context, n int, ask func(ctx context.Context, i int) ([]byte, error)) (data []byte, from int, errs []error) {
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		from int
		data []byte
		err  error
	}
	answers := make(chan answer, n) // buffered, so that no call blocks
	next := time.NewTimer(0)
	defer next.Stop()
	for asked := 0; len(errs) < n; {
		select {
		case <-ctx.Done():
			return nil, 0, append(errs, context.Cause(ctx))
		case <-next.C:
			if asked < n {
				i := asked
				calls.Go(func() {
					data, err := ask(ctx, i)
					answers <- answer{i, data, err}
				})
				asked++
				next.Reset(tryNext)
			}
		case a := <-answers:
			if a.err == nil {
				return a.data, a.from, nil
			}
			errs = append(errs, a.err)
			next.Reset(0)
		}
	}
	return nil, 0, errs
}
