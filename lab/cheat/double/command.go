package double

import (
	"fmt"

	"github.com/spf13/cobra"

	"statnet/internal/cli"
	"statnet/internal/host"
	"statnet/lab/cheat"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

// Command returns the hidden `statnet cheat`, which runs a node of the demo that violates the
// protocol:
//
//	statnet demo --cheat gw-1=value ─▶ statnet cheat gw-1=value --config gw-1/node.yaml
//	                                        └── the real role, with a double in it
//
// It refuses to start unless the cluster is the demo's and the proving keys are test keys, with
// which proofs can be forged anyway.
func Command() *cobra.Command {
	return &cobra.Command{
		Use:    "cheat WHO=HOW --config FILE",
		Short:  "Run a node of a demonstration that cheats",
		Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			setup, err := nodeconfig.Load(cmd.Flags())
			if err != nil {
				return err
			}
			c, err := cheat.Parse(args[0], []string{setup.Node.ID})
			if err != nil || setup.Node.Role != c.Kind.Role {
				return cli.Usagef("statnet demo --help", "%s on %s: not a cheat of this node: %v", args[0], setup.Node.Path(), err)
			}
			if name := setup.Cluster.Name; name != cheat.Cluster {
				return refused(fmt.Sprintf("cluster %s is not %s", name, cheat.Cluster))
			}
			n, err := node.Open(setup.Node, setup.Cluster, setup.Genesis, setup.Log())
			if err != nil {
				return nodeconfig.Explain("start "+setup.Node.Path(), setup.Node.File, err)
			}
			defer n.Close()
			if n.ZK == nil || !n.ZK.Insecure() {
				return refused("its proving keys are not test keys")
			}
			return Run(cmd.Context(), n, c.Kind, host.Complete)
		},
	}
}

func refused(why string) error {
	return &cli.Error{Code: cli.Usage, What: "nodes cheat in demonstrations only", Cause: why, Next: "statnet demo --cheat gw-1=value"}
}
