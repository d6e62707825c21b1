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

// ErrNoBlob reports a blob that no verifier gave just now; another try may find it.
var ErrNoBlob = errors.New("no verifier has the blob")

// GetBlob fetches a blob of at most limit bytes from any verifier that has it.
// One that hangs costs tryNext, once: the next blob is asked of the one that
// gave the last.
func (v *Verifiers) GetBlob(ctx context.Context, digest []byte, limit int64) ([]byte, error) {
	data, err := v.first(ctx, func(ctx context.Context, c *wire.VerifierClient) ([]byte, error) {
		return c.GetBlob(ctx, digest, limit)
	})
	if err != nil {
		return nil, fmt.Errorf("fetch blob %x: %w: %w", digest[:8], ErrNoBlob, err)
	}
	return data, nil
}

// first is what the first verifier gives that does not refuse; see firstOf.
func (v *Verifiers) first(ctx context.Context, ask func(context.Context, *wire.VerifierClient) ([]byte, error)) ([]byte, error) {
	order := v.fromLast()
	data, from, errs := firstOf(ctx, len(order), func(ctx context.Context, i int) ([]byte, error) { return ask(ctx, order[i]) })
	if errs != nil {
		return nil, oneLine(errs)
	}
	v.gave.Store(new(order[from].Path()))
	return data, nil
}

// fromLast is ordered from the verifier on that was the last to give what it was asked for.
func (v *Verifiers) fromLast() []*wire.VerifierClient {
	order := v.ordered()
	if gave := v.gave.Load(); gave != nil {
		i := slices.IndexFunc(order, func(c *wire.VerifierClient) bool { return c.Path() == *gave })
		order = slices.Concat(order[max(i, 0):], order[:max(i, 0)])
	}
	return order
}

// firstOf asks 0 to n-1, the next one as soon as one fails or tryNext has
// passed, and returns what the first gives that succeeds. Those that still work
// then are cancelled and waited for. If nobody gives anything, errs says why.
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
	answers := make(chan answer, n) // nobody waits to be heard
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
