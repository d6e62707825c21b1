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

// ErrAbsent means that every verifier has answered, and that none has a good copy of the data.
var ErrAbsent = errors.New("every verifier lacks it")

const (
	findTimeout = 3 * time.Second // for one verifier's answer, without the time for its bytes
	findRate    = 512 << 10       // bytes a second, at which they must arrive
	restFactor  = 10              // a silent verifier is left out for this multiple of the time that it cost
)

// GetNamed returns data of at most limit bytes whose name is not its digest, from any verifier
// whose copy passes check. Calls of check may be concurrent. See [Finder.Find] for the errors.
func (v *Verifiers) GetNamed(ctx context.Context, name []byte, limit int64, check func([]byte) error) ([]byte, error) {
	var paths []string
	clients := map[string]*wire.VerifierClient{}
	for _, c := range v.ordered() {
		paths = append(paths, c.Path())
		clients[c.Path()] = c
	}
	return v.named.Find(ctx, paths, limit, func(ctx context.Context, path string) ([]byte, error) {
		return clients[path].GetNamed(ctx, name, limit, check)
	})
}

// Finder asks verifiers for data that all of them may lack, such as the epoch proofs of an old
// BATCH. Each such search would wait for a silent verifier, so the Finder leaves that one out for a
// while. Its zero value is ready, and it is safe for concurrent use.
type Finder struct {
	mu          sync.Mutex
	lastSuccess string               // guarded by mu
	restsUntil  map[string]time.Time // by verifier; guarded by mu
}

// Find returns the result of the first call of ask that succeeds, which has at most limit bytes.
// Its error is [ErrAbsent], or else wraps [ErrNoBlob], in which case a retry may succeed.
func (f *Finder) Find(ctx context.Context, verifiers []string, limit int64, ask func(ctx context.Context, verifier string) ([]byte, error)) ([]byte, error) {
	if len(verifiers) == 0 {
		return nil, ErrAbsent
	}
	order := f.chooseOrder(verifiers)
	timeout := findTimeout + time.Duration(limit/findRate)*time.Second
	data, _, errs := firstOf(ctx, len(order), func(ctx context.Context, i int) ([]byte, error) {
		wait, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		asked := time.Now()
		data, err := ask(wait, order[i])
		if ctx.Err() == nil { // a cancelled call says nothing about its verifier
			f.noteResult(order[i], time.Since(asked), err)
		}
		return data, err
	})
	if errs == nil {
		return data, nil
	}
	if len(order) < len(verifiers) || slices.ContainsFunc(errs, isUnanswered) {
		return nil, fmt.Errorf("%w: %w", ErrNoBlob, oneLine(errs))
	}
	return nil, ErrAbsent
}

// isUnanswered reports whether err leaves open that the verifier has a good copy.
func isUnanswered(err error) bool {
	code := wire.Code(err)
	return code != wire.CodeNotFound && code != wire.CodeBadAnswer
}

// chooseOrder returns the verifiers to ask, starting with the one that succeeded last. If all have
// been silent it leaves none out, because this node's own network is then the likely cause.
func (f *Finder) chooseOrder(verifiers []string) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	order := slices.DeleteFunc(slices.Clone(verifiers), func(v string) bool { return time.Now().Before(f.restsUntil[v]) })
	if len(order) == 0 {
		order = verifiers
		clear(f.restsUntil)
	}
	first := max(slices.Index(order, f.lastSuccess), 0)
	return slices.Concat(order[first:], order[:first])
}

func (f *Finder) noteResult(verifier string, took time.Duration, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.restsUntil == nil {
		f.restsUntil = map[string]time.Time{}
	}
	switch {
	case err == nil:
		f.lastSuccess = verifier
		delete(f.restsUntil, verifier)
	case took >= tryNext:
		f.restsUntil[verifier] = time.Now().Add(restFactor * took)
	}
}
