//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
)

// These tests run a treating doctor's usual queries, move the window and run them again. Every result
// must be complete and equal to the sums of the input. All times are counted from a whole hour in
// the past, so the tests do the same at any time of day.

// pastHour returns the last whole hour that is at least 20 minutes ago: the three epochs after it
// can be committed and queried.
func pastHour() time.Time { return time.Now().Add(-20 * time.Minute).Truncate(time.Hour).UTC() }

// TestSequenceOverADay also has a cohort-only querier slide a window over the same data.
func TestSequenceOverADay(t *testing.T) {
	t.Parallel()
	end := pastHour()
	in := dayOfIntervals(t, 6, end)
	w := startWard(t, in, provision.Spec{Verifiers: 4, Servers: 3, Gateways: 3}, false)
	w.runSequence(end.Add(-harness.Epoch))
	w.runSequence(end)
	w.runLatestDay()
	w.slideCohortWindow(end)
}

// TestSequenceOverRecords places the records across a whole hour, so that the profile and the series
// cut them.
func TestSequenceOverRecords(t *testing.T) {
	level.SkipUnlessLong(t, "proves a whole sequence of queries")
	for name, proofs := range map[string]bool{"without proofs": false, "with proofs": true} {
		t.Run(name, func(t *testing.T) {
			if !proofs {
				t.Parallel()
			}
			hour := pastHour()
			w := startWard(t, mitRecords(t, hour.Add(-4*harness.Epoch)), provision.Spec{Verifiers: 1, Servers: 1, Gateways: 1}, proofs)
			w.runSequence(hour.Add(harness.Epoch))
			w.runSequence(hour.Add(2 * harness.Epoch))
			w.runLatestDay()
		})
	}
}

// TestSequenceOverAProvenDay has the three patients that the default policy requires.
func TestSequenceOverAProvenDay(t *testing.T) {
	level.SkipUnlessLong(t, "898 epoch proofs")
	end := pastHour()
	w := startWard(t, dayOfIntervals(t, 3, end), provision.Spec{Verifiers: 1, Servers: 1, Gateways: 1}, true)
	w.runSequence(end.Add(-harness.Epoch))
	w.runSequence(end)
}

// provisioned writes a cluster on free ports, for configurations that the flags of init cannot
// describe.
func provisioned(t *testing.T, spec provision.Spec) *harness.Cluster {
	t.Helper()
	c := harness.NewCluster(t, filepath.Join(t.TempDir(), "ward"), harness.Binary)
	spec.BasePort = harness.FreeBase(t)
	_, err := provision.Write(c.Dir, spec)
	must.OK(t, err)
	return c
}

// importedCluster is a running cluster that has imported an input. The policy names every patient to dr-a, as
// that of init does, and none to dr-b.
type importedCluster struct {
	*harness.Cluster
	t      *testing.T
	in     *harness.Input
	proofs bool
}

// startWard returns when the gateways have stored the input and, with proofs, when all of it is
// accepted. Only the timeout of go test limits that.
func startWard(t *testing.T, in *harness.Input, spec provision.Spec, proofs bool) *importedCluster {
	t.Helper()
	spec.Patients, spec.Queriers = len(in.Sources), []string{"dr-a", "dr-b"}
	spec.Sources = func(_ int, patient string) []config.Source { return []config.Source{in.Sources[patient]} }
	spec.Policy = func(c *config.Cluster) []config.Rule {
		rules := provision.DefaultPolicy(c)
		cohortOnly := rules[0]
		cohortOnly.Querier, cohortOnly.Patients = "dr-b", nil
		return append(rules, cohortOnly)
	}
	w := &importedCluster{Cluster: provisioned(t, spec), t: t, in: in, proofs: proofs}
	if proofs {
		installTestKeys(t, w.Cluster)
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeLeft(t))
	defer cancel()
	began := time.Now()
	var all errgroup.Group
	for prefix, n := range map[string]int{"v": spec.Verifiers, "s": spec.Servers, "gw-": spec.Gateways} {
		for i := range n {
			node := fmt.Sprint(prefix, i+1)
			all.Go(func() error { return w.Fleet.Start(ctx, node, harness.Role(node), "--config", w.File(node)) })
		}
	}
	must.OK(t, all.Wait())
	t.Logf("%d intervals of %d patients are ready after %v", len(in.Intervals), spec.Patients, time.Since(began).Round(time.Second))
	return w
}

// timeLeft returns nine tenths of the time until go test gives up; the rest is for reporting.
func timeLeft(t *testing.T) time.Duration {
	if deadline, ok := t.Deadline(); ok {
		return time.Until(deadline) / 10 * 9
	}
	return 24 * time.Hour
}

// result is the part of a query's JSON that the sequence checks beside an answer's.
type result struct {
	harness.Answer
	Window  struct{ From, To time.Time }
	LeftOut json.RawMessage `json:"left_out"`
}

// ask runs a query that must include every gateway, and exit with code 0, or with 3 if time is suppressed.
func (w *importedCluster) ask(querier string, statistic stat.Statistic, window ...string) result {
	w.t.Helper()
	args := append([]string{"query", "--config", w.File(querier), "--output", "json", "--timeout", "30m", "--stat", string(statistic)}, window...)
	out, errs, code := program.Run(timeLeft(w.t), harness.Binary, args...)
	if want := map[bool]int{true: 3}[strings.Contains(out, `"left_out"`)]; code != want {
		w.t.Fatalf("statnet %s = %d, want %d\n%s%s", strings.Join(args, " "), code, want, out, errs)
	}
	r := harness.Decode[result](w.t, out)
	if proven := r.Verification.Status == "verified"; proven != w.proofs || r.Gateways.Included != r.Gateways.Asked {
		w.t.Errorf("%s %v: %s, from %d of %d gateways; want all, and proofs %t", statistic, window, r.Verification.Status, r.Gateways.Included, r.Gateways.Asked, w.proofs)
	}
	return r
}

// runSequence runs dr-a's queries over windows that end at end.
func (w *importedCluster) runSequence(end time.Time) {
	w.t.Helper()
	for _, q := range []struct {
		statistic stat.Statistic
		hours     time.Duration
	}{{stat.Mean, 2}, {stat.Mean, 8}, {stat.Profile, 24}, {stat.Series, 3}, {stat.Variance, 24}} {
		length, to := q.hours*time.Hour, end
		r := w.ask("dr-a", q.statistic, harness.Between(to.Add(-length), to)...)
		if q.statistic == stat.Profile { // its cells are whole hours
			to = to.Truncate(time.Hour)
		}
		w.checkComplete(q.statistic, r, to.Add(-length), to)
	}
}

// runLatestDay runs `statnet query --stat variance --window 24h`, whose window depends on the clock.
func (w *importedCluster) runLatestDay() {
	w.t.Helper()
	_, earliest := harness.Latest(0)
	r := w.ask("dr-a", stat.Variance, "--window", "24h")
	if _, last := harness.Latest(0); r.Window.To.Before(earliest) || r.Window.To.After(last) {
		w.t.Errorf("--window 24h ends at %v, want %v to %v", r.Window.To, earliest, last)
	}
	w.checkComplete(stat.Variance, r, r.Window.To.Add(-24*time.Hour), r.Window.To)
}

// slideCohortWindow runs dr-b's `variance` over three overlapping days of [dayOfIntervals]. The last
// one adds an epoch in which one patient alone was recorded: verifiers must reject the first attempt,
// and the retry must suppress that epoch and nothing else.
func (w *importedCluster) slideCohortWindow(end time.Time) {
	w.t.Helper()
	const day = 24 * time.Hour
	for _, to := range []time.Time{end.Add(-2 * harness.Epoch), end.Add(-harness.Epoch)} {
		w.checkComplete(stat.Variance, w.ask("dr-b", stat.Variance, harness.Between(to.Add(-day), to)...), to.Add(-day), to)
	}
	r := w.ask("dr-b", stat.Variance, harness.Between(end.Add(-day), end)...)
	if r.LeftOut == nil {
		w.t.Error("dr-b's last result does not say that something was suppressed")
	}
	w.checkSums("dr-b's variance without the last epoch", stat.Variance, r, w.in.Sums(end.Add(-day), end.Add(-harness.Epoch)))
	log, _ := harness.Succeeds(w.t, "ledger", "log", "--config", w.File("op-1"))
	if got := strings.Count(log, record.OutcomeTooClose.String()); got != 1 {
		w.t.Errorf("%d attempts ended as %s, want 1\n%s", got, record.OutcomeTooClose, log)
	}
}

// checkComplete checks that a result covers [from, to) with nothing suppressed.
func (w *importedCluster) checkComplete(statistic stat.Statistic, r result, from, to time.Time) {
	w.t.Helper()
	name := fmt.Sprintf("%s over %.0fh to %s", statistic, to.Sub(from).Hours(), to.Format("15:04"))
	if !r.Window.From.Equal(from) || !r.Window.To.Equal(to) || r.LeftOut != nil {
		w.t.Errorf("%s: window %v to %v, left out %s; want the whole window", name, r.Window.From, r.Window.To, r.LeftOut)
	}
	if statistic == stat.Profile || statistic == stat.Series {
		w.checkCells(name, r, from, to)
	} else {
		w.checkSums(name, statistic, r, w.in.Sums(from, to))
	}
}

// checkSums compares the decrypted integers and the value of a mean or variance with want.
func (w *importedCluster) checkSums(name string, statistic stat.Statistic, r result, want harness.Totals) {
	w.t.Helper()
	sums, value := map[string]int64{"count": want.Count, "sum": want.Sum}, want.Mean()
	if statistic == stat.Variance {
		sums["sum_squares"], value = want.SumSquares, want.Variance()
	}
	for key, sum := range sums {
		if got := r.Sum(w.t, key); got != sum || sum == 0 {
			w.t.Errorf("%s: sums.%s = %d, want %d and not 0", name, key, got, sum)
		}
	}
	if got := harness.Decode[float64](w.t, string(r.Value)); !harness.Near(got, value) {
		w.t.Errorf("%s = %f, want %f", name, got, value)
	}
	w.t.Logf("%s: %d beats, value %s", name, r.Sum(w.t, "count"), r.Value)
}

// checkCells checks that the hours of a profile or series tile [from, to), each with its own sums.
func (w *importedCluster) checkCells(name string, r result, from, to time.Time) {
	w.t.Helper()
	type cell struct {
		From, To, Beats int64
		Mean            struct{ Value float64 }
	}
	cells, next, beats := harness.Decode[[]cell](w.t, string(r.Value)), from.Unix(), int64(0)
	for _, c := range cells {
		want := w.in.Sums(time.Unix(c.From, 0), time.Unix(c.To, 0))
		if c.From != next || c.To-c.From > 3600 || c.Beats != want.Count || want.Count > 0 && !harness.Near(c.Mean.Value, want.Mean()) {
			w.t.Errorf("%s: cell %+v, want at most an hour from %d, with %d beats and mean %f", name, c, next, want.Count, want.Mean())
		}
		next, beats = c.To, beats+c.Beats
	}
	if next != to.Unix() || beats == 0 {
		w.t.Errorf("%s: cells end at %d with %d beats, want %d and some", name, next, beats, to.Unix())
	}
	w.t.Logf("%s: %d beats in %d cells", name, beats, len(cells))
}
