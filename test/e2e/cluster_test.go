//go:build e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/testkit"
)

// TestClusterOutlivesItsNodes walks through the losses that an operator meets,
// on one cluster of four verifiers, three servers and three gateways.
func TestClusterOutlivesItsNodes(t *testing.T) {
	t.Parallel()
	c := harness.Deploy(t, "--gateways", "3", "--servers", "3", "--verifiers", "4", "--patients", "9")
	c.Start("v1", "v2", "v3", "v4", "s1", "s2", "s3", "gw-1", "gw-2", "gw-3")
	ask := []string{"--stat", "variance", "--window", "24h"}

	receipt := filepath.Join(t.TempDir(), "receipt.tar")
	c.Query(t, 0, "", append(ask, "--receipt", receipt)...).Of(t, 3, 9)
	checkReceipt(t, c, receipt)

	t.Run("one patient", func(t *testing.T) {
		a := c.Query(t, 0, "", "--stat", "mean", "--patient", "p-0001", "--window", "1h")
		if a.Of(t, 1, 1); a.Gateways.Asked != 1 {
			t.Errorf("%d gateways were asked, want 1", a.Gateways.Asked)
		}
	})
	t.Run("a querier without the right computes nothing", func(t *testing.T) {
		before := logged(t, c, "step=Q4", "gw-1", "gw-2", "gw-3")
		c.Query(t, 6, "refused by policy", "--stat", "mean", "--window", "1h", "--purpose", "research")
		if after := logged(t, c, "step=Q4", "gw-1", "gw-2", "gw-3"); after != before {
			t.Errorf("gateways logged %d lines of Q4 for a refused query", after-before)
		}
	})
	t.Run("a gateway is killed", func(t *testing.T) {
		c.Kill("gw-3")
		defer c.Start("gw-3")
		c.Query(t, 3, "gw-3: no_answer", ask...).Of(t, 2, 6)
	})
	patiently := append([]string{"--timeout", "3m"}, ask...)
	t.Run("a node hangs", func(t *testing.T) {
		c.Frozen("v4", func() { c.Query(t, 0, "", ask...).Of(t, 3, 9) })
		c.Frozen("s3", func() { c.Query(t, 0, "", patiently...).Of(t, 3, 9) }) // gw-3 moves to its standby
		c.Frozen("gw-2", func() { c.Query(t, 3, "gw-2: no_answer", ask...).Of(t, 2, 6) })
	})
	t.Run("one verifier of four is killed, then a second", func(t *testing.T) {
		c.Kill("v1")
		c.Query(t, 0, "", ask...)
		c.Kill("v2")
		c.Query(t, 7, "2 of 4 verifiers reachable, 3 must sign", ask...)
		c.Start("v1", "v2")
	})
	t.Run("one server of three is killed, then a second", func(t *testing.T) {
		c.Kill("s1") // the one that coordinates, and gw-1's home
		c.Query(t, 0, "", patiently...).Of(t, 3, 9)
		c.Query(t, 0, "", ask...).Of(t, 3, 9) // the standby does not send this one, so gw-1 finds it in its ledger
		c.Kill("s2")
		c.Query(t, 7, "1 of 3 servers reachable, want 2 for threshold decryption", ask...)
		c.Start("s1", "s2")
		c.Query(t, 0, "", patiently...)
	})
	c.WaitFor(func() error { return checkGatewaysAtHome(t, c) }) // a gateway that holds its lease answers from anywhere
	t.Run("patches", func(t *testing.T) {
		for _, reader := range []string{"op-1", "dr-a"} { // the policy of init names all patients to dr-a
			if out, _ := harness.Succeeds(t, "status", "--patches", "--config", c.File(reader)); strings.Count(out, "running, synthetic") != 9 || !strings.Contains(out, "p-0009") {
				t.Errorf("patches for %s, want 9 that run\n%s", reader, out)
			}
		}
	})
	t.Run("status", func(t *testing.T) {
		if out, _ := harness.Succeeds(t, "status", "--config", c.File("dr-a")); strings.Count(out, " ok ") != 10 {
			t.Errorf("status, want 10 nodes ok\n%s", out)
		}
	})
	t.Run("the ledger re-reads", func(t *testing.T) {
		if out, _ := harness.Succeeds(t, "ledger", "verify", "--config", c.File("op-1")); !strings.HasSuffix(out, "OK\n") {
			t.Errorf("ledger verify printed\n%s", out)
		}
		if out, _ := harness.Succeeds(t, "ledger", "log", "--config", c.File("op-1"), "--output", "csv"); strings.Count(out, ",END,") < 5 {
			t.Errorf("ledger log, want 5 queries that ended\n%s", out)
		}
	})
}

// checkGatewaysAtHome returns an error unless the three gateways are attached to their home servers, and
// their nine patients are recorded.
func checkGatewaysAtHome(t *testing.T, c *harness.Cluster) error {
	t.Helper()
	out, errs, code := harness.Run(t, "status", "--config", c.File("op-1"), "--output", "json")
	if code != 0 {
		return fmt.Errorf("status = %d, want 0\n%s%s", code, out, errs)
	}
	status := harness.Decode[health.Cluster](t, out)
	for gateway, home := range map[string]string{"gw-1": "s1", "gw-2": "s2", "gw-3": "s3"} {
		if got := status.Gateway(gateway).Detail["attached_to"]; got != home {
			return fmt.Errorf("%s is attached to %q, want %s", gateway, got, home)
		}
	}
	if got := len(status.Patients.Judged); got != 9 {
		return fmt.Errorf("%d patients are judged, want 9\n%s", got, out)
	}
	if missing := status.Patients.NotRecorded(); len(missing) > 0 {
		return fmt.Errorf("not recorded at %s", missing[0])
	}
	return nil
}

// checkReceipt verifies a receipt offline, then with one byte changed.
func checkReceipt(t *testing.T, c *harness.Cluster, file string) {
	t.Helper()
	if out := harness.Unconfirmed(t, "the cluster had no proofs", file, "--config", c.File("op-1")); !strings.Contains(out, "NOT CHECKED: proofs") {
		t.Errorf("ledger verify printed\n%s", out)
	}
	testkit.Edit(t, file, func(data []byte) []byte { data[len(data)/2] ^= 1; return data })
	if out, _ := harness.Ends(t, 5, "VERIFICATION FAILED", "ledger", "verify", file, "--config", c.File("op-1")); strings.Contains(out, "OK\n") {
		t.Errorf("ledger verify of a changed receipt printed\n%s", out)
	}
}

// logged counts how often nodes' logs contain text.
func logged(t *testing.T, c *harness.Cluster, text string, nodes ...string) int {
	t.Helper()
	n := 0
	for _, node := range nodes {
		n += strings.Count(string(testkit.Read(t, c.Log(node))), text)
	}
	return n
}

// TestRepair damages a stopped verifier's files and follows the operator's steps. The failed start
// names the repair command, which mends the ledger but refuses to drop data that only this verifier
// had.
func TestRepair(t *testing.T) {
	t.Parallel()
	c := harness.Deploy(t, "--gateways", "1", "--servers", "3", "--verifiers", "4", "--patients", "3")
	c.Start("v1", "v2", "v3", "v4", "s1", "s2", "s3", "gw-1")
	ask, _ := harness.Latest(time.Hour)
	ask = append(ask, "--stat", "mean", "--min-cohort", "0")
	c.Query(t, 0, "", ask...)
	harness.Ends(t, 2, "it is running", "verifier", "repair", "--config", c.File("v4"))
	c.Kill("v4")
	data := filepath.Join(c.Dir, "v4", "data")
	spoil := func(file string) (restore func()) {
		path := filepath.Join(data, file)
		whole := testkit.Read(t, path)
		testkit.Write(t, path, whole[:len(whole)/3])
		return func() { testkit.Write(t, path, whole) }
	}
	spoil("ledger.db")
	if _, errs, code := harness.Run(t, "verifier", "--config", c.File("v4")); code != 1 || !strings.Contains(errs, "ledger.db") || !strings.Contains(errs, "next:  statnet verifier repair --config") {
		t.Errorf("start with a damaged ledger = %d, want 1 and the repair\n%s", code, errs)
	}
	if out, _ := harness.Succeeds(t, "verifier", "repair", "--config", c.File("v4")); !strings.Contains(out, "rebuilt with") {
		t.Fatalf("repair printed\n%s", out)
	}
	c.Start("v4")
	c.Kill("v1") // v4 must sign now: three of four are needed
	c.Query(t, 0, "", ask...)
	c.Kill("v4")
	for _, file := range []string{"raft.db", "signer.journal"} {
		restore := spoil(file)
		_, errs, code := harness.Run(t, "verifier", "repair", "--config", c.File("v4"))
		if lines := strings.Split(strings.TrimSpace(errs), "\n"); code != 1 || len(lines) < 3 || !strings.Contains(errs, "cannot be repaired") || !strings.Contains(errs, file) {
			t.Errorf("repair of %s = %d, want 1 and three lines\n%s", file, code, errs)
		}
		restore()
	}
}
