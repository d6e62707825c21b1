// Package ceremony has the commands by which verifiers and servers make the
// proof keys of their network together: `statnet ceremony`.
//
//	begin ─▶ contribute (commit, phase 1, reveal: all nodes in turn) ─▶ seal
//	      ─▶ contribute (phase 2, reveal: all nodes in turn) ─▶ seal ─▶ verify ─▶ install
//
// The work is in crypto/zk/ceremony; here are rosters, keys and messages.
package ceremony

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/crypto/zk"
	"statnet/crypto/zk/ceremony"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/contributor"
	"statnet/internal/node/nodeconfig"
	"statnet/internal/provision"
)

// circuits compiles those of this version, once: it takes a second.
var circuits = sync.OnceValues(ceremony.Full)

// Command is `statnet ceremony`.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ceremony",
		Short: "Run the multi-party trusted setup for the proof keys",
		Long: `Proofs need keys, and whoever knows the secret behind the keys can forge proofs.
In a ceremony every server and every verifier adds a secret of its own and
forgets it; a forger would need all of them.

While the cluster runs, one command on an operator's machine does everything:

  statnet ceremony run DIR --config ward/op-1/node.yaml

By hand, before the first start, the ceremony lives in one directory that is carried from node to node (rsync, or
a USB stick). Its transcript says whose turn is next; every turn is one command:

  statnet ceremony begin DIR --cluster ward/cluster.yaml
  statnet ceremony contribute DIR --config ward/s1/node.yaml    (and s2, s3, v1, ...: three rounds)
  statnet ceremony seal DIR
  statnet ceremony contribute DIR --config ward/s1/node.yaml    (and s2, s3, v1, ...: two rounds)
  statnet ceremony seal DIR
  statnet ceremony verify DIR --cluster ward/cluster.yaml       (anyone, at any time)
  statnet ceremony install DIR ward                             (before the cluster's first start)`,
		Args: cobra.NoArgs,
	}
	cmd.AddCommand(runCommand(), begin(), contribute(), seal(), verify(), install(), insecure())
	return cmd
}

func begin() *cobra.Command {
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
			return next(cmd, args[0], cer)
		},
	}
	clusterFlag(cmd, &cluster)
	return cmd
}

func contribute() *cobra.Command {
	return &cobra.Command{
		Use:   "contribute DIR",
		Short: "Take this node's next turn; the process then ends and forgets its secret",
		Long: `Takes the turn that is due, if it is this node's: commit to a nonce, phase 1,
reveal the nonce, phase 2, reveal a second nonce. --config names the node.yaml of a server or verifier,
whose record key signs the turn.`,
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
			c, err := open(cmd, args[0])
			if err != nil {
				return err
			}
			round, err := c.Contribute(key, filepath.Join(setup.Node.DataDir, contributor.NonceFile))
			if err != nil {
				return explain(args[0], c, err)
			}
			say(cmd)(fmt.Sprintf("%s: %s done", setup.Node.Path(), roundText[round]))
			return next(cmd, args[0], c)
		},
	}
}

func seal() *cobra.Command {
	return &cobra.Command{
		Use:   "seal DIR",
		Short: "Do the work between the rounds: the start of phase 2, and in the end the keys",
		Long: `Checks everything so far and writes what follows from it. Nothing in it is secret
or random: any node may do it, and verify does it again. Takes some minutes.`,
		Example: "  statnet ceremony seal keys",
		Args:    cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony seal keys"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := open(cmd, args[0])
			if err != nil {
				return err
			}
			manifest, done, err := c.Seal()
			if err != nil {
				return explain(args[0], c, err)
			}
			if !done {
				return next(cmd, args[0], c)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "manifest %x\n", manifest)
			say(cmd)("next: statnet ceremony verify " + args[0] + " --cluster CLUSTER.yaml")
			return nil
		},
	}
}

func verify() *cobra.Command {
	var cluster string
	cmd := &cobra.Command{
		Use:   "verify DIR",
		Short: "Replay a whole ceremony, from the first point to the bytes of the keys",
		Long: `Trusts nothing in DIR and needs no secret. With --cluster, the contributors must
be exactly the servers and verifiers of that roster, with its keys. Takes some
minutes for each contributor. Exit 5 if anything does not follow.`,
		Example: "  statnet ceremony verify keys --cluster ward/cluster.yaml",
		Args:    cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony verify keys --cluster ward/cluster.yaml"),
		RunE: func(cmd *cobra.Command, args []string) error {
			roster, err := readCluster(cmd, cluster)
			if err != nil {
				return err
			}
			c, err := open(cmd, args[0])
			if err != nil {
				return err
			}
			if err := contributor.SameRoster(c.Head(), roster); err != nil {
				return failed(args[0], err)
			}
			manifest, err := c.Verify()
			if err != nil {
				return explain(args[0], c, err)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "manifest %x\nOK: %d contributors; sound if one of them was honest\n", manifest, len(c.Head().Contributors))
			return nil
		},
	}
	clusterFlag(cmd, &cluster)
	return cmd
}

func install() *cobra.Command {
	return &cobra.Command{
		Use:   "install DIR CLUSTER",
		Short: "Put a ceremony's keys into a cluster that has not been started yet",
		Long: `CLUSTER is the directory that statnet init wrote. Copies each node the keys that
its role needs, names their manifest in cluster.yaml and signs the ledger's first
record anew, because it pins cluster.yaml. Refused once a ledger exists: statnet
ceremony run starts keys there. Run statnet ceremony verify first. Test keys
(statnet ceremony insecure) are installed as such: every output will say so.`,
		Example: "  statnet ceremony install keys ward",
		Args:    cli.Exactly[*cobra.Command](2, "DIR and CLUSTER", "statnet ceremony install keys ward"),
		RunE: func(cmd *cobra.Command, args []string) error {
			keys, test, err := keysIn(args[0])
			if err != nil {
				return err
			}
			manifest, err := provision.InstallProofs(args[1], keys, test)
			var started *provision.StartedError
			switch {
			case errors.As(err, &started):
				return &cli.Error{Code: cli.Usage, Err: err, What: fmt.Sprintf("install keys into %s: %s has been started", args[1], started.Node),
					Cause: "its ledger pins a cluster.yaml without these keys", Next: "statnet init NEW; statnet ceremony install " + args[0] + " NEW"}
			case err != nil:
				return cli.Usagef("statnet ceremony install --help", "install keys into %s: %s", args[1], err)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "manifest %x\n", manifest)
			return nil
		},
	}
}

func insecure() *cobra.Command {
	return &cobra.Command{
		Use:   "insecure DIR",
		Short: "Make test keys at once, with which this machine can forge every proof",
		Long: `For demonstrations and tests: no ceremony, one process that knows the secret. Every
node that uses such keys must say so in its node.yaml, and every result says
PROOFS: INSECURE TEST KEYS. Complete keys in DIR are kept. Takes about a minute.`,
		Example: "  statnet ceremony insecure testkeys && statnet ceremony install testkeys ward",
		Args:    cli.Exactly[*cobra.Command](1, "DIR", "statnet ceremony insecure testkeys"),
		RunE: func(cmd *cobra.Command, args []string) error {
			manifest, err := zk.Insecure(args[0], func(c zk.Circuit, k, total int) {
				if k < total {
					say(cmd)(fmt.Sprintf("%s (%d of %d)", c, k+1, total))
				}
			})
			if err != nil {
				return fmt.Errorf("make test keys: %w", err)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "manifest %x\n%s\n", manifest, node.InsecureProofs)
			return nil
		},
	}
}

func open(cmd *cobra.Command, dir string) (*ceremony.Ceremony, error) {
	c, err := ceremony.Open(dir, circuits, say(cmd))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil, cli.Usagef("statnet ceremony begin "+dir+" --cluster CLUSTER.yaml", "%s: no ceremony has begun there, e.g. statnet ceremony begin %s", dir, dir)
	case errors.Is(err, ceremony.ErrTranscript):
		return nil, failed(dir, err)
	}
	return c, err
}

// next says whose turn it is.
func next(cmd *cobra.Command, dir string, c *ceremony.Ceremony) error {
	r, by, ok := c.Due()
	if ok {
		say(cmd)(fmt.Sprintf("next turn: %s (%s)", by.Path, r))
	}
	fmt.Fprintln(cmd.OutOrStdout(), "next: "+command(dir, c))
	return nil
}

func say(cmd *cobra.Command) func(string) {
	return func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), line) }
}

func clusterFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVar(file, "cluster", "", "cluster.yaml whose servers and verifiers contribute")
}

func readCluster(cmd *cobra.Command, file string) (*config.Cluster, error) {
	if file == "" {
		return nil, cli.Usagef(cmd.CommandPath()+" --help", "--cluster: required, e.g. --cluster ward/cluster.yaml")
	}
	c, err := config.ReadCluster(file)
	if err != nil {
		return nil, nodeconfig.Explain("read "+file, file, err)
	}
	return c, nil
}
