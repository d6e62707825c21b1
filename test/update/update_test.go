//go:build e2e

package update

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
)

// TestRollingUpdate upgrades a cluster, machine by machine and while queries run, from the last build
// before ledger protocol version 5 to this build. This build's queries are answered once the ledger
// has upgraded itself to version 5 and then to the newest version.
func TestRollingUpdate(t *testing.T) {
	rollingUpdate(t, harness.Protocol4Release, updateFromProtocol4, "gw-1", "gw-2", "s1", "s2", "s3", "v4", "v3", "v2", "v1")
}

// TestRollingUpdateOfTheFirst is the same of the first release, in the other order.
func TestRollingUpdateOfTheFirst(t *testing.T) {
	rollingUpdate(t, harness.FirstRelease, updateFromProtocol4, "v1", "v2", "v3", "v4", "s1", "s2", "s3", "gw-1", "gw-2")
}

// rollingUpdate starts clusters of a released build, without and with proofs, and has update take each
// to this build.
func rollingUpdate(t *testing.T, commit string, update func(*testing.T, *rolling), nodes ...string) {
	if commit != harness.NewestRelease {
		level.SkipUnlessLong(t, "builds an older release, whose files test/released opens")
	}
	old := harness.Released(t, commit)
	t.Run("without proofs", func(t *testing.T) {
		c := harness.DeployAs(t, old, "--gateways", "2", "--servers", "3", "--verifiers", "4", "--patients", "6")
		update(t, beginUpdate(old, c, "20s", nodes...))
	})
	t.Run("with proofs", func(t *testing.T) {
		level.SkipUnlessLong(t, "five minutes")
		t.Setenv("STATNET_ZK_CACHE", t.TempDir()) // for keys of that build
		c := harness.NewCluster(t, filepath.Join(t.TempDir(), "ward"), old)
		if out, errs, code := program.Run(15*time.Minute, old, "demo", "--keep", c.Dir, "--proofs"); code != 0 { // it makes keys
			t.Fatalf("demo = %d\n%s%s", code, out, errs)
		}
		// The demo has three verifiers, and all must sign.
		update(t, beginUpdate(old, c, "90s", slices.DeleteFunc(append(slices.Clone(nodes), "gw-3"), func(n string) bool { return n == "v4" })...))
		if commit == harness.FirstRelease {
			rhythm(t, c)
		}
	})
}

// rhythm gives a cluster proving keys that cover rhythm, and waits for the first epoch that is
// committed with them. Queries about earlier epochs must still be answered.
func rhythm(t *testing.T, c *harness.Cluster) {
	burden := func() (out, errs string, code int) {
		return harness.Run(t, "query", "--config", c.File("dr-a"), "--output", "json", "--timeout", "60s", "--stat", "burden", "--window", "24h")
	}
	if _, errs, code := burden(); code == 0 || !strings.Contains(errs, "ceremony run") {
		t.Errorf("burden with the first release's keys = %d\n%s", code, errs)
	}
	keys := filepath.Join(t.TempDir(), "keys")
	harness.Succeeds(t, "ceremony", "insecure", keys)
	harness.Succeeds(t, "ceremony", "run", keys, "--config", c.File("op-1"))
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
	*harness.Cluster
	old                 string   // build
	nodes               []string // in the order of the update
	verifiers, gateways []string // likewise
	variance            []string // arguments of a query, without its window
	yesterday           []string // the same, with the window of the first result
	metrics             []string // addresses of the gateways, see watchGateways
	asked               *asking
	results             []olderResult
	before              [][]byte // the leaves after the last of them
	new                 int      // verifiers that have this build
	dead                string   // a verifier that is away when the third of four is updated
}

// olderResult is the result of a query of the older build.
type olderResult struct {
	harness.Answer
	QueryID string `json:"query_id"`
	Window  struct{ From, To time.Time }
	receipt string // file
}

// beginUpdate starts the nodes with the older build, and keeps its result about the last day. Every
// query has the given timeout.
func beginUpdate(old string, c *harness.Cluster, timeout string, nodes ...string) *rolling {
	u := &rolling{Cluster: c, old: old, nodes: nodes}
	for _, n := range nodes {
		switch harness.Role(n) {
		case "verifier":
			u.verifiers = append(u.verifiers, n)
		case "gateway":
			u.gateways = append(u.gateways, n)
		}
	}
	u.watchGateways(u.gateways)
	c.Start(nodes...)
	u.variance = []string{"--output", "json", "--timeout", timeout, "--stat", "variance"}
	day := u.keepResult(append(u.variance, "--window", "24h")...).Window
	u.yesterday = slices.Concat(u.variance, harness.Between(day.From, day.To))
	return u
}

// keepResult runs a query with the older build, and keeps its result and receipt.
func (u *rolling) keepResult(args ...string) olderResult {
	u.T.Helper()
	receipt := filepath.Join(u.T.TempDir(), "receipt.tar")
	r := harness.Decode[olderResult](u.T, u.older("dr-a", append([]string{"query", "--receipt", receipt}, args...)...))
	if r.receipt = receipt; len(r.Sums) == 0 {
		u.T.Fatalf("the older build's result has no sums: %+v", r)
	}
	u.results, u.before = append(u.results, r), u.leaves("v1")
	return r
}

// older runs a command of the older build on a node's machine, and requires exit code 0.
func (u *rolling) older(node string, args ...string) (stdout string) {
	u.T.Helper()
	out, errs, code := harness.RunAs(u.T, u.old, append(args, "--config", u.File(node))...)
	if code != 0 {
		u.T.Fatalf("statnet %s of the older build = %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

// repeatQuery has this build repeat the older build's last query from now on. It must get the same
// sums, with the given exit code.
func (u *rolling) repeatQuery(code int) {
	u.asked = u.askAlways(code, fmt.Sprint(u.results[len(u.results)-1].Sums), u.yesterday...)
}

// updateFromProtocol4 installs this build on one node after another, in a cluster of protocol
// versions 1 to 4.
func updateFromProtocol4(t *testing.T, u *rolling) {
	u.repeatQuery(0)
	for _, n := range u.nodes {
		if harness.Role(n) == "verifier" {
			u.verifier(n)
		} else {
			u.Replace(harness.Binary, n)
			u.record(u.gateways...)
		}
	}
	if u.dead != "" {
		u.says(fmt.Sprintf("rules %d begin when all 4 verifiers know them; no answer: %s", fsm.OldestServed, u.dead), "status")
		u.Replace(harness.Binary, u.dead)
	}
	u.finish(t, "install the newer statnet again")
}

// checkUpdated checks that a cluster in which every node has this build has kept the older build's
// ledger, receipts and results.
func (u *rolling) checkUpdated(t *testing.T) {
	u.says(fmt.Sprintf(" %d, up to date", fsm.Version), "status")
	u.sameLedger(u.before, u.verifiers)
	for _, r := range u.results {
		if out, errs, code := harness.Run(t, "ledger", "verify", r.receipt, "--config", u.File("op-1")); code != 0 || !strings.HasSuffix(out, "OK\n") {
			t.Errorf("the older build's receipt = %d\n%s%s", code, out, errs)
		}
		out, _ := harness.Succeeds(t, "report", r.QueryID, "--config", u.File("dr-a"), "--output", "json")
		must.Equal(t, harness.Decode[harness.Answer](t, out).Sums, r.Sums)
	}
}

// finish checks a cluster whose update has started a newer protocol version. A verifier that is put back
// to the older build must say the given text.
func (u *rolling) finish(t *testing.T, putBack string) {
	u.asked.again(t)
	u.checkUpdated(t)
	u.olderBuilds(putBack)
	u.Replace(harness.Binary, u.nodes...)
	u.record(u.gateways...)
	u.asked.again(t)
	u.asked.stop()
	t.Logf("no query was answered for %v at most", u.asked.pause.Round(time.Second))
}

// verifier upgrades one verifier. Until three run this build, the pending upgrade is reported,
// heartbeats are recorded, and a rollback to the older build works. A dead verifier does not delay the
// upgrade to protocol version 5.
func (u *rolling) verifier(n string) {
	u.T.Helper()
	if u.new++; u.new == 3 && len(u.verifiers) == 4 {
		u.dead = u.verifiers[3]
		u.Kill(u.dead)
	}
	if n == u.dead {
		return
	}
	u.Replace(harness.Binary, n)
	if u.new >= 3 {
		return
	}
	u.says(fmt.Sprintf("rules 5 begin when 3 of %d verifiers know them; too old: ", len(u.verifiers)), "status")
	if u.new < 2 {
		return
	}
	u.says("the network is being updated: ", "query", u.yesterday...)
	u.record(u.gateways...)
	if len(u.verifiers) == 4 && harness.Role(u.nodes[0]) == "verifier" { // servers and gateways of this build wait for protocol version 5
		u.Replace(u.old, n)
		u.answersOlder()
		u.Replace(harness.Binary, n)
	}
}

// answersOlder waits until a querier of the older build gets an answer.
func (u *rolling) answersOlder() {
	u.T.Helper()
	args := append([]string{"query", "--config", u.File("dr-a"), "--data-dir", u.T.TempDir()}, u.yesterday...)
	u.WaitFor(func() error {
		if _, errs, code := harness.RunAs(u.T, u.old, args...); code != 0 {
			return fmt.Errorf("the older build does not take over again: %d\n%s", code, errs)
		}
		return nil
	})
}

// olderBuilds checks that a querier and a verifier of the older build name the remedy.
func (u *rolling) olderBuilds(putBack string) {
	u.T.Helper()
	cause := "this machine runs an older build; install the newest statnet on it"
	if strings.HasSuffix(u.old, harness.FirstRelease) { // its querier does not print a verifier's reason
		cause = "the ledger is not available"
	}
	u.olderQuerierHears(cause)
	u.Kill("v1")
	if _, errs, _ := program.Run(30*time.Second, u.old, "verifier", "--config", u.File("v1")); !strings.Contains(errs, putBack) {
		u.T.Errorf("the older build in a directory of the newest rules says\n%s", errs)
	}
	u.Replace(harness.Binary, "v1")
}

// olderQuerierHears checks that a query of the older build ends with exit code 7 and names a cause.
func (u *rolling) olderQuerierHears(cause string) {
	u.T.Helper()
	out, errs, code := harness.RunAs(u.T, u.old, append([]string{"query", "--config", u.File("dr-a"), "--data-dir", u.T.TempDir()}, u.yesterday...)...)
	if code != 7 || out != "" || !strings.Contains(errs, cause) {
		u.T.Errorf("query of the older build = %d, want 7 and %q\n%s%s", code, cause, out, errs)
	}
	u.T.Logf("the older querier says\n%s", errs)
}
