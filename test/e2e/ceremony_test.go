//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/testkit"
)

// TestProofsStart: a cluster that runs without proofs gets some. From then on nothing is answered
// about earlier times. It takes test keys, which every node accepts.
func TestProofsStart(t *testing.T) {
	keys := testkit.KeyCache(t)
	harness.Succeeds(t, "ceremony", "insecure", keys)
	c := harness.Deploy(t, "--gateways", "1", "--servers", "2", "--verifiers", "1", "--patients", "3")
	nodes := []string{"v1", "s1", "s2", "gw-1"}
	for _, n := range append(nodes, "dr-a") {
		testkit.Edit(t, c.File(n), func(was []byte) []byte { return append(was, "proofs: {insecure: true}\n"...) })
	}
	c.Start(nodes...)
	asked(t, c, "checked", "--window", "1h")
	if out, _ := harness.Succeeds(t, "ceremony", "run", keys, "--since", "30m", "--config", c.File("op-1")); !strings.Contains(out, "OK: results have proofs for data recorded from") {
		t.Fatalf("ceremony run printed %s", out)
	}
	window := proven(t, c, 15*time.Minute)
	asked(t, c, "verified", append(window, "--reverify")...)
	c.Query(t, 6, "heartbeats are proven from", "--stat", "mean", "--window", "2h")
	if out, _, _ := harness.Run(t, "status", "--config", c.File("dr-a")); !strings.Contains(out, "INSECURE TEST KEYS") {
		t.Errorf("status does not say that the keys are test keys\n%s", out)
	}
	c.Kill(nodes...)
	c.Start(nodes...)
	asked(t, c, "verified", window...)
}

// asked runs a query that every gateway answers, and checks that the result's verification status is
// want.
func asked(t *testing.T, c *harness.Cluster, want string, args ...string) {
	t.Helper()
	a := c.Query(t, 0, "", append([]string{"--stat", "mean", "--timeout", "1m"}, args...)...) // proofs take seconds
	if a.Verification.Status != want {
		t.Errorf("query %v: the answer is %s, want %s", args, a.Verification.Status, want)
	}
}

// proven waits until the servers have a key with proofs, and verifiers have accepted gw-1's part of
// the latest window, whose flags it returns.
func proven(t *testing.T, c *harness.Cluster, length time.Duration) []string {
	t.Helper()
	window, to := harness.Latest(length)
	c.WaitFor(func() error {
		out, errs, _ := harness.Run(t, "status", "--config", c.File("dr-a"), "--output", "json")
		for _, n := range harness.Decode[health.Cluster](t, out).Nodes {
			if through, err := time.Parse(time.RFC3339, n.Committed); err == nil && !through.Before(to) && logged(t, c, "collective key active", "s1") > 1 {
				return nil
			}
		}
		return fmt.Errorf("no second key, or no heartbeats accepted through %v\n%s%s", to, out, errs)
	})
	return window
}
