package node

import (
	"context"

	"github.com/spf13/pflag"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/proofkeys"
)

// FromFlags loads and opens the node that --config names. The node must have one of the given
// roles, or any role if none is given. FromFlags waits a few seconds for a node that is not
// enrolled and then fails with exit code 4. Its other errors are also a [cli.Error], with exit
// code 2. A node that runs no service renews its certificate until Close, if that is due.
func FromFlags(ctx context.Context, flags *pflag.FlagSet, roles ...string) (*Node, *nodeconfig.Setup, error) {
	return Reader{}.FromFlags(ctx, flags, roles...)
}

// Reader says how a command goes on to read the ledger. A node that has to read the ledger to join
// does so in the same copy. The zero value is for a command that calls [Node.Read].
type Reader struct {
	// Stored is for a command that calls [Node.ReadStored].
	Stored bool
	// File is for a command that calls [Node.FollowerIn] with this name. That copy stays open.
	File string
	// Early, with File, is for a command that displays the progress of a long read. The node opens
	// as soon as one begins, so the caller must run the copy and call [Node.AwaitEnrolment].
	Early bool
}

// FromFlags is [FromFlags] for a command that reads the ledger in this way.
func (r Reader) FromFlags(ctx context.Context, flags *pflag.FlagSet, roles ...string) (*Node, *nodeconfig.Setup, error) {
	n, setup, err := fromFlags(ctx, flags, joining{limit: userWait, Reader: r}, roles)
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
