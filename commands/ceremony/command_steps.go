package ceremony

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/crypto/zk/ceremony"
	"statnet/internal/cli"
	"statnet/roles/node/contributor"
	"statnet/roles/node/nodeconfig"
)

// The hidden commands are the single steps of a ceremony. A node runs contribute, prepare and finish as child
// processes, so that their secrets and their memory end with them. The manual procedure carries one folder around:
//
//	begin ─▶ contribute (commit, phase 1, reveal: all nodes in turn) ─▶ seal
//	      ─▶ contribute (phase 2, reveal: all nodes in turn) ─▶ seal ─▶ verify ─▶ install

func beginCommand() *cobra.Command {
	var cluster string
	cmd := &cobra.Command{
		Use:     "begin DIR",
		Short:   "Begin a ceremony among the servers and verifiers of a cluster.yaml",
		Example: "  statnet ceremony begin keys --cluster ward/cluster.yaml",
		Args:    cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony begin keys --cluster ward/cluster.yaml"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := readCluster(cmd, cluster)
			if err != nil {
				return err
			}
			if info, err := os.ReadDir(args[0]); err == nil && len(info) > 0 {
				return cli.Usagef("statnet ceremony contribute "+args[0]+" --config NODE.yaml", "begin ceremony: %s is not empty, must be absent or empty, e.g. %s-2", args[0], filepath.Clean(args[0]))
			}
			set, err := circuits()
			if err != nil {
				return err
			}
			cer, err := ceremony.Begin(args[0], set, c.Name, contributor.Contributors(c), nil)
			if err != nil {
				return err
			}
			return printNextTurn(cmd, args[0], cer)
		},
	}
	clusterFlag(cmd, &cluster)
	return cmd
}

func contributeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "contribute DIR",
		Short: "Make this node's next contribution; its secret ends with the process",
		Long: `Takes the next turn if it is this node's. The turns are: commit to a nonce, phase 1,
reveal the nonce, phase 2, reveal a second nonce. --config names the node.yaml of a
server or verifier, whose record key signs the contribution.`,
		Example: "  statnet ceremony contribute keys --config ward/s1/node.yaml",
		Args:    cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony contribute keys --config ward/s1/node.yaml"),
		RunE: func(cmd *cobra.Command, args []string) error {
			setup, err := nodeconfig.Load(cmd.Flags(), config.RoleServer, config.RoleVerifier)
			if err != nil {
				return err
			}
			key, err := pki.LoadRecordKey(setup.Node.Keys.RecordKeyFile, setup.Node.Path())
			if err != nil {
				return nodeconfig.Explain("contribute as "+setup.Node.Path(), setup.Node.File, err)
			}
			if err := os.MkdirAll(setup.Node.DataDir, 0o700); err != nil {
				return fmt.Errorf("contribute: %w", err)
			}
			c, err := openCeremony(cmd, args[0])
			if err != nil {
				return err
			}
			round, err := c.Contribute(key, filepath.Join(setup.Node.DataDir, contributor.NonceFile))
			if err != nil {
				return explain(args[0], c, err)
			}
			progressPrinter(cmd)(fmt.Sprintf("%s: %s done", setup.Node.Path(), contributor.RoundText[round]))
			return printNextTurn(cmd, args[0], c)
		},
	}
}

func sealCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "seal DIR",
		Short: "Finish a phase: compute the start of phase 2, or the final keys",
		Long: `Verifies the contributions so far and computes what follows from them. The step is
public and deterministic: any node may run it, and verify repeats it. It takes a few
minutes.`,
		Example: "  statnet ceremony seal keys",
		Args:    cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony seal keys"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := openCeremony(cmd, args[0])
			if err != nil {
				return err
			}
			manifest, done, err := c.Seal()
			if err != nil {
				return explain(args[0], c, err)
			}
			if !done {
				return printNextTurn(cmd, args[0], c)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "manifest %x\n", manifest)
			progressPrinter(cmd)("next: statnet ceremony verify " + args[0] + " --cluster CLUSTER.yaml")
			return nil
		},
	}
}

func prepareCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "prepare DIR",
		Short: "Compute what follows a phase, for a coordinator that has checked each contribution",
		Args:  cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony prepare ceremony.auto"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := openCeremony(cmd, args[0])
			if err != nil {
				return err
			}
			return explain(args[0], c, c.Prepare())
		},
	}
}

func finishCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "finish DIR",
		Short: "Check what follows this node's last contribution, and assemble the keys",
		Args:  cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony finish ceremony --config ward/s1/node.yaml"),
		RunE: func(cmd *cobra.Command, args []string) error {
			setup, err := nodeconfig.Load(cmd.Flags(), config.RoleServer, config.RoleVerifier)
			if err != nil {
				return err
			}
			c, err := openCeremony(cmd, args[0])
			if err != nil {
				return err
			}
			_, err = c.SealAs(setup.Node.Path(), filepath.Join(setup.Node.DataDir, contributor.NonceFile))
			return explain(args[0], c, err)
		},
	}
}

// printNextTurn prints whose turn is next, and the command to run.
func printNextTurn(cmd *cobra.Command, dir string, c *ceremony.Ceremony) error {
	r, by, ok := c.Due()
	if ok {
		progressPrinter(cmd)(fmt.Sprintf("next turn: %s (%s)", by.Path, r))
	}
	fmt.Fprintln(cmd.OutOrStdout(), "next: "+nextCommand(dir, c))
	return nil
}
