package ledger

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"statnet/chain/blob"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/output"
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
			if args[0] == "" {
				return cli.Usagef("statnet ledger export --help", "FILE: is empty; try ledger.tar")
			}
			if proofOf < -1 {
				return cli.Usagef("statnet ledger log", "--tlog-proof %d: must be the index of a record, e.g. 0", proofOf)
			}
			files := exportFiles(args[0], proofOf >= 0)
			if err := output.Check(files...); err != nil {
				return err
			}
			return withLedger(cmd, func(setup *nodeconfig.Setup, l *Ledger) error {
				if proofOf >= 0 {
					return exportProof(files, l, uint64(proofOf))
				}
				s := exportSource{cluster: setup.Cluster.Raw, policy: l.node.Policy, signed: l.Signed, leaf: l.Leaf}
				if withBlobs {
					s.blob = func(d []byte) ([]byte, error) { return l.node.Verifiers.GetBlob(cmd.Context(), d, blob.MaxBlob) }
				}
				out, err := exportFile(cmd.Context(), files[0], s)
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

// exportFiles returns the file of an export, or those of an inclusion proof, its policy and its record.
func exportFiles(path string, isProof bool) []output.File {
	file := func(suffix, name string, isEarlier func(io.Reader) bool) output.File {
		return output.File{Flag: "FILE", Path: path + suffix, Kind: output.Kind{Name: name, Example: "ledger", IsEarlier: isEarlier}}
	}
	if !isProof {
		return []output.File{file("", "export", output.Begins(exportVersion+`\x00`))}
	}
	return []output.File{
		file("", "inclusion proof", output.Begins(`c2sp\.org/tlog-proof@`)),
		file(".policy", "policy of an inclusion proof", output.Begins(`# statnet-origin .*\nlog `)),
		file(".record", "record", isRecord),
	}
}

func isRecord(r io.Reader) bool {
	leaf, _ := io.ReadAll(io.LimitReader(r, record.MaxLeaf+1))
	_, err := record.Decode(leaf)
	return err == nil
}

// exportFile writes the export so that the file is either complete or unchanged.
func exportFile(ctx context.Context, f output.File, s exportSource) (out Exported, err error) {
	err = f.Write(func(w io.Writer) (err error) {
		out, err = writeExport(w, s)
		return cmp.Or(err, ctx.Err())
	})
	if err != nil {
		return out, fmt.Errorf("export ledger: %w", err)
	}
	out.File = f.Path
	return out, nil
}

// exportProof writes the inclusion proof of a record, and the policy and record needed to check it.
func exportProof(files []output.File, l *Ledger, index uint64) error {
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
	for i, data := range [][]byte{proof, policy, leaf} {
		if err := files[i].WriteBytes(data); err != nil {
			return err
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
