package node

import (
	"context"
	"time"

	"statnet/chain"
	"statnet/roles/node/clock"
)

// ReadWithin is [Node.Read] for a command that can do without the ledger. It gives up once it has waited for limit, either for
// another command or for the verifiers. Opening the copy and reading records do not count.
func (n *Node) ReadWithin(ctx context.Context, limit time.Duration, use func(*chain.Follower) error) error {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	f, err := n.openCopyForCommand(waiting)
	if err != nil {
		return n.Explain(err)
	}
	ctx, stop := clock.WithStopwatch(ctx, limit, f.Stopwatch())
	defer stop()
	return n.readToEnd(ctx, f, use)
}
