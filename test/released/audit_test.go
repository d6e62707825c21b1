package released

import (
	"bytes"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/commands"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/querier"
	"statnet/test/must"
	"statnet/test/testkit"
)

// audit runs `ledger verify --reverify` on a receipt of the cluster in dir.
func audit(t *testing.T, dir, file string, flags ...string) (string, error) {
	var out strings.Builder
	args := []string{"ledger", "verify", file, "--reverify", "--policy", filepath.Join(dir, "record-3.proof.policy")}
	err := commands.Run(t.Context(), append(args, flags...), &out, io.Discard)
	return out.String(), err
}

// TestNoReleasedTrendFailsItsAudit also requires the confirmation of those whose events today's code finds, too.
func TestNoReleasedTrendFailsItsAudit(t *testing.T) {
	confirmed := []string{provenWard, homeWard, watchedWard, deskWard, researchCluster, keyedCluster, provenStudy, upgradedWard}
	for _, release := range slices.Concat(withProtocol5[:1], withProtocol6, confirmed) {
		t.Run(release, func(t *testing.T) {
			dir, trends := unpack(t, release), 0
			var flags []string
			if slices.Contains([]string{researchCluster, keyedCluster, provenStudy}, release) {
				flags = []string{"--keys", filepath.Join(dir, "proofs")}
			}
			for _, file := range match(t, dir, "dr-a/data/queries/*/receipt.tar") {
				if !bytes.Contains(testkit.Read(t, file), []byte(`"five_minutes"`)) {
					continue
				}
				trends++
				out, err := audit(t, dir, file, flags...)
				must.OK(t, err)
				must.ContainsIf(t, out, "ok  result: course of rr", slices.Contains(confirmed, release))
				must.ContainsIf(t, out, "WARNING: result: not confirmed", !slices.Contains(confirmed, release))
			}
			must.Equal(t, trends > 0, true)
		})
	}
}

// TestAReleasedSumGetsAReceiptWithItsKey audits a variance of 0.9.0 with its real proofs.
func TestAReleasedSumGetsAReceiptWithItsKey(t *testing.T) {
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
	must.OK(t, err)
	must.Lacks(t, out, "ok  result")
	must.Contains(t, out, "--with-key")

	rcpt, file := a.ReceiptWithKey, filepath.Join(dir, "with-key.tar")
	must.OK(t, disk.WriteStream(file, rcpt.Write))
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
