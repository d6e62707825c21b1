//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/test/program"
)

// Builds whose clusters every later one takes over.
const (
	firstRelease = "25a2644" // rules 1
	lastOfBefore = "c94b860" // rules 4: the last build before rules 5
)

// released builds a commit out of the repository's history.
func released(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	source := exec.Command("sh", "-c", "git -C ../.. archive "+commit+" | tar -x -C "+dir)
	if out, err := source.CombinedOutput(); err != nil {
		t.Skipf("the history has no commit %s: %v\n%s", commit, err, out)
	}
	old := filepath.Join(dir, "statnet-released")
	if err := program.Build(".", dir, old); err != nil {
		t.Fatalf("%s: %v", commit, err)
	}
	return old
}

// replace starts nodes again with another build.
func (c *cluster) replace(build string, nodes ...string) {
	c.t.Helper()
	c.fleet.Binary = build
	for _, n := range nodes {
		c.fleet.Stop(n)
		c.start(n)
	}
}

// TestRollingUpdate takes a cluster of the last build before rules 5 to this build, machine by
// machine, while questions are asked: this build's are answered once rules 5 have begun by themselves.
func TestRollingUpdate(t *testing.T) {
	rollingUpdate(t, lastOfBefore, "gw-1", "gw-2", "s1", "s2", "s3", "v4", "v3", "v2", "v1")
}

// TestRollingUpdateOfTheFirst is the same of the first release, in the other order.
func TestRollingUpdateOfTheFirst(t *testing.T) {
	if os.Getenv("STATNET_FULL") != "1" {
		t.Skip("four minutes; needs STATNET_FULL=1. What that build left behind is updated by test/released")
	}
	rollingUpdate(t, firstRelease, "v1", "v2", "v3", "v4", "s1", "s2", "s3", "gw-1", "gw-2")
}

func rollingUpdate(t *testing.T, commit string, nodes ...string) {
	old := released(t, commit)
	if os.Getenv("STATNET_FULL") != "1" {
		t.Parallel()
	}
	t.Run("without proofs", func(t *testing.T) {
		c := deployAs(t, old, "--gateways", "2", "--servers", "3", "--verifiers", "4", "--patients", "6")
		update(t, old, c, "20s", nodes...)
	})
	t.Run("with proofs", func(t *testing.T) {
		if os.Getenv("STATNET_FULL") != "1" {
			t.Skip("five minutes; needs STATNET_FULL=1")
		}
		t.Setenv("STATNET_ZK_CACHE", t.TempDir()) // for keys of that build
		c := newCluster(t, filepath.Join(t.TempDir(), "ward"), old)
		if out, errs, code := program.Run(15*time.Minute, old, "demo", "--keep", c.dir, "--proofs"); code != 0 { // it makes keys
			t.Fatalf("demo = %d\n%s%s", code, out, errs)
		}
		// The demo has three verifiers, who must all sign.
		update(t, old, c, "90s", slices.DeleteFunc(append(slices.Clone(nodes), "gw-3"), func(n string) bool { return n == "v4" })...)
		if commit == firstRelease {
			rhythm(t, c)
		}
	})
}

// rhythm gives a cluster keys that can show it, and waits for the first five minutes that
// are committed with them. What was committed before is still answered.
func rhythm(t *testing.T, c *cluster) {
	burden := func() (out, errs string, code int) {
		return run(t, "query", "--config", c.file("dr-a"), "--output", "json", "--timeout", "60s", "--stat", "burden", "--window", "24h")
	}
	if _, errs, code := burden(); code == 0 || !strings.Contains(errs, "ceremony run") {
		t.Errorf("burden with the first release's keys = %d\n%s", code, errs)
	}
	keys := filepath.Join(t.TempDir(), "keys")
	succeeds(t, "ceremony", "insecure", keys)
	succeeds(t, "ceremony", "run", keys, "--config", c.file("op-1"))
	for deadline := time.Now().Add(15 * time.Minute); ; time.Sleep(10 * time.Second) {
		out, errs, code := burden()
		var a struct {
			Value struct {
				Analysable struct{ Value float64 } `json:"analysable_seconds"`
			}
			Coverage struct {
				Observed float64 `json:"observed_seconds"`
			}
			Verification struct{ Status string }
		}
		if code == 0 && json.Unmarshal([]byte(out), &a) == nil && a.Value.Analysable.Value >= 300 {
			if a.Verification.Status != "verified" || a.Coverage.Observed <= a.Value.Analysable.Value {
				t.Errorf("%s, %g s observed, %g s analysable; want proofs, and the time of before", a.Verification.Status, a.Coverage.Observed, a.Value.Analysable.Value)
			}
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("no burden within 15 minutes: %d\n%s%s", code, out, errs)
		}
	}
}

// rolling is an update of a cluster, machine by machine.
type rolling struct {
	*cluster
	old                 string   // build
	verifiers, gateways []string // in the order of the update
	yesterday           []string // arguments of a question
	asked               *asking
	first               string // the node that is updated first
	new                 int    // verifiers that have this build
	dead                string // a verifier that is away when the third of four is updated
}

// update installs this build on one node after another. A question has a timeout.
func update(t *testing.T, old string, c *cluster, timeout string, nodes ...string) {
	u := &rolling{cluster: c, old: old, first: nodes[0]}
	for _, n := range nodes {
		switch role(n) {
		case "verifier":
			u.verifiers = append(u.verifiers, n)
		case "gateway":
			u.gateways = append(u.gateways, n)
		}
	}
	c.watchGateways(u.gateways)
	c.start(nodes...)
	receipt := filepath.Join(t.TempDir(), "receipt.tar")
	out, errs, code := runAs(t, old, "query", "--config", c.file("dr-a"), "--output", "json", "--timeout", timeout,
		"--stat", "variance", "--window", "24h", "--receipt", receipt)
	if code != 0 {
		t.Fatalf("query of the older build = %d\n%s", code, errs)
	}
	first := decode[timed](t, out)
	before := c.leaves("v1")
	u.yesterday = []string{"--output", "json", "--timeout", timeout, "--stat", "variance",
		"--from", first.Window.From.Format(time.RFC3339), "--to", first.Window.To.Format(time.RFC3339)}
	u.asked = c.askAlways(fmt.Sprint(parse(t, out).Sums), u.yesterday...)
	for _, n := range nodes {
		if role(n) == "verifier" {
			u.verifier(n)
		} else {
			c.replace(binary, n)
			c.record(u.gateways...)
		}
	}
	u.asked.again(t)
	if u.dead != "" {
		c.replace(binary, u.dead)
	}
	c.says("ledger rules 5: a build that does not know them cannot take over again", "status")
	c.sameLedger(before, u.verifiers)
	if out, errs, code := run(t, "ledger", "verify", receipt, "--config", c.file("op-1")); code != 0 || !strings.HasSuffix(out, "OK\n") {
		t.Errorf("the older build's receipt = %d\n%s%s", code, out, errs)
	}
	u.olderBuilds()
	c.replace(binary, nodes...)
	u.asked.again(t)
	u.asked.stop()
	t.Logf("no question was answered for %v at most", u.asked.pause.Round(time.Second))
}

// verifier updates one. Until three have this build, what they wait for is said, heartbeats are
// recorded, and the older build can take over again. One that is dead holds nothing up.
func (u *rolling) verifier(n string) {
	u.t.Helper()
	if u.new++; u.new == 3 && len(u.verifiers) == 4 {
		u.dead = u.verifiers[3]
		u.kill(u.dead)
	}
	if n == u.dead {
		return
	}
	u.replace(binary, n)
	if u.new >= 3 {
		u.says("ledger rules 5", "status")
		return
	}
	u.says(fmt.Sprintf("rules 5 begin when 3 of %d verifiers know them; too old: ", len(u.verifiers)), "status")
	if u.new < 2 {
		return
	}
	u.says("the network is being updated: ", "query", u.yesterday...)
	u.record(u.gateways...)
	if len(u.verifiers) == 4 && role(u.first) == "verifier" { // servers and gateways of this build wait for rules 5
		u.replace(u.old, n)
		u.answersOlder()
		u.replace(binary, n)
	}
}

// answersOlder waits until a querier of the older build gets an answer.
func (u *rolling) answersOlder() {
	u.t.Helper()
	args := append([]string{"query", "--config", u.file("dr-a"), "--data-dir", u.t.TempDir()}, u.yesterday...)
	u.waitFor(func() error {
		if _, errs, code := runAs(u.t, u.old, args...); code != 0 {
			return fmt.Errorf("the older build does not take over again: %d\n%s", code, errs)
		}
		return nil
	})
}

// olderBuilds get no answer, and a verifier that is put back says what to do.
func (u *rolling) olderBuilds() {
	u.t.Helper()
	if out, _, code := runAs(u.t, u.old, "query", "--config", u.file("dr-a"), "--data-dir", u.t.TempDir(), "--stat", "mean", "--window", "1h", "--timeout", "20s"); code == 0 || out != "" {
		u.t.Errorf("a querier of the older build got an answer under rules that it does not know: %d\n%s", code, out)
	}
	u.kill("v1")
	if _, errs, _ := program.Run(30*time.Second, u.old, "verifier", "--config", u.file("v1")); !strings.Contains(errs, "install the newer statnet again") {
		u.t.Errorf("the older build in a directory of rules 5 says\n%s", errs)
	}
	u.replace(binary, "v1")
}
