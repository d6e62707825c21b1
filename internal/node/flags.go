package node

import (
	"context"
	"time"

	"github.com/spf13/pflag"

	"statnet/internal/node/nodeconfig"
)

// FromFlags loads and opens the node that --config names. The node must have one of the given
// roles, or any role if none is given. FromFlags waits a few seconds for a node that is not
// enrolled and then fails with exit code 4. Its other errors are also a [cli.Error], with exit
// code 2.
func FromFlags(ctx context.Context, flags *pflag.FlagSet, roles ...string) (*Node, *nodeconfig.Setup, error) {
	return fromFlags(ctx, flags, userWait, roles)
}

// Start is [FromFlags] for a long-running process. It waits for enrolment until ctx is done.
func Start(ctx context.Context, flags *pflag.FlagSet, role string) (*Node, *nodeconfig.Setup, error) {
	return fromFlags(ctx, flags, 0, []string{role})
}

func fromFlags(ctx context.Context, flags *pflag.FlagSet, limit time.Duration, roles []string) (*Node, *nodeconfig.Setup, error) {
	setup, err := nodeconfig.Load(flags, roles...)
	if err != nil {
		return nil, nil, err
	}
	if err := CheckServerEnrolled(setup.Node, setup.Cluster); err != nil {
		return nil, nil, err
	}
	n, err := OpenEnrolled(ctx, setup.Node, setup.Cluster, setup.Genesis, setup.Log(), limit)
	if err != nil {
		return nil, nil, nodeconfig.Explain("start "+setup.Node.Path(), setup.Node.File, err)
	}
	n.setup = setup
	return n, setup, nil
}
