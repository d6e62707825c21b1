package node

import (
	"context"

	"github.com/spf13/pflag"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/proofkeys"
)

// FlagsOpener is the type of [FromFlags] and [FromFlagsStored].
type FlagsOpener func(ctx context.Context, flags *pflag.FlagSet, roles ...string) (*Node, *nodeconfig.Setup, error)

// FromFlags loads and opens the node that --config names. The node must have one of the given
// roles, or any role if none is given. FromFlags waits a few seconds for a node that is not
// enrolled and then fails with exit code 4. Its other errors are also a [cli.Error], with exit
// code 2. A node that runs no service renews its certificate until Close, if that is due.
func FromFlags(ctx context.Context, flags *pflag.FlagSet, roles ...string) (*Node, *nodeconfig.Setup, error) {
	return openCommand(ctx, flags, joining{limit: userWait}, roles)
}

// FromFlagsStored is [FromFlags] for a command that goes on to call [Node.ReadStored]. A node that has to
// read the ledger to join does so in that copy.
func FromFlagsStored(ctx context.Context, flags *pflag.FlagSet, roles ...string) (*Node, *nodeconfig.Setup, error) {
	return openCommand(ctx, flags, joining{limit: userWait, forRole: true}, roles)
}

// FromFlagsFollowing is [FromFlags] for a command that goes on to call [Node.FollowerIn] with file. A
// node that has to read the ledger to join does so in that copy, which stays open.
func FromFlagsFollowing(ctx context.Context, flags *pflag.FlagSet, file string, roles ...string) (*Node, *nodeconfig.Setup, error) {
	return openCommand(ctx, flags, joining{limit: userWait, file: file}, roles)
}

// FromFlagsEarly is [FromFlagsFollowing] for a command that displays the progress of a long read. It
// returns as soon as one begins, so the caller must run the copy and call [Node.AwaitEnrolment].
func FromFlagsEarly(ctx context.Context, flags *pflag.FlagSet, file string, roles ...string) (*Node, *nodeconfig.Setup, error) {
	return openCommand(ctx, flags, joining{limit: userWait, file: file, early: true}, roles)
}

func openCommand(ctx context.Context, flags *pflag.FlagSet, j joining, roles []string) (*Node, *nodeconfig.Setup, error) {
	n, setup, err := fromFlags(ctx, flags, j, roles)
	if err == nil && runsNoService(n.Config) {
		n.stopRenewal = n.renewBesideCommand()
	}
	return n, setup, err
}

func runsNoService(n *config.Node) bool {
	return n.Role == config.RoleQuerier || n.Role == config.RoleOperator && !n.Issuer.On()
}

// Offline returns the node that --config names without its identity, so that it needs no valid certificate. The node has
// only its Policy and the Proofs on its disk, and needs no Close.
func Offline(flags *pflag.FlagSet, roles ...string) (*Node, error) {
	setup, err := nodeconfig.Load(flags, roles...)
	if err != nil {
		return nil, err
	}
	n := &Node{Config: setup.Node, Cluster: setup.Cluster, Genesis: setup.Genesis, Origin: record.Origin(setup.Cluster.Name, setup.Genesis), Log: setup.Log()}
	if err := n.openGenesis(); err != nil {
		return nil, nodeconfig.Explain("start "+setup.Node.Path(), setup.Node.File, err)
	}
	n.Proofs = proofkeys.New(n.proofKeysConfig())
	return n, nil
}

// Start is [FromFlags] for a long-running process. It waits for enrolment until ctx is done.
func Start(ctx context.Context, flags *pflag.FlagSet, role string) (*Node, *nodeconfig.Setup, error) {
	return fromFlags(ctx, flags, joiningWithin(0, role), []string{role})
}

func fromFlags(ctx context.Context, flags *pflag.FlagSet, j joining, roles []string) (*Node, *nodeconfig.Setup, error) {
	setup, err := nodeconfig.Load(flags, roles...)
	if err != nil {
		return nil, nil, err
	}
	if err := CheckServerEnrolled(setup.Node, setup.Cluster); err != nil {
		return nil, nil, err
	}
	n, err := openJoining(ctx, setup.Node, setup.Cluster, setup.Genesis, setup.Log(), j)
	if err != nil {
		return nil, nil, nodeconfig.Explain("start "+setup.Node.Path(), setup.Node.File, err)
	}
	n.setup = setup
	return n, setup, nil
}
