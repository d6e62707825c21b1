//go:build e2e

package e2e

import (
	"bufio"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAnswersOutliveTheNetwork runs two scenarios on one small cluster: a querier that is interrupted
// and fetches its result later, and an auditor that has only files.
func TestAnswersOutliveTheNetwork(t *testing.T) {
	t.Parallel()
	c := harness.Deploy(t, "--gateways", "2", "--servers", "2", "--verifiers", "3", "--patients", "8")
	c.Start("v1", "v2", "v3", "s1", "s2", "gw-1", "gw-2")
	files := t.TempDir()
	file := func(name string) string { return filepath.Join(files, name) }

	if a := c.Query(t, 0, "", "--stat", "mean", "--window", "10m", "--reverify", "--receipt", file("receipt.tar")); !a.Verification.Reverified {
		t.Fatal("query --reverify does not say that it did")
	}
	t.Run("export", func(t *testing.T) { export(t, c, file) })
	t.Run("the doctor leaves", func(t *testing.T) { doctorLeaves(t, c) })
	c.Stop()
	t.Run("two files are enough", func(t *testing.T) { onlyFiles(t, file) })
}

// export writes the ledger with everything that verifiers keep, and the proof of
// its first record, which is on every node as genesis.cbor.
func export(t *testing.T, c *harness.Cluster, file func(string) string) {
	out, _ := harness.Succeeds(t, "ledger", "export", file("ledger"), "--with-blobs", "--config", c.File("op-1"), "--output", "json")
	if wrote := harness.Decode[struct{ Blobs int }](t, out); wrote.Blobs < 5 {
		t.Errorf("%d blobs, want two ciphertexts, their sum and two shares at least", wrote.Blobs)
	}
	harness.Succeeds(t, "ledger", "export", file("genesis"), "--tlog-proof", "0", "--config", c.File("op-1"))
	if proof := testkit.Read(t, file("genesis")); !bytes.HasPrefix(proof, []byte("c2sp.org/tlog-proof@v1\nindex 0\n")) {
		t.Errorf("proof = %.60q", proof)
	}
	if !bytes.Equal(testkit.Read(t, file("genesis.record")), testkit.Read(t, c.Dir, "op-1", "genesis.cbor")) {
		t.Error("record 0 is not genesis.cbor")
	}
}

// doctorLeaves interrupts a query that is waiting for a gateway, then runs the command that the
// message suggests.
func doctorLeaves(t *testing.T, c *harness.Cluster) {
	c.Kill("gw-2")
	cmd := exec.Command(harness.Binary, "query", "--config", c.File("dr-a"), "--stat", "mean", "--window", "24h", "--timeout", "15s", "--log-level", "debug")
	stderr, err := cmd.StderrPipe()
	must.OK(t, err)
	must.OK(t, cmd.Start())
	next := ""
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if strings.Contains(lines.Text(), "query registered") {
			must.OK(t, cmd.Process.Signal(syscall.SIGINT))
		}
		if text, ok := strings.CutPrefix(lines.Text(), "next:  statnet "); ok {
			next = text
		}
	}
	_ = cmd.Wait()
	if code := cmd.ProcessState.ExitCode(); code != 130 || !strings.HasPrefix(next, "report ") {
		t.Fatalf("interrupted query = %d, next: %q; want 130 and statnet report", code, next)
	}
	list := func() string {
		out, _, _ := harness.Run(t, "report", "--config", c.File("dr-a"))
		return out
	}
	if got := list(); strings.Count(got, "not read") != 1 {
		t.Errorf("list of queries after Ctrl-C:\n%s", got)
	}
	out, _ := harness.Ends(t, 3, "gw-2: no_answer", append(strings.Fields(next), "--config", c.File("dr-a"), "--output", "json")...)
	harness.Parse(t, out).Of(t, 1, 4)
	if got := list(); strings.Contains(got, "not read") {
		t.Errorf("list of queries when all are read:\n%s", got)
	}
}

// onlyFiles checks in an empty directory with the binary, the receipt and the
// policy: no configuration, no environment, no network.
func onlyFiles(t *testing.T, file func(string) string) {
	dir := t.TempDir()
	for name, from := range map[string]string{"statnet": harness.Binary, "receipt.tar": file("receipt.tar"), "ledger": file("ledger"), "ward.policy": file("genesis.policy")} {
		data := testkit.Read(t, from)
		must.OK(t, os.WriteFile(filepath.Join(dir, name), data, 0o700))
	}
	right := testkit.Read(t, dir, "ward.policy")
	weaker := strings.Replace(string(right), "group vns 3 ", "group vns 2 ", 1)
	if weaker == string(right) {
		t.Fatalf("policy has no quorum of 3:\n%s", right)
	}
	testkit.Write(t, filepath.Join(dir, "wrong.policy"), weaker)
	for _, tt := range []struct {
		args string
		code int
		want string
	}{
		{"receipt.tar --policy ward.policy", 3, "ok  sum: "},
		{"receipt.tar --policy ward.policy --reverify", 3, "NOT CONFIRMED: the figures and the epochs, because the cluster had no proofs"},
		{"ledger --policy ward.policy", 0, "\nOK: an export of the ledger"},
		{"receipt.tar --policy wrong.policy", 5, "the receipt does not belong to the cluster of --config or --policy"},
		{"ledger --policy wrong.policy", 5, "VERIFICATION FAILED"},
		{"receipt.tar", 2, "--policy: required"},
	} {
		cmd := exec.Command(filepath.Join(dir, "statnet"), append([]string{"ledger", "verify"}, strings.Fields(tt.args)...)...)
		cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir}
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != tt.code || !strings.Contains(string(out), tt.want) || strings.HasSuffix(string(out), "OK\n") {
			t.Errorf("ledger verify %s = %d, want %d and %q\n%s", tt.args, code, tt.code, tt.want, out)
		}
	}
}
