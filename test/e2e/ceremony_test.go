//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/commands/status"
	"statnet/test/level"
	"statnet/test/program"
	"statnet/test/testkit"
)

// TestProofsStart: a cluster that runs without proofs gets some. From then on nothing is answered
// about earlier times. It takes test keys, which every node accepts.
func TestProofsStart(t *testing.T) {
	if withProofs() != "--proofs" {
		t.Skip("set STATNET_ZK_CACHE to a folder with keys, or -tags long")
	}
	keys := os.Getenv("STATNET_ZK_CACHE")
	if keys == "" {
		keys = filepath.Join(t.TempDir(), "keys")
	}
	succeeds(t, "ceremony", "insecure", keys)
	c := deploy(t, "--gateways", "1", "--servers", "2", "--verifiers", "1", "--patients", "3")
	nodes := []string{"v1", "s1", "s2", "gw-1"}
	for _, n := range append(nodes, "dr-a") {
		testkit.Edit(t, c.file(n), func(was []byte) []byte { return append(was, "proofs: {insecure: true}\n"...) })
	}
	c.start(nodes...)
	c.asked(t, "checked", "--window", "1h")
	if out, _ := succeeds(t, "ceremony", "run", keys, "--since", "30m", "--config", c.file("op-1")); !strings.Contains(out, "OK: results have proofs for data recorded from") {
		t.Fatalf("ceremony run printed %s", out)
	}
	window := c.proven(t, 15*time.Minute)
	c.asked(t, "verified", append(window, "--reverify")...)
	c.query(t, 6, "heartbeats are proven from", "--stat", "mean", "--window", "2h")
	if out, _, _ := run(t, "status", "--config", c.file("dr-a")); !strings.Contains(out, "INSECURE TEST KEYS") {
		t.Errorf("status does not say that the keys are test keys\n%s", out)
	}
	c.kill(nodes...)
	c.start(nodes...)
	c.asked(t, "verified", window...)
}

// asked runs a query that every gateway answers, and checks that the result's verification status is
// want.
func (c *cluster) asked(t *testing.T, want string, args ...string) {
	t.Helper()
	a := c.query(t, 0, "", append([]string{"--stat", "mean", "--timeout", "1m"}, args...)...) // proofs take seconds
	if a.Verification.Status != want {
		t.Errorf("query %v: the answer is %s, want %s", args, a.Verification.Status, want)
	}
}

// proven waits until the servers have a key with proofs, and verifiers have accepted gw-1's part of
// the latest window, whose flags it returns.
func (c *cluster) proven(t *testing.T, length time.Duration) []string {
	t.Helper()
	window, to := latest(length)
	c.waitFor(func() error {
		out, errs, _ := run(t, "status", "--config", c.file("dr-a"), "--output", "json")
		for _, n := range decode[status.Cluster](t, out).Nodes {
			if through, err := time.Parse(time.RFC3339, n.Committed); err == nil && !through.Before(to) && logged(t, c, "collective key active", "s1") > 1 {
				return nil
			}
		}
		return fmt.Errorf("no second key, or no heartbeats accepted through %v\n%s%s", to, out, errs)
	})
	return window
}

// TestCeremony checks that two nodes and an operator's machine complete a trusted setup while queries
// are running.
func TestCeremony(t *testing.T) {
	level.SkipUnlessLong(t, "an hour")
	c := deploy(t, "--gateways", "1", "--servers", "1", "--verifiers", "1", "--patients", "3")
	c.start("v1", "s1", "gw-1")
	dir := filepath.Join(t.TempDir(), "keys")
	began := time.Now()
	var out, errs string
	code := -1
	done := make(chan struct{})
	go func() {
		defer close(done)
		out, errs, code = program.Run(2*time.Hour, binary, "ceremony", "run", dir, "--since", "40m", "--config", c.file("op-1"))
	}()
	slowest := time.Duration(0)
	hour, _ := latest(time.Hour)
	for waiting := true; waiting; {
		asked := time.Now()
		c.asked(t, "checked", hour...)
		slowest = max(slowest, time.Since(asked))
		select {
		case <-done:
			waiting = false
		case <-time.After(time.Minute):
		}
	}
	t.Logf("ceremony run: %s; the slowest answer meanwhile took %s\n%s", time.Since(began).Round(time.Second), slowest.Round(time.Millisecond), errs)
	if code != 0 || strings.Contains(out, "INSECURE") {
		t.Fatalf("ceremony run = %d\n%s%s", code, out, errs)
	}
	c.asked(t, "verified", append(c.proven(t, 30*time.Minute), "--reverify")...)
}
