//go:build e2e && linux && amd64

package wholedays

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/test/must"
	"statnet/test/testkit"
)

const exitRefused = 6

// result is the output of a query, or zero if it has failed.
type result struct {
	ID       string `json:"query_id"`
	Sums     json.RawMessage
	Partial  struct{ Title, Text string }
	Coverage struct {
		Observed float64 `json:"observed_seconds"`
	}
	Verification struct {
		Status string
		Epochs struct{ Verified, Missing int }
	}
}

// fault reports a failed check. The plan goes on, so that one run shows all faults.
func (c *calendar) fault(format string, args ...any) {
	c.t.Helper()
	c.t.Errorf("day %d: %s", c.day, fmt.Sprintf(format, args...))
}

// expect runs a command that must exit with the given code. A stalled machine causes elections and
// late commitments, so it is repeated twice while the ward is unavailable or the result partial.
func (c *calendar) expect(want int, args ...string) (stdout, stderr string) {
	c.t.Helper()
	for attempt := 1; ; attempt++ {
		stdout, stderr, code := c.run(c.command("statnet", args...))
		c.keepSeen(args[0]+".txt", stdout+stderr)
		mayPass := code == exitUnavailable || code == exitPartial
		switch {
		case code == want:
		case mayPass && attempt < 3:
			c.t.Logf("day %d: %v exits with %d, and is repeated: %s", c.day, args, code, stderr)
			c.wait(commitTime)
			continue
		default:
			c.fault("%v exits with %d, want %d:\n%.3000s%s", args, code, want, stdout, stderr)
		}
		return stdout, stderr
	}
}

func (c *calendar) expectText(what, text, part string) {
	c.t.Helper()
	if !strings.Contains(text, part) {
		c.fault("%s lacks %q:\n%.3000s", what, part, text)
	}
}

func queryArgs(querier, statistic string, window span, more ...string) []string {
	return append([]string{"query", "--stat", statistic, "--from", window.From.Format(time.RFC3339), "--to", window.To.Format(time.RFC3339),
		"--timeout", "3m", "--quiet", "--config", querier + "/node.yaml"}, more...)
}

// query requires a whole and verified result.
func (c *calendar) query(querier, statistic string, window span, more ...string) (r result) {
	c.t.Helper()
	args := queryArgs(querier, statistic, window, append(more, "--output", "json")...)
	stdout, _ := c.expect(0, args...)
	switch err := json.Unmarshal([]byte(stdout), &r); {
	case err != nil:
		c.fault("%v has no result: %v", args, err)
	case r.Partial.Title != "":
		c.fault("%v is partial: %v", args, r.Partial)
	case r.Verification.Status != "verified":
		c.fault("%v is %q, want verified", args, r.Verification.Status)
	}
	return r
}

func (c *calendar) checkVariance() {
	to := c.now().Add(-commitTime).Truncate(epoch)
	c.query("dr-a", "variance", span{to.Add(-3 * oneDay), to})
}

// checkExpiredTime asks about the epochs that no BATCH can accept, with and without committed ones.
func (c *calendar) checkExpiredTime() {
	for code, window := range map[int]span{exitPartial: {c.firstHour.From, c.expired.To}, exitUnavailable: c.expired} {
		stdout, stderr := c.expect(code, queryArgs("dr-a", "course", window, "--patient", "p-0001")...)
		text := strings.Join(strings.Fields(stdout+stderr), " ")
		c.expectText("the trend of expired time", text, "can no longer commit")
		if advice := regexp.MustCompile(`statnet status|some minutes|\bwait`).FindString(text); advice != "" {
			c.fault("the trend of expired time advises %q:\n%s", advice, text)
		}
	}
}

// checkWard checks what must hold at any age.
func (c *calendar) checkWard() {
	c.checkStudy()
	c.expect(0, "ledger", "verify", "variance.tar", "--config", "dr-a/node.yaml")
	c.expect(0, "ledger", "verify", "trend.tar", "--config", "dr-a/node.yaml")
	c.expect(0, "status")
	c.rehearse()
	c.checkWatches()
	c.wait(time.Minute) // for a key generation that the queries have caused
}

func (c *calendar) checkStudy() {
	if got := c.query("researcher", "variance", c.firstHour); string(got.Sums) != string(c.study.Sums) {
		c.fault("the researcher's sums of day 0 are %s, want %s", got.Sums, c.study.Sums)
	}
}

// checkWatches requires that both watches report today that they work.
func (c *calendar) checkWatches() {
	for _, url := range []string{"alive-nurses", "alive-watch"} {
		hasPinged := func() bool {
			c.diary.mu.Lock()
			defer c.diary.mu.Unlock()
			return slices.ContainsFunc(c.diary.Posts, func(p post) bool { return p.To == url && p.At.After(dateOf(c.day)) })
		}
		if !c.holdsSoon(hasPinged) {
			c.fault("%s has got no ping", url)
		}
	}
}

// holdsSoon reports whether a condition holds within a quarter of an hour.
func (c *calendar) holdsSoon(holds func() bool) bool {
	for end := c.now().Add(3 * epoch); !holds() && c.now().Before(end); {
		c.wait(10 * time.Second)
	}
	return holds()
}

// checkFormerPatient requires that the doctor's right lasts for 90 days after the discharge.
func (c *calendar) checkFormerPatient() {
	want := 0
	if c.day > 91 {
		want = exitRefused
	}
	c.expect(want, queryArgs("dr-a", "course", c.firstHour, "--patient", "p-0003")...)
}

// checkExport requires on day 109 that only sums are left of the days up to 44.
func (c *calendar) checkExport() {
	c.expect(0, "patient", "export", "p-0001", "--config", "gw-1/node.yaml")
	for _, table := range []string{"heartbeats", "ecg"} {
		days, _ := filepath.Glob("p-0001/" + table + "/*")
		oldest, _, _ := strings.Cut(strings.Join(days, " "), " ")
		c.expectText("the oldest of the export's "+table, oldest, dateOf(100).Format(time.DateOnly))
	}
	sums, _ := os.ReadFile("p-0001/sums.csv")
	c.expectText("sums.csv", string(sums), dateOf(0).Format(time.DateOnly))
}

func (c *calendar) checkOldReports() {
	for _, old := range []result{c.variance, c.trend} {
		_, stderr := c.expect(exitUnavailable, "report", old.ID, "--config", "dr-a/node.yaml")
		c.expectText("the report of day 0", stderr, "90 days")
		c.expectText("the report of day 0", stderr, "the stored result")
	}
}

// checkFirstProofs verifies the epoch proofs of day 0, from the restored verifiers and from that day's receipt.
func (c *calendar) checkFirstProofs() {
	proofs := c.variance.Verification.Epochs.Verified
	got := c.query("dr-a", "variance", c.firstHour, "--patient", "p-0001,p-0002", "--reverify")
	if epochs := got.Verification.Epochs; epochs.Missing > 0 || epochs.Verified != max(proofs, 1) {
		c.fault("the epoch proofs of day 0 are %+v, want all %d verified", epochs, proofs)
	}
	if string(got.Sums) != string(c.variance.Sums) {
		c.fault("the doctor's sums of day 0 are %s, want %s", got.Sums, c.variance.Sums)
	}
	stdout, _ := c.expect(0, "ledger", "verify", "variance.tar", "--config", "dr-a/node.yaml")
	c.expectText("the audit of the receipt", stdout, fmt.Sprintf("all %d proofs verified again", proofs))
	c.t.Logf("day %d: the epoch proofs of day 0 are %+v", c.day, got.Verification.Epochs)
}

// checkRenewals requires that each node has a certificate beyond day 3,660, for at most ten years.
func (c *calendar) checkRenewals() {
	folders, _ := filepath.Glob("ward/cluster/[sv][0-9]")
	for _, folder := range append(folders, "ward/cluster/op-1", "gw-1", "dr-a", "watch", "researcher") {
		n, err := config.ReadNode(filepath.Join(folder, "node.yaml"))
		must.OK(c.t, err)
		var creds pki.Credentials
		isRenewed := func() bool {
			creds, err = pki.LoadCredentialsAt(filepath.Join(n.DataDir, pki.RenewedFile), n.Keys.TLSKeyFile, n.Keys.Root, func() time.Time { return dateOf(3661) })
			return err == nil
		}
		switch {
		case !c.holdsSoon(isRenewed):
			c.fault("%s has not renewed its certificate: %v", folder, err)
		case creds.Expires().After(c.now().Add(3650 * oneDay)):
			c.fault("the certificate of %s lasts until %v", folder, creds.Expires())
		}
	}
}

// checkLogs looks only for crashes, because every jump causes timeouts.
func (c *calendar) checkLogs() {
	logs, _ := filepath.Glob(c.path("log", "*"))
	for _, log := range logs {
		if crash := regexp.MustCompile(`(panic|fatal error): .*`).Find(testkit.Read(c.t, log)); crash != nil {
			c.fault("%s has %s", filepath.Base(log), crash)
		}
	}
}
