package server

import (
	"fmt"
	"net"

	"github.com/spf13/cobra"

	"statnet/internal/host"
	"statnet/roles/node"
)

// Command returns `statnet server`.
func Command() *cobra.Command {
	return &cobra.Command{
		Use:   "server --config FILE",
		Short: "Run a server: hold key shares for threshold decryption",
		Long:  "Runs one server until SIGTERM. It holds a share of the collective key, passes queries on to its gateways\nand takes part in the threshold decryption of sums that the verifiers have approved.",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, _, err := node.Start(cmd.Context(), cmd.Flags(), "server")
			if err != nil {
				return err
			}
			defer n.Close()
			cfg := n.Config
			vault, err := OpenVault(cfg.DataDir)
			if err != nil {
				return n.Explain(err)
			}
			defer vault.Close()
			lis, err := net.Listen("tcp", n.Move().Listen(cfg.Listen))
			if err != nil {
				return n.Explain(fmt.Errorf("listen: %w", err))
			}
			// The port is bound, and nothing else needs a capability.
			if err := host.DropCapabilities(); err != nil {
				n.Log.Warn("capabilities are kept", "err", err)
			}
			s, err := Open(n, vault, lis)
			if err != nil {
				return n.Explain(err)
			}
			defer s.Close()
			if err := n.Maintain(s.metrics); err != nil {
				return n.Explain(err)
			}
			s.Ready = host.Complete
			host.Serving()
			n.Log.Info("server runs", "id", cfg.ID, "listen", cfg.Listen, "cluster", n.Cluster.Name)
			return n.ExplainEnd(s.Run(cmd.Context()))
		},
	}
}
