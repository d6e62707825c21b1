//go:build e2e && linux

package update

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/roles/querier"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAWardUpdatesWithoutAPause takes a ward from 0.10.0 to protocol version 8. At every stage both
// gateways record, the doctor gets her sums, the watch reports pauses, and the status is healthy.
func TestAWardUpdatesWithoutAPause(t *testing.T) {
	old := harness.Released(t, harness.AuditRelease)
	t.Run("without proofs", func(t *testing.T) { updateWard(t, startWard(t, old, false)) })
	t.Run("with proofs", func(t *testing.T) {
		level.SkipUnlessLong(t, "holds two ceremonies")
		updateWard(t, startWard(t, old, true))
	})
}

func updateWard(t *testing.T, w *ward) {
	old, next := w.old, harness.Binary
	stopAsking := w.keepAsking()

	w.install(next, "gw-1") // its server is older, and passes its claims on
	w.checkServed("a gateway is updated first", old, old, next)
	w.install(next, "v1", "s1", "v2")
	w.checkServed("the verifiers are mixed", old, old, next)
	must.Contains(t, w.status(next).Waits, "too old: v3, v4, s2, s3, gw-2")

	w.install(old, "v1", "s1", "v2", "gw-1")
	w.checkServed("every node has gone back", old, old)
	w.install(next, "gw-1")
	before := stopAsking()

	w.loseComputer()
	lost := time.Now()
	w.record(w.gateways...)
	w.restoreComputer()
	w.answer(next)
	t.Logf("queries were answered again %v after the loss of the computer", time.Since(lost).Round(time.Second))
	stopAsking = w.keepAsking()
	w.checkServed("the release's backup is restored", old, old, next)
	must.Contains(t, w.status(next).Waits, "too old: gw-2, watch")

	w.sign(next, "patient", "discharge", "p-0003")
	w.lendStrap(next, "p-0004")
	w.checkServed("a strap of the late gateway is lent", next, next)
	waiting := w.status(next)
	must.Equal(t, waiting.TooOld, []string{"gateway/gw-2"})
	must.Contains(t, waiting.Waits, "a removed gateway takes its recordings with it")

	w.install(next, "gw-2")
	w.awaitUpgrade()
	upgraded := time.Now()
	w.checkWorking("the ledger is upgraded", next, next)
	w.awaitWearer(next, "p-0004")
	t.Logf("the longest pause of queries during the update was %v", max(before, stopAsking()).Round(100*time.Millisecond))
	w.yesterday = w.variance(0)
	w.olderQuerierHears("this machine runs an older build; install the newest statnet on it")

	t.Run("all intervals", func(t *testing.T) {
		level.SkipUnlessLong(t, "waits until an epoch has begun and ended")
		w.checkAllIntervals(t, upgraded)
	})
}

// install restarts nodes with a build, one after the other, while the gateways record.
func (w *ward) install(build string, nodes ...string) {
	w.T.Helper()
	for _, n := range nodes {
		w.Replace(build, n)
		w.record(w.gateways...)
	}
}

// awaitUpgrade waits until the ledger has this build's protocol version.
func (w *ward) awaitUpgrade() {
	w.T.Helper()
	w.WaitFor(func() error {
		if got := w.status(harness.Binary); got.Protocol != fsm.Version {
			return fmt.Errorf("the ledger has version %d: %s", got.Protocol, got.Waits)
		}
		return nil
	})
}

// keepAsking has the doctor ask continually with this build. The function that it returns stops her,
// and returns the longest time between two results.
func (w *ward) keepAsking() (stop func() time.Duration) {
	a := w.askEach(0, fmt.Sprint(w.sums), math.MaxInt64, func(attempt int) []string { return w.variance(attempt) })
	return func() time.Duration {
		a.again(w.T)
		a.stop()
		return a.pause
	}
}

// checkServed is [ward.checkWorking] on a ledger that must still have version 7.
func (w *ward) checkServed(stage, watch string, builds ...string) {
	w.T.Helper()
	w.checkWorking(stage, watch, builds...)
	must.Equal(w.T, w.status(builds[len(builds)-1]).Protocol, 7)
}

// checkWorking checks the recording, the notice of a watch of one build, and the doctor's result
// and the operator's status with each of the other builds.
func (w *ward) checkWorking(stage, watch string, builds ...string) {
	w.T.Helper()
	w.record(w.gateways...)
	for _, build := range builds {
		w.status(build)
		must.Equal(w.T, w.answer(build).Sums, w.sums)
	}
	w.awaitNotice(watch)
	w.T.Logf("%s: recorded, answered, notified and healthy", stage)
}

// checkAllIntervals asks for the variance of the first epoch that has the new sums. With proofs,
// those need new keys.
func (w *ward) checkAllIntervals(t *testing.T, since time.Time) {
	if w.hasProofs {
		w.succeeds(harness.Binary, "ceremony", "run", filepath.Join(t.TempDir(), "keys"), "--config", w.operator)
		since = time.Now()
	}
	from := since.Truncate(harness.Epoch).Add(harness.Epoch).UTC()
	to := from.Add(harness.Epoch)
	<-time.After(time.Until(to.Add(querier.EpochDelay)))
	out := w.succeeds(harness.Binary, slices.Concat([]string{"query", "--stat", "variance", "--patient", "p-0001", "--output", "json", "--config", w.File("dr-a")}, harness.Between(from, to))...)
	if harness.Decode[map[string]any](t, out)["all_intervals"] == nil {
		t.Errorf("the variance of a window after the upgrade lacks all_intervals:\n%s", out)
	}
}
