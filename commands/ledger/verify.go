package ledger

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"

	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/internal/cli"
)

// maxReceipt is the largest receipt that is read, in bytes.
const maxReceipt = 256 << 20

// Checked is what a verification that succeeded says; one that fails is an
// error, and nothing of it is printed.
type Checked struct {
	Schema     string   `json:"schema"` // "statnet.verify.v1"
	OK         bool     `json:"ok"`     // always true
	Lines      []string `json:"checked"`
	Warnings   []string `json:"warnings,omitempty"`
	NotChecked []string `json:"not_checked"`
}

// readReceipt reads a file that claims to be a receipt.
func readReceipt(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, cli.Usagef("statnet ledger verify --help", "FILE %s: no such file can be read, e.g. the one that statnet query --receipt wrote: %v", path, err)
	case !info.Mode().IsRegular():
		return nil, cli.Usagef("statnet ledger verify --help", "FILE %s: must be a file, e.g. the one that statnet query --receipt wrote", path)
	case info.Size() > maxReceipt:
		return nil, cli.Usagef("statnet ledger verify --help", "FILE %s: %d bytes, a receipt has at most %d", path, info.Size(), maxReceipt)
	}
	return os.ReadFile(path)
}

// verifyFile checks a receipt without a network.
func verifyFile(data []byte, policy note.Policy) (*receipt.Report, error) {
	report, err := receipt.Verify(bytes.NewReader(data), policy)
	if err != nil {
		return nil, failed(err)
	}
	return report, nil
}

// failed names the check of a receipt that failed.
func failed(err error) error {
	what, cause := "receipt: archive", err.Error()
	if f, ok := receipt.AsFailure(err); ok {
		what, cause = f.Check+": "+f.Item, f.Err.Error()
		if f.Check == "policy" {
			cause += ": the receipt is of another cluster than --config or --policy names, or was altered"
		}
	}
	return &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: " + what, Cause: cause, Next: "do not use any number of this receipt", Err: err}
}

// reverify repeats what the verifiers did, with the ciphertexts and proofs in a
// receipt: query --receipt FILE --with-blobs puts them there. The records in the
// receipt say which keys of proofs it needs.
func reverify(data []byte, report *receipt.Report, keys func(record.Hash) (*zk.Keys, error)) error {
	rcpt, err := receipt.Read(data)
	if err != nil {
		return err // cannot be: the report is of these bytes
	}
	hctx, err := he.New(he.Std4096())
	if err != nil {
		return err
	}
	var missing error
	err = rcpt.Reverify(report, hctx, func(manifest record.Hash) (receipt.Checker, error) {
		k, err := keys(manifest)
		if missing = err; err != nil {
			return nil, err
		}
		if k.Insecure() {
			report.Warnings = append(report.Warnings, "PROOFS: INSECURE TEST KEYS: whoever made them can forge every proof")
		}
		return receipt.OnlyKeys(k)(manifest)
	})
	if missing != nil {
		return missing
	}
	if _, ok := receipt.AsFailure(err); ok {
		return failed(err)
	}
	return err
}

// loadKeys reads verifying keys whose manifest is whatever lies in dir. Whether
// they are the right ones is Reverify's to say.
func loadKeys(dir string) (*zk.Keys, error) {
	text, err := os.ReadFile(filepath.Join(dir, "manifest.json"))
	if err != nil {
		return nil, cli.Usagef("statnet ledger verify --help", "--keys %s: %v", dir, err)
	}
	keys, err := zk.Load(dir, sha256.Sum256(text), zk.Options{})
	if err != nil {
		return nil, cli.Usagef("statnet ledger verify --help", "--keys %s: %v", dir, err)
	}
	return keys, nil
}
