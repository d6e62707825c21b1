package ledger

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"statnet/chain/blob"
	"statnet/chain/note"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/nodeconfig"
)

func exportCommand() *cobra.Command {
	var withBlobs bool
	var proofOf int64
	cmd := &cobra.Command{
		Use: "export FILE", Short: "Export the whole ledger to one file, as an archive for audits", Args: cobra.ExactArgs(1),
		Long: `Verifies every co-signed record and writes it to FILE. statnet ledger verify FILE can
check the export at any later time, without a server. No command restores a ledger
from an export.

Every export lacks the lists of commitments, the epoch proofs, and the answers'
ciphertexts and proofs. To keep all proofs of a result, write its receipt with
statnet query --receipt FILE.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if proofOf < -1 {
				return cli.Usagef("statnet ledger log", "--tlog-proof %d: must be the index of a record, e.g. 0", proofOf)
			}
			return withLedger(cmd, func(setup *nodeconfig.Setup, l *Ledger) error {
				if proofOf >= 0 {
					return exportProof(args[0], l, uint64(proofOf))
				}
				s := exportSource{cluster: setup.Cluster.Raw, policy: l.node.Policy, signed: l.Signed, leaf: l.Leaf}
				if withBlobs {
					s.blob = func(d []byte) ([]byte, error) { return l.node.Verifiers.GetBlob(cmd.Context(), d, blob.MaxBlob) }
				}
				out, err := exportFile(cmd.Context(), args[0], s)
				if err != nil {
					return err
				}
				return cli.Print(cmd.OutOrStdout(), setup.Globals.Output, out, out.rows(withBlobs))
			})
		},
	}
	cmd.Flags().BoolVar(&withBlobs, "with-blobs", false, "include the keys, aggregates and shares that the verifiers still store, with their proofs")
	cmd.Flags().Int64Var(&proofOf, "tlog-proof", -1, "instead write an inclusion proof for the record with this index (C2SP tlog-proof), with FILE.policy (C2SP tlog-policy) and FILE.record")
	return cmd
}

func (e Exported) rows(withBlobs bool) cli.Rows {
	rows := pairRows("file", e.File, "records", e.Size, "root", e.Root)
	if withBlobs {
		rows.Add("blobs", fmt.Sprintf("%d, %d no longer stored by any verifier", e.Blobs, e.Missing))
	}
	rows.Add("lacks", e.Lacks)
	return rows
}

// exportFile writes the export so that path is either complete or unchanged.
func exportFile(ctx context.Context, path string, s exportSource) (out Exported, err error) {
	created := false
	err = disk.WriteStream(path, func(w io.Writer) (err error) {
		created = true
		out, err = writeExport(w, s)
		return cmp.Or(err, ctx.Err())
	})
	switch {
	case !created:
		return out, cli.Usagef("statnet ledger export --help", "FILE %s: cannot be written: %v", path, errors.Unwrap(err))
	case err != nil:
		return out, fmt.Errorf("export ledger: %w", err)
	}
	out.File = path
	return out, nil
}

// exportProof writes the inclusion proof of a record, and the policy and record needed to check it.
func exportProof(path string, l *Ledger, index uint64) error {
	if err := l.checkIndex("--tlog-proof", index); err != nil {
		return err
	}
	hashes, err := l.Proof(index, l.Signed.Size)
	if err != nil {
		return err
	}
	p := note.Proof{Index: index, Signed: l.Signed, Policy: l.Policy(l.Signed.Size), Hashes: hashes}
	proof, policy, err := p.Marshal()
	if err != nil {
		return err
	}
	leaf, err := l.Leaf(index)
	if err != nil {
		return err
	}
	for name, data := range map[string][]byte{path: proof, path + ".policy": policy, path + ".record": leaf} {
		if err := disk.WriteFile(name, data); err != nil {
			return cli.Usagef("statnet ledger export --help", "FILE %s: cannot be written: %v", name, err)
		}
	}
	return nil
}

// isExport reports whether a file begins like an export of a ledger.
func isExport(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, len(exportVersion)+1)
	_, err = io.ReadFull(f, head)
	return err == nil && string(head) == exportVersion+"\x00"
}

// checkExport verifies an export file and turns a failure into exit code 5.
func checkExport(path string, policy note.Policy) (Checked, error) {
	f, err := os.Open(path)
	if err != nil {
		return Checked{}, err
	}
	defer f.Close()
	c, err := verifyExport(bufio.NewReaderSize(f, 1<<20), policy)
	if err != nil {
		return c, &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: " + strings.SplitN(err.Error(), "\n", 2)[0],
			Cause: path + " is not what the verifiers co-signed", Next: "keep the file and contact the operators of the verifiers", Err: err}
	}
	c.IsExport = true
	return c, nil
}
