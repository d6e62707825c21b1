package doctor

import (
	"github.com/spf13/cobra"

	"statnet/commands/status"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
)

// Command is `statnet doctor`.
func Command() *cobra.Command {
	return &cobra.Command{
		Use: "doctor --config FILE", Short: "Check that this machine meets a node's requirements", Args: cobra.NoArgs,
		Long: "Checks configuration, files, certificate, clock, disk, who listens at its ports, whom the node can reach and, for Bluetooth patches, the radio; beside a running gateway also how each patch is, and why not. Each line is OK, WARN or FAIL and says what to do. Exit code 7 if one failed. It changes nothing and may run beside the node.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			setup, err := nodeconfig.Load(cmd.Flags())
			if err != nil {
				return err // it names the line and what would work
			}
			d := New(setup.Node, inForce(cmd, setup.Cluster))
			d.joined = joined(setup.Node, setup.Cluster)
			lines := d.Examine(cmd.Context())
			if err := cli.Print(cmd.OutOrStdout(), setup.Globals.Output, lines, rows(lines)); err != nil {
				return err
			}
			return verdict(lines)
		},
	}
}

// inForce is the cluster as its ledger has it now. Without a usable certificate, or
// while nobody answers, cluster.yaml has to do.
func inForce(cmd *cobra.Command, c *config.Cluster) *config.Cluster {
	n, _, err := node.FromFlags(cmd.Context(), cmd.Flags())
	if err != nil {
		return c
	}
	defer n.Close()
	return status.InForce(cmd.Context(), n.Dialer, c)
}
