//go:build e2e

package update

import (
	"bytes"
	"encoding/csv"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/crypto/zk"
	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

// lacksNewKeys is what a variance says in a cluster whose keys cannot prove the sums of all intervals.
const lacksNewKeys = "no figures of all intervals: the proof keys are too old; an operator replaces them with statnet ceremony run"

// TestKeysOfTheSecondSystemProveUnderTheNewestProtocol founds a cluster with test keys of 0.10.0. An update
// replaces no keys, so this build must go on proving epochs, answers and shares with them.
func TestKeysOfTheSecondSystemProveUnderTheNewestProtocol(t *testing.T) {
	keys := testKeysOf(t, harness.Released(t, harness.AuditRelease))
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

	out, _ = harness.Succeeds(t, "ledger", "verify", receipt, "--config", c.File("dr-a"))
	must.Contains(t, out, "ok  proofs: ", "ok  epochs: all ", "ok  result: variance of rr is ")
}

func testKeysOf(t *testing.T, build string) string {
	keys := filepath.Join(t.TempDir(), "keys")
	if out, errs, code := program.Run(15*time.Minute, build, "ceremony", "insecure", keys); code != 0 {
		t.Fatalf("ceremony insecure of the release = %d\n%s%s", code, out, errs)
	}
	return keys
}

// TestAClusterWithProofsUpdatesAtOnce has this build prove the epoch of the update with the release's
// keys. The result must count every heartbeat that the gateway has stored since the release's result.
func TestAClusterWithProofsUpdatesAtOnce(t *testing.T) {
	level.SkipUnlessLong(t, "waits until an epoch has ended")
	t.Parallel()
	for commit, system := range map[string]string{harness.FirstRelease: zk.System1, harness.AuditRelease: zk.System2} {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			old := harness.Released(t, commit)
			keys := testKeysOf(t, old)
			c := harness.DeployAs(t, old, "--gateways", "1", "--servers", "3", "--verifiers", "3", "--patients", "1", "--history", "15m")
			if out, errs, code := harness.RunAs(t, old, "ceremony", "install", keys, c.Dir); code != 0 {
				t.Fatalf("ceremony install of the release = %d\n%s%s", code, out, errs)
			}
			c.Reading = 10 * time.Minute // for the proofs of the collective key and of the past
			u := beginUpdate(old, c, "4m", "v1", "v2", "v3", "s1", "s2", "s3", "gw-1")
			window, from := harness.Latest(time.Hour)
			c.AwaitCommitments(from, "gw-1")
			u.yesterday = slices.Concat(u.variance, window)
			u.keepResult(u.yesterday...)

			updated := time.Now()
			u.updateAtOnce(t)
			to := time.Now().Truncate(harness.Epoch).Add(harness.Epoch).UTC()
			c.AwaitQueryable(to, "gw-1")
			u.says(system+`"`, "status", "--output", "json")
			out, _ := harness.Succeeds(t, slices.Concat([]string{"query", "--reverify", "--config", c.File("dr-a")}, u.variance, harness.Between(from, to))...)
			result := harness.Parse(t, out)
			must.Equal(t, result.Verification.Status, "verified")

			before, after := u.storedBeats(from, updated), u.storedBeats(updated, to)
			t.Logf("%s: %d heartbeats before the update and %d after it, of which the result proves %d", system, before, after, result.Sum(t, "count"))
			must.Equal(t, min(before, after) > 0, true)
			must.Equal(t, result.Sum(t, "count"), before+after)
		})
	}
}

// storedBeats counts the accepted heartbeats in [from, to) in an export of p-0001.
func (u *rolling) storedBeats(from, to time.Time) (n int64) {
	dir := filepath.Join(u.T.TempDir(), "export")
	harness.Succeeds(u.T, "patient", "export", "p-0001", "--dir", dir, "--config", u.File("gw-1"))
	days, err := filepath.Glob(filepath.Join(dir, "heartbeats", "*.csv"))
	must.OK(u.T, err)
	for _, day := range days {
		rows, err := csv.NewReader(bytes.NewReader(testkit.Read(u.T, day))).ReadAll()
		must.OK(u.T, err)
		for _, row := range rows[1:] {
			at, err := time.Parse(time.DateTime, row[0])
			must.OK(u.T, err)
			if rejected := row[2] != ""; !rejected && !at.Before(from) && at.Before(to) {
				n++
			}
		}
	}
	return n
}
