package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"statnet/internal/fanout"
)

// A node that refuses the connection says so at once, so waiting costs nothing
// there. A first connection takes four round trips and two handshakes: more than
// a second to a node far away, or on a busy machine.
const (
	enoughAfter  = time.Second     // from then on, enough nodes are enough
	answerWithin = 5 * time.Second // a node that is silent for so long is away
)

var errSilent = errors.New("no answer in time")

// Answering asks n nodes at once whether they are there, and returns an error
// for each that is not. It returns when all have answered, after a second if
// enough of them are there, and after 5 s in any case.
func Answering(ctx context.Context, n, enough int, ask func(ctx context.Context, i int) error) []error {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	errs := slices.Repeat([]error{errSilent}, n)
	late := time.Now().Add(enoughAfter)
	for r := range fanout.Ask(ctx, n, func(ctx context.Context, i int) (any, error) { return nil, ask(ctx, i) }) {
		if ctx.Err() != nil {
			break
		}
		if errs[r.From] = r.Err; r.Err != nil {
			continue
		}
		if enough--; enough == 0 {
			defer time.AfterFunc(time.Until(late), cancel).Stop()
		}
	}
	return errs
}
