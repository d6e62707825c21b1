package status

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/spf13/cobra"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
	"statnet/internal/node/proofkeys"
)

// insecureKeys marks proof keys from a single-machine setup, whose creator can forge proofs.
const insecureKeys = "INSECURE TEST KEYS"

// usesTestKeys reports whether the proof keys with this manifest are known to be test keys.
func usesTestKeys(ctx context.Context, n *node.Node, manifest record.Hash) bool {
	if n.ZK != nil && (manifest == record.Hash{} || n.ZK.Manifest() == manifest) {
		return n.ZK.Insecure()
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	keys, err := n.Proofs.Get(ctx, manifest)
	return errors.Is(err, proofkeys.ErrTestKeys) || err == nil && keys.Insecure()
}

// Of collects the status of every node of the cluster.
func Of(ctx context.Context, n *node.Node) *Cluster {
	c := pollCluster(ctx, n.Dialer, n.Cluster)
	c.localDir = localClusterDir(n)
	if ward := nodeconfig.WardOf(n.Config.Dir); ward != "" {
		c.wardDir = filepath.Join(ward, nodeconfig.ClusterDir)
	}
	c.addRemedies()
	if n.Config.Proofs.Automatic() {
		c.expectCeremony()
	}
	if c.Proofs != "none" && usesTestKeys(ctx, n, c.manifest) {
		c.Keys = insecureKeys
	}
	return c
}

// Command returns `statnet status`.
func Command() *cobra.Command {
	var named bool
	cmd := &cobra.Command{
		Use: "status", Short: "Show the health of every node, or of the patches", Args: cobra.NoArgs,
		Long: `Shows the health of every verifier and server, and of the gateways attached to
the servers. The exit code is 7 if any node is not ok. On a ward's computer it also
shows the backup, and the exit code is 7 if there is one and it is not current.

With --patches, shows the state of each patch instead. An operator sees all
patches; a querier sees those of the patients that the policy names to it.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, setup, err := node.FromFlags(cmd.Context(), cmd.Flags())
			if err != nil {
				return err
			}
			defer n.Close()
			if named {
				p, err := fetchPatches(cmd.Context(), n)
				if p == nil {
					return err
				}
				return errors.Join(cli.Print(cmd.OutOrStdout(), setup.Globals.Output, p, p.rows(setup.Globals.Output, n.Clock.Now())), err)
			}
			c := Of(cmd.Context(), n)
			if c.refused > n.Cluster.F() {
				return node.RemovedError(n.Config.Path())
			}
			c.addPatchWarnings(cmd.Context(), n)
			c.Backup = c.BackupOf(cmd.Context(), n)
			if err := c.print(cmd.OutOrStdout(), setup.Globals.Output); err != nil {
				return err
			}
			if !c.Healthy() {
				return &cli.Error{Code: cli.Unavailable, What: "some nodes are not ok", Cause: c.listUnhealthy(), Next: c.firstRemedy()}
			}
			return c.Backup.Err()
		},
	}
	cmd.Flags().BoolVar(&named, "patches", false, "show each patch: state, battery, last heartbeat, encryption")
	return cmd
}
