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
	putTimeout = 10 * time.Second // one blob or item to one verifier
	spareAfter = slow             // q verifiers to have it before the others are sent it, too
)

// PutBlob stores data on q verifiers, any q: the others fetch it from the honest
// ones among those.
func (c *Client) PutBlob(ctx context.Context, digest, data []byte) error {
	r := c.Roster()
	return c.give(ctx, r, c.ordered(r.Verifiers), fmt.Sprintf("blob %x", digest[:8]), func(ctx context.Context, v candidate) error {
		return v.PutBlob(ctx, digest, data)
	})
}

// HandIn hands an item to q verifiers. The one with the node path first is among them,
// unless it is slow, down or refuses.
func (c *Client) HandIn(ctx context.Context, first string, item wire.Item) error {
	r := c.Roster()
	all := c.ordered(r.Verifiers)
	if i := slices.IndexFunc(all, func(v candidate) bool { return r.Keepers[v.place].Path() == first }); i > 0 {
		all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return c.give(ctx, r, all, "item", func(ctx context.Context, v candidate) error { return r.Keepers[v.place].HandIn(ctx, item) })
}

// give has q verifiers of all take something, the first ones if possible. No more are sent
// it, unless it takes longer than spareAfter: one that hangs delays the first time only. It
// tries until ctx ends, or f+1 verifiers refuse: then the error has their *fsm.Refusal.
func (c *Client) give(ctx context.Context, roster Roster, all []candidate, what string, to func(context.Context, candidate) error) error {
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
			go func() { results <- c.giveToOne(open, free, to) }()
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

// replies are what verifiers have said of something that they were given.
type replies struct {
	Roster
	taken, refused int
	refusal        *fsm.Refusal // the last
	failure        error        // a verifier's, if there is one: that says more than the end of the time
}

// add counts a reply, and reports whether it refuses for good.
func (r *replies) add(err error) (refused bool) {
	refusal, refused := final(err)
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

// result is nil if a quorum has taken it.
func (r *replies) result(what string) error {
	switch {
	case r.taken >= r.Quorum:
		return nil
	case r.refused > r.Faulty:
		return fmt.Errorf("%s is refused by %d verifiers: %w", what, r.refused, r.refusal)
	}
	err := r.failure
	if refusal, ok := Refusal(err); ok {
		err = errors.New(refusal.Error()) // as text: one verifier's word is no refusal
	}
	return fmt.Errorf("%s is on %d of %d verifiers, %d are needed: %w", what, r.taken, len(r.Verifiers), r.Quorum, err)
}

// giveToOne gives to one of the free verifiers, whichever takes it, until ctx ends. One that
// refuses for good ends it, too, and is free no more.
func (c *Client) giveToOne(ctx context.Context, free chan candidate, to func(context.Context, candidate) error) (last error) {
	for {
		var v candidate
		select {
		case v = <-free:
		case <-ctx.Done(): // others hold the rest
			return context.Cause(ctx)
		}
		err := c.ask(ctx, &v, putTimeout, func(ctx context.Context) error { return to(ctx, v) })
		if err == nil {
			return nil
		}
		if _, no := final(err); no {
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
