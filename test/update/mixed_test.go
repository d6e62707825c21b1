//go:build e2e

package update

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/must"
)

// TestRollingUpdateFromProtocol7 updates a cluster that has a protocol version that this build serves, and
// in which one patient was moved and one was discharged. Queries never pause, so after each machine the
// queriers of both builds must get the earlier sums. Every node also returns to the release.
func TestRollingUpdateFromProtocol7(t *testing.T) {
	rollingUpdate(t, harness.Protocol7Release, updateWithoutPause, "v1", "s1", "gw-1", "v2", "s2", "v3", "gw-2", "s3", "v4")
}

// TestRollingUpdateFromTheBackupRelease is the same of the first release with a ward's backup, beginning with a gateway.
func TestRollingUpdateFromTheBackupRelease(t *testing.T) {
	rollingUpdate(t, harness.BackupRelease, updateWithoutPause, "gw-1", "s1", "v1", "v2", "s2", "v3", "gw-2", "s3", "v4")
}

// TestRollingUpdateFromTheDeskRelease is the same of the first release with numbered straps, beginning with a server.
func TestRollingUpdateFromTheDeskRelease(t *testing.T) {
	rollingUpdate(t, harness.DeskRelease, updateWithoutPause, "s1", "gw-1", "v1", "v2", "s2", "v3", "gw-2", "s3", "v4")
}

// TestRollingUpdateFromTheDayHoursRelease is the same of the first release with notify --day,
// beginning with a verifier.
func TestRollingUpdateFromTheDayHoursRelease(t *testing.T) {
	rollingUpdate(t, harness.DayHoursRelease, updateWithoutPause, "v1", "gw-1", "s1", "v2", "s2", "v3", "gw-2", "s3", "v4")
}

// TestRollingUpdateFromTheResearchRelease is the same of the first release with research clusters
// and standby servers, beginning with a gateway.
func TestRollingUpdateFromTheResearchRelease(t *testing.T) {
	rollingUpdate(t, harness.ResearchRelease, updateWithoutPause, "gw-1", "v1", "s1", "v2", "s2", "v3", "gw-2", "s3", "v4")
}

// TestRollingUpdateFromTheAuditRelease is the same of the first release with one-time keys in
// receipts, beginning with a server.
func TestRollingUpdateFromTheAuditRelease(t *testing.T) {
	rollingUpdate(t, harness.AuditRelease, updateWithoutPause, "s1", "v1", "gw-1", "v2", "s2", "v3", "gw-2", "s3", "v4")
}

func updateWithoutPause(t *testing.T, u *rolling) {
	u.moveAndDischarge()
	// The policy limits the repeats of a query, so each window begins one epoch later. All of them
	// begin before the recordings.
	from := u.results[0].Window.From
	for i, n := range u.nodes[:len(u.nodes)-1] {
		u.Replace(harness.Binary, n)
		u.record(u.gateways...)
		from = from.Add(harness.Epoch)
		u.bothBuildsAnswer(t, from)
		if u.proven() && i == len(u.nodes)/2 {
			u.awaitNextCommitments()
		}
	}
	u.goBack(t, from.Add(harness.Epoch)) // which is possible until the last node is updated
	u.Replace(harness.Binary, u.nodes...)
	u.checkUpdated(t)
}

// goBack returns every node to the release, and repeats the first query from the given time.
func (u *rolling) goBack(t *testing.T, from time.Time) {
	u.Replace(u.old, u.nodes...)
	u.record(u.gateways...)
	u.bothBuildsAnswer(t, from)
}

// bothBuildsAnswer repeats the first query with another start of its window, once with each build. It
// waits for a complete result, which must have the sums of the first.
func (u *rolling) bothBuildsAnswer(t *testing.T, from time.Time) {
	t.Helper()
	first := u.results[0]
	args := slices.Concat([]string{"query", "--config", u.File("dr-a")}, u.variance, harness.Between(from, first.Window.To))
	for _, build := range []string{u.old, harness.Binary} {
		u.WaitFor(func() error {
			out, errs, code := harness.RunAs(t, build, args...)
			if code != 0 {
				return fmt.Errorf("query of %s = %d\n%s%s", build, code, out, errs)
			}
			got := harness.Parse(t, out)
			must.Equal(t, got.Sums, first.Sums)
			must.Equal(t, got.Verification.Status, first.Verification.Status)
			return nil
		})
	}
}
