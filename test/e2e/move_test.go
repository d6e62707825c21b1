//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg/event"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/store"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// mover is the patient who has a run of ventricular tachycardia on gw-1, and is then moved to gw-2.
const mover = "p-0001"

// TestMovedPatientKeepsHerRecord moves and then discharges a patient in a cluster with proofs. Her
// record and the ward's sums must not change.
//
// The first epoch on her new gateway can be queried 8 to 13 minutes after the move. Only a long run waits
// for it, and so has the move in the middle of its last window.
func TestMovedPatientKeepsHerRecord(t *testing.T) {
	if level.Long {
		t.Parallel()
	}
	c := startProvenWard(t)
	_, end := harness.Latest(0)
	start := end.Add(-time.Hour)
	c.AwaitCommitments(end, "gw-1", "gw-2")
	want := readRecord(t, c, start, end)

	harness.Succeeds(t, c.Signed("patient", "move", mover, "--gateway", "gw-2", "--config", c.File("op-1"))...)
	harness.Succeeds(t, "patch", "assign", mover, "--synthetic", "--config", c.File("gw-2"))
	moved := time.Now().UTC()
	after := readRecord(t, c, start, end)
	after.mustEqual(t, want)
	if level.Long {
		end = moved.Truncate(harness.Epoch).Add(2 * harness.Epoch)
		c.AwaitQueryable(end, "gw-1", "gw-2")
		after = readRecord(t, c, start, end)
		must.Equal(t, after.trend.Gateway, "gw-2")
	}
	checkToday(t, c, after.trend.Events[0])

	harness.Succeeds(t, c.Signed("patient", "discharge", mover, "--config", c.File("op-1"))...)
	discharged := readRecord(t, c, start, end)
	discharged.mustEqual(t, after)

	c.Stop()
	for _, r := range []wardRecord{after, discharged} {
		verifies(t, c, "ok  epochs: all ", r.wardReceipt)
	}
	verifies(t, c, "ok  states: ", after.trendReceipt)
	// The later receipt lacks the policy from before the discharge.
	out := harness.Unconfirmed(t, "the figures, because the receipt's policy has other cohorts for "+mover, discharged.trendReceipt, "--config", c.File("op-1"))
	must.Contains(t, out, "ok  states: ", "ok  epochs: all ")
	checkAgainstStores(t, c, after, start, end)
}

// verifies requires that `ledger verify` accepts a receipt, and that it has made a check.
func verifies(t *testing.T, c *harness.Cluster, check string, args ...string) {
	t.Helper()
	out, _ := harness.Succeeds(t, append([]string{"ledger", "verify", "--config", c.File("op-1")}, args...)...)
	if !strings.HasSuffix(out, "OK\n") || !strings.Contains(out, check) {
		t.Errorf("ledger verify %v lacks %q or OK:\n%s", args, check, out)
	}
}

// startProvenWard starts two gateways with two live synthetic patients each. dr-a may see their ECG.
func startProvenWard(t *testing.T) *harness.Cluster {
	t.Helper()
	c := provisioned(t, provision.Spec{
		Verifiers: 1, Servers: 1, PatientsOf: [][]string{{mover, "p-0002"}, {"p-0003", "p-0004"}},
		Sources: func(gateway int, patient string) []config.Source {
			sources := provision.Synthetic(config.Duration(20*time.Minute))(gateway, patient)
			if patient == mover {
				sources[0].Rhythm = "vt" // in its eighth minute
			}
			return sources
		},
		Policy: policyWithECG,
	})
	installTestKeys(t, c)
	c.Start("v1", "s1", "gw-1", "gw-2")
	return c
}

func policyWithECG(c *config.Cluster) []config.Rule {
	rules := provision.DefaultPolicy(c)
	rules[0].Statistics = append(rules[0].Statistics, config.ECG)
	return rules
}

// installTestKeys turns on proofs in a cluster that has not started.
func installTestKeys(t *testing.T, c *harness.Cluster) {
	t.Helper()
	keys := testkit.KeyCache(t)
	harness.Succeeds(t, "ceremony", "insecure", keys)
	harness.Succeeds(t, "ceremony", "install", keys, c.Dir)
}

// wardRecord is what dr-a learns about one window.
type wardRecord struct {
	ward  harness.Answer // the variance of all patients
	trend stat.PatientTrend

	wardReceipt, trendReceipt string // files
}

// readRecord queries the ward's variance and the mover's trend. Both must be proven and lack nothing, and the
// trend must have her ventricular tachycardia as its most urgent event, with a strip.
func readRecord(t *testing.T, c *harness.Cluster, from, to time.Time) (r wardRecord) {
	t.Helper()
	dir := t.TempDir()
	r.wardReceipt, r.trendReceipt = filepath.Join(dir, "ward.tar"), filepath.Join(dir, "trend.tar")
	ask := func(args ...string) harness.Answer {
		t.Helper()
		a := c.Query(t, 0, "", slices.Concat(args, harness.Between(from, to), []string{"--timeout", "3m"})...)
		must.Equal(t, a.Verification.Status, "verified")
		must.Equal(t, a.Partial, nil)
		return a
	}
	r.ward = ask("--stat", "variance", "--receipt", r.wardReceipt, "--with-key")
	trend := ask("--stat", "course", "--ecg", "--patient", mover, "--receipt", r.trendReceipt, "--reverify")
	r.trend = harness.Decode[[]stat.PatientTrend](t, string(trend.Value))[0]
	if len(r.trend.Events) == 0 || r.trend.Events[0].Kind != event.VentricularTachycardia {
		t.Fatalf("events = %+v, want a ventricular tachycardia first", r.trend.Events)
	}
	vt := r.trend.Events[0]
	if !slices.ContainsFunc(r.trend.ECG, func(s stat.ECG) bool { return s.From.Before(vt.From) && s.End().After(vt.To) }) {
		t.Fatalf("none of %d strips shows the event %+v", len(r.trend.ECG), vt)
	}
	return r
}

func (r wardRecord) mustEqual(t *testing.T, want wardRecord) {
	t.Helper()
	must.Equal(t, r.ward.Sums, want.ward.Sums)
	must.Equal(t, r.trend, want.trend)
}

// checkAgainstStores compares a record with the sums in the stopped gateways' files. gw-2 answers for the
// mover from the epoch after her last one on gw-1.
func checkAgainstStores(t *testing.T, c *harness.Cluster, r wardRecord, start, end time.Time) {
	t.Helper()
	var stores [2]*store.Store
	for i := range stores {
		var err error
		stores[i], err = store.Open(filepath.Join(c.Dir, fmt.Sprint("gw-", i+1), "data", "gateway.db"), store.Options{})
		must.OK(t, err)
		defer stores[i].Close()
	}
	from, to := start.Unix()/stat.EpochSeconds, end.Unix()/stat.EpochSeconds
	handover, err := stores[0].ClosedThrough(mover)
	must.OK(t, err)
	must.Equal(t, handover < to, level.Long)
	var ward harness.Totals
	add := func(st *store.Store, patient string, from, to int64) (beats uint64) {
		if from >= to {
			return 0
		}
		w, err := st.Window(patient, from, to)
		must.OK(t, err)
		if w.N == 0 {
			t.Errorf("%s has no beats in the epochs from %d to %d", patient, from, to)
		}
		ward.Count, ward.Sum, ward.SumSquares = ward.Count+int64(w.N), ward.Sum+int64(w.S1), ward.SumSquares+int64(w.S2)
		return w.N
	}
	beats := add(stores[0], mover, from, min(handover, to)) + add(stores[1], mover, handover, to)
	must.Equal(t, r.trend.Beats-r.trend.RejectedBeats, beats)
	for i := 1; i < 4; i++ {
		add(stores[i/2], harness.PatientID(i), from, to)
	}
	must.Equal(t, harness.Totals{Count: r.ward.Sum(t, "count"), Sum: r.ward.Sum(t, "sum"), SumSquares: r.ward.Sum(t, "sum_squares")}, ward)
}

// checkToday has the dashboard query the last day. The mover must come first, with her event and its ECG.
func checkToday(t *testing.T, c *harness.Cluster, vt stat.Event) {
	t.Helper()
	open := dashboard(t, c)
	today := today(c, open)
	first := regexp.MustCompile(`(?s)<article class="who">.*?</article>`).FindString(today)
	for _, want := range []string{`href="/patients/` + mover, "Non-sustained VT", vt.From.Local().Format("15:04"), `id="trace-`} {
		if !strings.Contains(first, want) {
			t.Errorf("the first row of Today lacks %q:\n%s", want, today)
		}
	}
	own := open(http.MethodGet, "/patients/"+mover)
	if !strings.Contains(own, "Non-sustained VT") || !strings.Contains(own, `class="ecg`) {
		t.Errorf("her page lacks the event or its strip:\n%s", own)
	}
	if level.Long && !strings.Contains(own, "Moved from gateway gw-1 to gw-2") {
		t.Errorf("her page does not mention the move:\n%s", own)
	}
	for _, wrong := range []string{"Earlier data is on", "No signal since"} {
		if strings.Contains(today+own, wrong) {
			t.Errorf("Today or her page says %q", wrong)
		}
	}
}

// today has a dashboard query the last day, and returns the finished page.
func today(c *harness.Cluster, open func(method, path string) string) string {
	c.T.Helper()
	open(http.MethodPost, "/today")
	var today string
	c.WaitFor(func() error {
		if today = open(http.MethodGet, "/"); strings.Contains(today, `data-every="1"`) {
			return fmt.Errorf("the query of Today has not ended:\n%s", today)
		}
		return nil
	})
	return today
}

// dashboard starts the dashboard of dr-a, and returns a function that fetches a page in its session.
func dashboard(t *testing.T, c *harness.Cluster) (open func(method, path string) string) {
	t.Helper()
	must.OK(t, c.Fleet.Spawn("dashboard", "dashboard", "--config", c.File("dr-a"), "--browser=false"))
	var entrance []string
	testkit.Eventually(t, "the address of the dashboard", func() bool {
		entrance = regexp.MustCompile(`open (http://[\d.:]+)(/enter/\S+)\n`).FindStringSubmatch(string(testkit.Read(t, c.Log("dashboard"))))
		return entrance != nil
	})
	jar, err := cookiejar.New(nil)
	must.OK(t, err)
	open = func(method, path string) string {
		t.Helper()
		request, err := http.NewRequestWithContext(testkit.Within(t, testkit.Patience), method, entrance[1]+path, nil)
		must.OK(t, err)
		response, err := (&http.Client{Jar: jar}).Do(request)
		must.OK(t, err)
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		must.OK(t, err)
		must.Equal(t, response.StatusCode, http.StatusOK)
		return string(page)
	}
	open(http.MethodGet, entrance[2])
	return open
}
