package doctor

import (
	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
)

// Command returns `statnet doctor`.
func Command() *cobra.Command {
	return &cobra.Command{
		Use: "doctor --config FILE", Short: "Check that this machine meets a node's requirements", Args: cobra.NoArgs,
		Long: `Checks a node's configuration, files, certificate, clock, disk and ports, its
connections to other nodes and, for Bluetooth patches, the radio. If the gateway
is running, it also says which patients are not recorded. It checks every page of
the node's databases, and names those that are in use and so cannot be checked.

Each check ends in OK, WARN or FAIL, with advice for the last two. The exit code
is 7 if a check fails. doctor changes nothing. A running node is not disturbed,
but a stopped node cannot start while doctor checks its databases.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			setup, err := nodeconfig.Load(cmd.Flags())
			if err != nil {
				return err // already names the line and a valid value
			}
			d := New(setup.Node, currentCluster(cmd, setup.Cluster))
			d.joined = joinedLater(setup.Node, setup.Cluster)
			lines := d.Examine(cmd.Context())
			if err := cli.Print(cmd.OutOrStdout(), setup.Globals.Output, lines, rows(lines)); err != nil {
				return err
			}
			return failureError(lines)
		},
	}
}

// currentCluster returns the cluster with the members that the ledger names now. It falls back on
// cluster.yaml if the node has no usable certificate or no verifier responds.
func currentCluster(cmd *cobra.Command, c *config.Cluster) *config.Cluster {
	n, _, err := node.FromFlags(cmd.Context(), cmd.Flags())
	if err != nil {
		return c
	}
	defer n.Close()
	return health.CurrentMembers(cmd.Context(), n.Dialer, c)
}
