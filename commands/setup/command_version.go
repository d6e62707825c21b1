package setup

import (
	"fmt"
	"path/filepath"
	"runtime"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

// versionCommand returns `statnet version`. With --config it also shows the node's proof keys, and
// flags test keys, whose creator can forge proofs.
func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, cryptographic parameters and proof keys",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			globals, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			out := struct {
				Schema   string `json:"schema"`
				Version  string `json:"version"`
				Go       string `json:"go"`
				Platform string `json:"platform"`
				Params   string `json:"params"`
				Proofs   string `json:"proofs"`
				Keys     string `json:"keys,omitempty"`
			}{"statnet.version.v1", cli.Version(), runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH, config.ParamsID, zk.System, ""}
			if globals.Config != "" {
				if out.Keys, err = describeProofKeys(cmd.Flags()); err != nil {
					return err
				}
			}
			rows := cli.Rows{Head: []string{"what", "value"}}
			rows.Add("version", out.Version)
			rows.Add("go", out.Go)
			rows.Add("platform", out.Platform)
			rows.Add("params", out.Params)
			rows.Add("proofs", out.Proofs)
			if out.Keys != "" {
				rows.Add("keys", out.Keys)
			}
			return cli.Print(cmd.OutOrStdout(), globals.Output, out, rows)
		},
	}
}

// describeProofKeys describes the proof keys of the node that --config names.
func describeProofKeys(flags *pflag.FlagSet) (string, error) {
	setup, err := nodeconfig.Load(flags)
	if err != nil {
		return "", err
	}
	n, err := node.Check(setup.Node, setup.Cluster, setup.Genesis)
	switch {
	case err != nil:
		return "", nodeconfig.Explain("read the keys of "+setup.Node.Path(), setup.Node.File, err)
	case !setup.Cluster.Proofs.On():
		if later, _ := filepath.Glob(filepath.Join(setup.Node.DataDir, "proofs", "*")); len(later) > 0 {
			return "started by the ledger: see statnet status", nil
		}
		return "none: a cluster without proofs", nil
	case n.ZK == nil:
		return fmt.Sprintf("none here; the cluster's are of manifest %s", setup.Cluster.Proofs.Manifest), nil
	case n.ZK.Insecure():
		return node.InsecureProofs, nil
	}
	return fmt.Sprintf("of a ceremony, manifest %s", setup.Cluster.Proofs.Manifest), nil
}
