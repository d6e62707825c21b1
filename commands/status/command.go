// Package status implements `statnet status`, which prints the verdict of package health.
package status

import (
	"errors"

	"github.com/spf13/cobra"

	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/health"
)

// Command returns `statnet status`.
func Command() *cobra.Command {
	var named bool
	cmd := &cobra.Command{
		Use: "status", Short: "Show the health of every node, or of the patches", Args: cobra.NoArgs,
		Long: `Shows the health of every verifier and server, and of the gateways attached to the
servers. The last lines say how many patients are recorded, and who is not.

The exit code is 7 if a node is not ok, or if a ward's backup is not current. For an
operator it is also 7 while a gateway's real recordings have no current copy on another
machine, unless the whole cluster runs on one computer. Patients do not change it.

With --patches, an operator sees all patches, and a querier those of her named patients.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags())
			if err != nil {
				return err
			}
			defer n.Close()
			if named {
				p, err := health.FetchPatches(cmd.Context(), n)
				if p == nil {
					return err
				}
				return errors.Join(cli.Print(cmd.OutOrStdout(), setup.Globals.Output, p, p.Rows(setup.Globals.Output, n.Clock.Now())), err)
			}
			c := health.Examine(cmd.Context(), n, health.ReadRoster(cmd.Context(), n))
			if c.IsRefused(n) {
				return node.RemovedError(n.Config.Path())
			}
			if err := c.Print(cmd.OutOrStdout(), setup.Globals.Output); err != nil {
				return err
			}
			return c.Err()
		},
	}
	cmd.Flags().BoolVar(&named, "patches", false, "show each patch: state, battery, last heartbeat, encryption")
	return cmd
}
