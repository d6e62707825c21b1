package setup

import (
	"fmt"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/nodeconfig"
)

// installCommand puts a node's folder where its service and its user's commands look for it.
func installCommand() *cobra.Command {
	return &cobra.Command{
		Use: "install FOLDER", Short: "Put a node's folder in its place on this machine",
		Long: `Copies a node's folder, as init or enroll wrote it, to where it is found from everywhere: as root to ` + nodeconfig.SystemDir + `, with
data in ` + systemData + `, for the services; as anybody else to your own configuration folder, for commands such as query.
One machine has one node there, and each user one more.`,
		Example: "  sudo statnet install gw-1 && sudo systemctl enable --now statnet-gateway\n  statnet install dr-a && statnet query --stat variance --window 24h",
		Args:    cli.Exactly[*cobra.Command](1, "FOLDER", "statnet install gw-1"),
		RunE: func(cmd *cobra.Command, args []string) error {
			to, err := place()
			if err != nil {
				return err
			}
			n, err := install(cmd.Flags(), args[0], to)
			if err != nil {
				return err
			}
			return printInstalled(cmd, n, to)
		},
	}
}

func printInstalled(cmd *cobra.Command, n *config.Node, to target) error {
	next := "statnet query --stat variance --window 24h"
	switch n.Role {
	case config.RoleOperator:
		next = "statnet issuer, or as a service: sudo systemctl enable --now statnet-issuer"
	case config.RoleGateway, config.RoleServer, config.RoleVerifier:
		next = "sudo systemctl enable --now statnet-" + n.Role
	}
	_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s is in %s, its data in %s\nnext: %s\n", n.Path(), to.dir, to.data, next)
	return err
}
