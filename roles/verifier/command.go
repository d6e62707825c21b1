package verifier

import (
	"errors"
	"fmt"
	"net"

	"github.com/spf13/cobra"

	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/internal/host"
	"statnet/roles/node"
)

// Command returns `statnet verifier`.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verifier --config FILE",
		Short: "Run a verifier: verify proofs and replicate the ledger",
		Long:  "Runs one verifier until SIGTERM. Together with the other verifiers it validates answers and proofs,\norders the records of the ledger and cosigns its checkpoints.",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			err := runOnce(cmd)
			for errors.Is(err, consensus.ErrUpgraded) || errors.Is(err, consensus.ErrReturnAgain) { // both need the files reopened
				err = runOnce(cmd)
			}
			return err
		},
	}
	cmd.AddCommand(repairCommand())
	return cmd
}

// runOnce opens the verifier's files and runs it until [Verifier.Run] returns.
func runOnce(cmd *cobra.Command) error {
	n, _, err := node.Start(cmd.Context(), cmd.Flags(), "verifier")
	if err != nil {
		return err
	}
	defer n.Close()
	cfg := n.Config
	api, err := net.Listen("tcp", n.Move().Listen(cfg.Listen))
	if err != nil {
		return n.Explain(fmt.Errorf("listen: %w", err))
	}
	raft, err := net.Listen("tcp", n.Move().Listen(cfg.RaftListen))
	if err != nil {
		_ = api.Close()
		return n.Explain(fmt.Errorf("raft_listen: %w", err))
	}
	// The ports are bound, and nothing else needs a capability.
	if err := host.DropCapabilities(); err != nil {
		n.Log.Warn("capabilities are kept", "err", err)
	}
	v, err := Open(n, api, raft)
	if err != nil {
		return n.Explain(err)
	}
	if err := n.Maintain(v.metrics); err != nil {
		return n.Explain(err)
	}
	v.Ready = host.Complete
	host.Serving()
	n.Log.Info("verifier runs", "id", cfg.ID, "listen", cfg.Listen, "raft", cfg.RaftListen, "cluster", n.Cluster.Name)
	err = v.Run(cmd.Context())
	if errors.Is(err, consensus.ErrUpgraded) {
		n.Log.Info("ledger upgraded to a new protocol version; reopening the verifier's files", "rules", fsm.Version)
	}
	if errors.Is(err, consensus.ErrReturnAgain) {
		n.Log.Info(consensus.ErrReturnAgain.Error())
	}
	return n.ExplainEnd(err)
}
