package ledger

import (
	"bytes"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestWhatIsNotAReceiptIsRefused checks that a wrong argument gives exit code 2, unlike a receipt
// that fails verification.
func TestWhatIsNotAReceiptIsRefused(t *testing.T) {
	dir := t.TempDir()
	big := filepath.Join(dir, "big.tar")
	testkit.Write(t, big, "")
	must.OK(t, os.Truncate(big, receipt.MaxSize+1))
	for _, tt := range []struct{ name, path, want string }{
		{"absent", filepath.Join(dir, "absent.tar"), "no such file"},
		{"a directory", dir, "must be a file"},
		{"one byte too long", big, "at most"},
	} {
		_, _, err := openReceipt(tt.path)
		if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: openReceipt = %v (exit %d), want %q and exit 2", tt.name, err, cli.CodeOf(err), tt.want)
		}
	}
	must.OK(t, os.Truncate(big, receipt.MaxSize))
	if f, size, err := openReceipt(big); err != nil || size != receipt.MaxSize || f.Close() != nil {
		t.Errorf("exactly the limit: openReceipt = %d bytes, %v", size, err)
	}
}

// TestReceiptOfTheFirstRelease verifies a receipt offline, with and without its ciphertexts. No
// altered receipt may pass.
func TestReceiptOfTheFirstRelease(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-cluster.tar.gz")
	policy, err := note.ParsePolicy(testkit.Read(t, dir, "record-3.proof.policy"))
	must.OK(t, err)
	data := bytes.NewReader(testkit.Read(t, dir, "receipt.tar"))
	report, err := verifyFile(data, policy)
	must.OK(t, err)
	must.OK(t, reverify(t.Context(), data, report, nil, nil))
	other := policy
	other.Quorum++
	if _, err := verifyFile(data, other); cli.CodeOf(err) != cli.VerificationFailed || !strings.HasPrefix(err.Error(), "VERIFICATION FAILED: policy") || !strings.Contains(err.Error(), "does not belong to the cluster") {
		t.Errorf("under another policy: %v", err)
	}
	if _, err := verifyFile(io.NewSectionReader(data, 0, data.Size()/2), policy); cli.CodeOf(err) != cli.VerificationFailed {
		t.Errorf("half a receipt: %v", err)
	}

	whole := func(change func(blobs []receipt.Blob) []receipt.Blob) receipt.Content {
		receipt, err := receipt.Read(data)
		must.OK(t, err)
		must.OK(t, receipt.AddBlobs(report, func(d record.Hash) ([]byte, error) {
			name := hex.EncodeToString(d[:])
			return testkit.Read(t, dir, "v1/data/blobs", name[:2], name[2:]), nil
		}))
		receipt.Blobs = change(receipt.Blobs)
		var out bytes.Buffer
		must.OK(t, receipt.Write(&out))
		return bytes.NewReader(out.Bytes())
	}
	if err := reverify(t.Context(), whole(slices.Clone), report, nil, nil); err != nil {
		t.Errorf("checked again with its ciphertexts: %v", err)
	}
	altered := whole(func(blobs []receipt.Blob) []receipt.Blob {
		for _, b := range blobs {
			b.Data[len(b.Data)-1] ^= 1
		}
		return blobs
	})
	if err := reverify(t.Context(), altered, report, nil, nil); err == nil {
		t.Error("other ciphertexts are accepted")
	}
	lacksOne := whole(func(blobs []receipt.Blob) []receipt.Blob { return blobs[1:] })
	must.Equal(t, cli.CodeOf(reverify(t.Context(), lacksOne, report, nil, nil)), cli.VerificationFailed)
}

// TestKeysThatAreNone checks that an invalid --keys is a usage error, not a skipped check.
func TestKeysThatAreNone(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"none", "damaged"} {
		if keys, err := loadKeys(dir); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "--keys "+dir) {
			t.Errorf("%s: loadKeys = %v, %v; want exit code 2 and the directory", name, keys, err)
		}
		testkit.Write(t, filepath.Join(dir, "manifest.json"), "{")
	}
}

func TestMissingKeysNameTheirManifest(t *testing.T) {
	data := bytes.NewReader(testkit.Read(t, "../../chain/receipt/testdata/older/rules-4.tar"))
	r, err := receipt.Read(data)
	must.OK(t, err)
	policy, err := note.ParsePolicy(r.Policy)
	must.OK(t, err)
	report, err := verifyFile(data, policy)
	must.OK(t, err)
	must.OK(t, reverify(t.Context(), data, report, receipt.OnlyKeys(&queriertest.Keys{}), nil))
	must.Contains(t, report.Unconfirmed(true), "the proof keys are not at hand", hex.EncodeToString(report.Key.Proofs[:]), "--keys FOLDER")

	report, err = verifyFile(data, policy)
	must.OK(t, err)
	must.OK(t, reverify(t.Context(), data, report, receipt.OnlyKeys(&queriertest.Keys{}, &queriertest.Keys{Digest: report.Key.Proofs}), nil))
	must.Equal(t, checkedOf(report, true).Warnings, []string{"PROOFS: INSECURE TEST KEYS: whoever made them can forge every proof"})
}

func TestANewerReceiptAsksForAnUpdate(t *testing.T) {
	err := receiptError(&receipt.Failure{Check: "ROSTER", Item: "leaf 9", Err: fsm.ErrNewer})
	must.Equal(t, cli.CodeOf(err), cli.VerificationFailed)
	must.Contains(t, err.Error(), "not verified: this build of statnet is too old")
	must.Lacks(t, err.Error(), "VERIFICATION FAILED")
}
