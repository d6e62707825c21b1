package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"statnet/internal/fanout"
)

// A refused connection fails at once, so these limits affect only slow or unresponsive nodes. A
// first connection takes four round trips and two handshakes, which can exceed a second for a
// distant node or on a busy machine.
const (
	enoughAfter  = time.Second     // after this, stop waiting once enough nodes have replied
	answerWithin = 5 * time.Second // a node that does not reply within this counts as offline
)

var errNoReply = errors.New("no answer in time")

// Probe probes n nodes concurrently with ask and returns one error per node, which is nil if
// the node replied. It returns when all calls have ended, after a second if enough nodes have
// replied, and after 5 s in any case.
func Probe(ctx context.Context, n, enough int, ask func(ctx context.Context, i int) error) []error {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	errs := slices.Repeat([]error{errNoReply}, n)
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
