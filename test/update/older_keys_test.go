//go:build e2e

package update

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/crypto/zk"
	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/program"
)

// lacksNewKeys is what a variance says in a cluster whose keys cannot prove the sums of all intervals.
const lacksNewKeys = "no figures of all intervals: the proof keys are too old; an operator replaces them with statnet ceremony run"

// TestKeysOfTheSecondSystemProveUnderTheNewestProtocol founds a cluster with test keys of 0.10.0. An update
// replaces no keys, so this build must go on proving epochs, answers and shares with them.
func TestKeysOfTheSecondSystemProveUnderTheNewestProtocol(t *testing.T) {
	keys := filepath.Join(t.TempDir(), "keys")
	if out, errs, code := program.Run(15*time.Minute, harness.Released(t, harness.AuditRelease), "ceremony", "insecure", keys); code != 0 {
		t.Fatalf("ceremony insecure of the release = %d\n%s%s", code, out, errs)
	}
	window, end := harness.Latest(15 * time.Minute)
	c := harness.Deploy(t, "--gateways", "1", "--servers", "1", "--verifiers", "1", "--patients", "3", "--history", "10m")
	harness.Succeeds(t, "ceremony", "install", keys, c.Dir)
	c.Reading = harness.MaxWait // for the proofs of the past
	c.Start("v1", "s1", "gw-1")
	c.AwaitCommitments(end, "gw-1")

	out, _ := harness.Succeeds(t, "status", "--output", "json", "--config", c.File("op-1"))
	must.Equal(t, harness.Decode[health.Cluster](t, out).Protocol, fsm.Version)
	must.Contains(t, out, zk.System2)

	receipt := filepath.Join(t.TempDir(), "receipt.tar")
	out, _ = harness.Succeeds(t, append([]string{"query", "--stat", "variance", "--timeout", "3m", "--receipt", receipt, "--with-key",
		"--output", "json", "--config", c.File("dr-a")}, window...)...)
	result := harness.Parse(t, out)
	result.Of(t, 1, 3)
	must.Equal(t, result.Verification.Status, "verified")
	must.Contains(t, out, lacksNewKeys)
	must.Lacks(t, out, `"all_intervals"`)

	out, _ = harness.Succeeds(t, "ledger", "verify", receipt, "--reverify", "--config", c.File("dr-a"))
	must.Contains(t, out, "ok  proofs: ", "ok  epochs: all ", "ok  result: variance of rr is ")
}
