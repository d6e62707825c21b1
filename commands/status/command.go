package status

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/proofkeys"
)

// insecureKeys is said of keys of proofs that one machine has made.
const insecureKeys = "INSECURE TEST KEYS"

// testKeys reports whether the keys are known to be test keys.
func testKeys(ctx context.Context, n *node.Node, manifest record.Hash) bool {
	if n.ZK != nil && (manifest == record.Hash{} || n.ZK.Manifest() == manifest) {
		return n.ZK.Insecure()
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	keys, err := n.Proofs.Get(ctx, manifest)
	return errors.Is(err, proofkeys.ErrTestKeys) || err == nil && keys.Insecure()
}

// Of asks every node of the cluster how it is.
func Of(ctx context.Context, n *node.Node) *Cluster {
	c := ask(ctx, n.Dialer, n.Cluster)
	c.beside = trial(n)
	c.addRemedies()
	if c.Proofs != "none" && testKeys(ctx, n, c.manifest) {
		c.Keys = insecureKeys
	}
	return c
}

// Command is `statnet status`.
func Command() *cobra.Command {
	var named bool
	cmd := &cobra.Command{
		Use: "status", Short: "Show the health of every node, or of the patches", Args: cobra.NoArgs,
		Long: "Asks every verifier and server how it is, and which gateways are attached. Exit code 7 if a node is not ok. With --patches: how the patches of the patients are whom you may know by name.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags())
			if err != nil {
				return err
			}
			defer n.Close()
			if named {
				p, err := patches(cmd.Context(), n)
				if p == nil {
					return err
				}
				return errors.Join(cli.Print(cmd.OutOrStdout(), setup.Globals.Output, p, p.rows(n.Clock.Now())), err)
			}
			c := Of(cmd.Context(), n)
			if removed := node.Removed(n.Config.Path(), c.refused, n.Cluster.F()); removed != nil {
				return removed
			}
			c.notePatches(cmd.Context(), n)
			if err := cli.Print(cmd.OutOrStdout(), setup.Globals.Output, c, rows(c)); err != nil {
				return err
			}
			if !c.Healthy() {
				return &cli.Error{Code: cli.Unavailable, What: "some nodes are not ok", Cause: c.ailing(), Next: c.remedy()}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&named, "patches", false, "how each patch is: worn, battery, last heartbeat, encryption")
	return cmd
}
