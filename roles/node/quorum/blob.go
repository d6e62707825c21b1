package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/wire"
)

const (
	putTimeout = 10 * time.Second // for one blob or item to one verifier
	spareAfter = slow             // after this, the remaining verifiers are tried as well
)

// PutBlob stores data on any q verifiers. The others can fetch it from the honest ones among
// those.
func (c *Client) PutBlob(ctx context.Context, digest, data []byte) error {
	r := c.Roster()
	return c.sendToQuorum(ctx, r, c.ordered(r.Verifiers), fmt.Sprintf("blob %x", digest[:8]), func(ctx context.Context, v candidate) error {
		return v.PutBlob(ctx, digest, data)
	})
}

// HandIn submits an item to q verifiers. They include the one whose path is first, unless it is
// slow, offline or refuses.
func (c *Client) HandIn(ctx context.Context, first string, item wire.Item) error {
	r := c.Roster()
	all := c.ordered(r.Verifiers)
	if i := slices.IndexFunc(all, func(v candidate) bool { return r.Keepers[v.index].Path() == first }); i > 0 {
		all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return c.sendToQuorum(ctx, r, all, "item", func(ctx context.Context, v candidate) error { return r.Keepers[v.index].HandIn(ctx, item) })
}

// sendToQuorum calls to until q verifiers have accepted, preferring the first ones in all. It
// tries the others only after a refusal, a failure or spareAfter, so a hung verifier delays only
// the first call. It retries until ctx is done or f+1 verifiers refuse, in which case the error
// wraps their [*fsm.Refusal].
func (c *Client) sendToQuorum(ctx context.Context, roster Roster, all []candidate, what string, to func(context.Context, candidate) error) error {
	free := make(chan candidate, len(all)) // never blocks: it holds each at most once
	for _, v := range all {
		free <- v
	}
	open, enough := context.WithCancel(ctx)
	defer enough()
	results, running := make(chan error), 0
	start := func(n int) {
		for range n {
			running++
			go func() { results <- c.sendToOne(open, free, to) }()
		}
	}
	spare := time.After(spareAfter)
	count := replies{Roster: roster}
	for start(roster.Quorum); running > 0; {
		select {
		case <-spare:
			start(len(all) - roster.Quorum)
		case err := <-results:
			running--
			refused := count.add(err)
			if count.decided() {
				enough()
			} else if refused {
				start(1)
			}
		}
	}
	return count.result(what)
}

// replies counts the verifiers' responses to one blob or item.
type replies struct {
	Roster
	taken, refused int
	refusal        *fsm.Refusal // the last
	failure        error        // preferably a verifier's own error, which says more than a timeout
}

// add counts a reply and reports whether it is a final refusal.
func (r *replies) add(err error) (refused bool) {
	refusal, refused := finalRefusal(err)
	switch {
	case err == nil:
		r.taken++
	case refused:
		r.refused, r.refusal = r.refused+1, refusal
	case r.failure == nil || errors.Is(r.failure, context.DeadlineExceeded) || errors.Is(r.failure, context.Canceled):
		r.failure = err
	}
	return refused
}

func (r *replies) decided() bool { return r.taken >= r.Quorum || r.refused > r.Faulty }

// result returns nil if a quorum has accepted, and otherwise the reason why not.
func (r *replies) result(what string) error {
	switch {
	case r.taken >= r.Quorum:
		return nil
	case r.refused > r.Faulty:
		return fmt.Errorf("%s is refused by %d verifiers: %w", what, r.refused, r.refusal)
	}
	err := r.failure
	if refusal, ok := Refusal(err); ok {
		err = errors.New(refusal.Error()) // as text, because a single verifier's refusal is unconfirmed
	}
	return fmt.Errorf("%s is on %d of %d verifiers, %d are needed: %w", what, r.taken, len(r.Verifiers), r.Quorum, err)
}

// sendToOne tries free verifiers until one accepts or ctx is done. It also returns after a final
// refusal, and does not put that verifier back into free.
func (c *Client) sendToOne(ctx context.Context, free chan candidate, to func(context.Context, candidate) error) (last error) {
	for {
		var v candidate
		select {
		case v = <-free:
		case <-ctx.Done(): // other goroutines hold the remaining verifiers
			return context.Cause(ctx)
		}
		err := c.callVerifier(ctx, &v, putTimeout, func(ctx context.Context) error { return to(ctx, v) })
		if err == nil {
			return nil
		}
		if _, no := finalRefusal(err); no {
			return err
		}
		if free <- v; last == nil || ctx.Err() == nil {
			last = err
		}
		if ctx.Err() != nil {
			return last
		}
	}
}
