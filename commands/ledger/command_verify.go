package ledger

import (
	"cmp"
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"

	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
)

func verifyCommand() *cobra.Command {
	var policyFile, keys string
	var again bool
	cmd := &cobra.Command{
		Use: "verify [FILE]", Short: "Verify a receipt or export offline, or the whole ledger online", Args: cobra.MaximumNArgs(1),
		Long: `With FILE, verifies offline a receipt from statnet query --receipt or an export from
statnet ledger export. The trusted verifier keys come from --policy or from the
cluster of --config, never from FILE itself. --reverify also adds the ciphertexts
and verifies the proofs again, if the receipt contains them (query --with-blobs).

Without FILE, reads the whole ledger from the verifiers, hashes and validates every
record, and compares the checkpoints of all verifiers.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if again && (len(args) == 0 || isExport(args[0])) || keys != "" && !again {
				return cli.Usagef("statnet ledger verify --help", "--reverify, --keys: only together, for a FILE that statnet query --receipt FILE --with-blobs wrote")
			}
			var c Checked
			var err error
			if len(args) == 0 {
				err = withLedger(cmd, func(_ *nodeconfig.Setup, l *Ledger) error { c, err = l.verify(); return err })
			} else {
				c, err = checkFile(cmd, args[0], policyFile, again, keys)
			}
			if err != nil && !errors.Is(err, errNoBlobs) {
				return err
			}
			return cmp.Or(printChecked(cmd, c), err)
		},
	}
	cmd.Flags().StringVar(&policyFile, "policy", "", "file with the trusted verifier keys (C2SP tlog-policy)")
	cmd.Flags().BoolVar(&again, "reverify", false, "with FILE: add its ciphertexts and check its proofs again")
	cmd.Flags().StringVar(&keys, "keys", "", "with --reverify: folder of the proof keys (manifest.json and the .vk files); default: those of the node of --config")
	return cmd
}

// checkFile verifies an export or a receipt. If again is set, it also reverifies the receipt's
// ciphertexts and proofs. The result is valid without an error, and with [errNoBlobs].
func checkFile(cmd *cobra.Command, file, policyFile string, again bool, keysDir string) (c Checked, err error) {
	policy, err := pinnedPolicy(cmd, policyFile)
	if err != nil {
		return c, err
	}
	if isExport(file) {
		return checkExport(file, policy)
	}
	f, size, err := openReceipt(file)
	if err != nil {
		return c, err
	}
	defer f.Close()
	archive := io.NewSectionReader(f, 0, size)
	report, err := verifyFile(archive, policy)
	if err != nil {
		return c, err
	}
	if again {
		keys, err := proofKeyLoader(cmd, keysDir)
		if err != nil {
			return c, err
		}
		err = reverify(archive, report, keys)
		return checkedOf(report), err
	}
	return checkedOf(report), nil
}

func checkedOf(report *receipt.Report) Checked {
	return Checked{Lines: report.Lines, Warnings: report.Warnings, NotChecked: report.NotChecked}
}

// proofKeyLoader returns a function that provides the verifying keys: those in dir or, if dir is
// empty, those that the node of --config has or can fetch.
func proofKeyLoader(cmd *cobra.Command, dir string) (func(record.Hash) (*zk.Keys, error), error) {
	if dir != "" {
		k, err := loadKeys(dir)
		return func(record.Hash) (*zk.Keys, error) { return k, nil }, err
	}
	return func(manifest record.Hash) (*zk.Keys, error) {
		if n, err := openOffline(cmd); err == nil {
			if k, err := n.Proofs.Get(cmd.Context(), manifest); err == nil {
				return k, nil
			}
		}
		n, _, err := openNode(cmd)
		if err == nil {
			defer n.Close()
			var k *zk.Keys
			if k, err = n.Proofs.Get(cmd.Context(), manifest); err == nil {
				return k, nil
			}
		}
		if errors.Is(err, nodeconfig.ErrNoNode) {
			return nil, cli.Usagef("ask the cluster's operator for manifest.json and the .vk files, and add --keys FOLDER", "--keys: required to check the proofs of this receipt again")
		}
		return nil, cli.Usagef("statnet ledger verify --help", "--keys: required to check the proofs of this receipt again, e.g. --keys ward/v1/proofs: %v", err)
	}, nil
}

// pinnedPolicy returns the trusted verifier keys, from file or else from the cluster of --config.
// They never come from the receipt.
func pinnedPolicy(cmd *cobra.Command, file string) (note.Policy, error) {
	if file == "" {
		n, err := openOffline(cmd)
		if errors.Is(err, nodeconfig.ErrNoNode) {
			return note.Policy{}, cli.Usagef("ask the cluster's operator for policy.txt (statnet ledger export ledger.tar; tar -xf ledger.tar policy.txt), and add --policy policy.txt",
				"--policy: required, because there is no node.yaml here from which to take the verifiers' keys")
		}
		if err != nil {
			return note.Policy{}, err
		}
		return n.Policy, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return note.Policy{}, cli.Usagef("statnet ledger verify --help", "--policy: %v", err)
	}
	p, err := note.ParsePolicy(text)
	if err != nil {
		return note.Policy{}, cli.Usagef("statnet ledger verify --help", "--policy %s: %v", file, err)
	}
	return p, nil
}

func printChecked(cmd *cobra.Command, c Checked) error {
	globals, err := cli.GlobalsFrom(cmd.Flags())
	if err != nil {
		return err
	}
	c.Schema, c.OK = "statnet.verify.v1", true
	rows := cli.Rows{Head: []string{"result", "what"}}
	text := ""
	add := func(result, separator string, lines []string) {
		for _, l := range lines {
			rows.Add(result, l)
			text += result + separator + l + "\n"
		}
	}
	add("ok", "  ", c.Lines)
	add("WARNING", ": ", c.Warnings)
	add("NOT CHECKED", ": ", c.NotChecked)
	if globals.Output != cli.Table {
		return cli.Print(cmd.OutOrStdout(), globals.Output, c, rows)
	}
	_, err = io.WriteString(cmd.OutOrStdout(), text+"OK\n")
	return err
}
