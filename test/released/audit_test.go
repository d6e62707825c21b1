package released

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/receipt"
	"statnet/commands"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/querier"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// audit runs `ledger verify` on a receipt of the cluster in dir.
func audit(t *testing.T, dir, file string, flags ...string) (string, error) {
	var out strings.Builder
	args := []string{"ledger", "verify", file, "--policy", filepath.Join(dir, "record-3.proof.policy")}
	err := commands.Run(t.Context(), append(args, flags...), &out, io.Discard)
	return out.String(), err
}

// TestEveryFrozenReceiptHasItsExitCode audits each receipt of each archive, with the proof keys beside it.
func TestEveryFrozenReceiptHasItsExitCode(t *testing.T) {
	level.SkipIfQuick(t)
	// These have all proofs and their key. Stored receipts are named by the start of their query's id.
	confirmed := map[string][]string{
		researchArchive:     {"f6203558"},
		"released-d79b8f2c": {"dc94ed84", "receipt-answer16.tar", "receipt-answer4.tar", "receipt-course.tar"},
		studyArchive:        {"7cfb1208", "receipt-course.tar", "receipt-patients.tar", "receipt-variance.tar"},
		datedArchive:        {"022767d1", "receipt-patients.tar", "receipt-trend.tar", "receipt-variance.tar"},
	}
	total := 0
	for _, archive := range match(t, "../../testdata", "released-*.tar.gz") {
		name, root := strings.TrimSuffix(filepath.Base(archive), ".tar.gz"), Unpack(t, archive)
		var got []string
		must.OK(t, filepath.WalkDir(root, func(file string, _ fs.DirEntry, err error) error {
			if isReceipt, _ := filepath.Match("receipt*.tar", filepath.Base(file)); !isReceipt {
				return err
			}
			total++
			if id := filepath.Base(file); isConfirmed(t, file) {
				if id == "receipt.tar" {
					id = filepath.Base(filepath.Dir(file))[:8]
				}
				got = append(got, id)
			}
			return err
		}))
		must.Equal(t, got, confirmed[name])
	}
	must.Equal(t, total >= 56, true)

	for _, file := range match(t, "../../chain/receipt/testdata/older", "*.tar") {
		dir, data := t.TempDir(), testkit.Read(t, file)
		rcpt, err := receipt.Read(bytes.NewReader(data))
		must.OK(t, err)
		testkit.Write(t, filepath.Join(dir, "record-3.proof.policy"), rcpt.Policy)
		testkit.Write(t, filepath.Join(dir, "receipt.tar"), data)
		must.Equal(t, isConfirmed(t, filepath.Join(dir, "receipt.tar")), false)
	}
}

// isConfirmed audits a receipt with the keys of the nearest cluster above it. It reports whether the exit
// code is 0, and requires 3 otherwise.
func isConfirmed(t *testing.T, file string) bool {
	exists := func(dir, name string) bool { _, err := os.Stat(filepath.Join(dir, name)); return err == nil }
	dir := filepath.Dir(file)
	for !exists(dir, "record-3.proof.policy") && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	var flags []string
	if exists(dir, "proofs") {
		flags = []string{"--keys", filepath.Join(dir, "proofs")}
	}
	out, err := audit(t, dir, file, flags...)
	last := out[strings.LastIndex(strings.TrimSpace(out), "\n")+1:]
	if err == nil {
		must.Equal(t, last, "OK\n")
		must.Contains(t, out, "ok  epochs: all", "ok  result: ")
	} else if cli.CodeOf(err) != cli.Partial || !strings.HasPrefix(last, "NOT CONFIRMED: the ") {
		t.Errorf("%s: %v, want exit code 0 or 3\n%s", file, err, out)
	}
	return err == nil
}

// TestAReleasedTrendGetsItsProofs follows the last line of the audit of a trend that 0.11.0 stored without them.
func TestAReleasedTrendGetsItsProofs(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, provenStudy)
	q := openQuerier(t, dir, openVerifier(t, dir))
	q.Now = func() time.Time { return afterReleases }
	kept, err := q.Find("02ea9cb57b911b90")
	must.OK(t, err)
	out, _ := audit(t, dir, q.ReceiptOf(kept.ID), "--keys", filepath.Join(dir, "proofs"))
	must.Contains(t, out, "NOT CONFIRMED: the epochs, because the receipt lacks the proofs. ", "`statnet report 02ea9cb57b911b90 --receipt FILE`")
	must.OK(t, q.CompleteReceipt(t.Context(), kept))
	must.Equal(t, isConfirmed(t, q.ReceiptOf(kept.ID)), true)
}

// TestNoReleasedTrendFailsItsAudit also requires the confirmation of those whose events today's code finds, too.
func TestNoReleasedTrendFailsItsAudit(t *testing.T) {
	level.SkipIfQuick(t)
	confirmed := []string{provenWard, homeWard, watchedWard, deskWard, researchCluster, keyedCluster, provenStudy, upgradedWard,
		datedStudy, foundedWard}
	for _, release := range slices.Concat(withProtocol5[:1], withProtocol6, confirmed) {
		t.Run(release, func(t *testing.T) {
			dir, trends := unpack(t, release), 0
			var flags []string
			if slices.Contains([]string{researchCluster, keyedCluster, provenStudy, datedStudy}, release) {
				flags = []string{"--keys", filepath.Join(dir, "proofs")}
			}
			for _, file := range match(t, dir, "dr-a/data/queries/*/receipt.tar") {
				if !bytes.Contains(testkit.Read(t, file), []byte(`"five_minutes"`)) {
					continue
				}
				trends++
				out, err := audit(t, dir, file, flags...)
				must.Equal(t, err == nil || cli.CodeOf(err) == cli.Partial, true)
				must.ContainsIf(t, out, "ok  result: trend of rr", slices.Contains(confirmed, release))
				must.ContainsIf(t, out, "NOT CONFIRMED: the figures, because this release computes other values", !slices.Contains(confirmed, release))
			}
			must.Equal(t, trends > 0, true)
		})
	}
}

// TestAReleasedSumGetsAReceiptWithItsKey audits a variance of 0.9.0 with its real proofs.
func TestAReleasedSumGetsAReceiptWithItsKey(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, researchCluster)
	printed := readAnswer(t, filepath.Join(dir, "answer.json"))
	q := openQuerier(t, dir, openVerifier(t, dir))
	q.Now = func() time.Time { return afterReleases }
	kept, err := q.Find(printed.ID)
	must.OK(t, err)
	a, err := q.Fetch(t.Context(), kept, querier.Request{WithBlobs: true, WithKey: true})
	must.OK(t, err)
	keys := "--keys=" + filepath.Join(dir, "proofs")

	out, err := audit(t, dir, a.Receipt, keys)
	must.Equal(t, cli.CodeOf(err), cli.Partial)
	must.Lacks(t, out, "ok  result")
	must.Contains(t, out, "--with-key")

	rcpt, file := a.ReceiptWithKey, filepath.Join(dir, "with-key.tar")
	must.OK(t, disk.WriteStream(file, rcpt.Write))
	out, err = audit(t, dir, file)
	must.Equal(t, cli.CodeOf(err), cli.Partial)
	must.Contains(t, out, "NOT CONFIRMED: the figures and the epochs, because the proof keys are not at hand",
		fmt.Sprintf("%x", sha256.Sum256(testkit.Read(t, dir, "proofs/manifest.json"))))
	out, err = audit(t, dir, file, keys)
	must.OK(t, err)
	must.Contains(t, out, "ok  epochs: all", "ok  result: variance of rr is "+string(printed.Value)+" ms2, for ")

	rcpt.Result = bytes.Replace(rcpt.Result, []byte(`"value": `), []byte(`"value": 1`), 1)
	must.OK(t, rcpt.Sign(q.Origin, q.Signer))
	must.OK(t, disk.WriteStream(file, rcpt.Write))
	_, err = audit(t, dir, file, keys)
	must.Equal(t, cli.CodeOf(err), cli.VerificationFailed)
	must.Contains(t, err.Error(), "result: value")
}
