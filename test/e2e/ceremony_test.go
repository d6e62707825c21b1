//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/commands/status"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestProofsStart: a cluster that runs without proofs gets some. From then on nothing is answered
// about earlier times. It takes test keys, which every node accepts.
func TestProofsStart(t *testing.T) {
	keys := testkit.KeyCache(t)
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
	level.SkipUnlessLong(t, "a trusted setup of full size")
	const (
		limit   = 3 * time.Hour
		repeats = 30 // the default policy answers one query 32 times
	)
	c := deploy(t, "--gateways", "1", "--servers", "1", "--verifiers", "1", "--patients", "3")
	c.start("v1", "s1", "gw-1")
	hour, _ := latest(time.Hour)
	c.asked(t, "checked", hour...)

	var out, errs bytes.Buffer
	ceremony := exec.CommandContext(testkit.Within(t, limit), binary,
		"ceremony", "run", filepath.Join(t.TempDir(), "keys"), "--since", "40m", "--config", c.file("op-1"))
	ceremony.Stdout, ceremony.Stderr = &out, &errs
	began := time.Now()
	must.OK(t, ceremony.Start())
	ended := make(chan error, 1)
	go func() { ended <- ceremony.Wait() }()

	answered, slowest, err := c.queryUntil(t, ended, limit/repeats, hour)
	t.Logf("ceremony run: %s; the slowest of %d queries meanwhile took %s\n%s",
		time.Since(began).Round(time.Second), answered, slowest.Round(time.Millisecond), &errs)
	if err != nil || strings.Contains(out.String(), "INSECURE") {
		t.Fatalf("ceremony run: %v\n%s%s", err, &out, &errs)
	}
	if answered == 0 {
		t.Error("no query was answered during the ceremony")
	}
	c.asked(t, "verified", append(c.proven(t, 30*time.Minute), "--reverify")...)
}

// queryUntil repeats a query without proofs until a ceremony has ended, and returns the ceremony's
// error. The last step of a ceremony turns proofs on, so a query may fail just before the end.
func (c *cluster) queryUntil(t *testing.T, ended <-chan error, every time.Duration, window []string) (answered int, slowest time.Duration, err error) {
	t.Helper()
	args := append([]string{"query", "--config", c.file("dr-a"), "--stat", "mean", "--timeout", "1m"}, window...)
	for tick := time.Tick(every); ; answered++ {
		select {
		case err := <-ended:
			return answered, slowest, err
		case <-tick:
		}
		began := time.Now()
		if out, errs, code := run(t, args...); code != 0 {
			select {
			case err := <-ended:
				return answered, slowest, err
			case <-time.After(testkit.Patience):
				t.Fatalf("a query during the ceremony = %d\n%s%s", code, out, errs)
			}
		}
		slowest = max(slowest, time.Since(began))
	}
}
