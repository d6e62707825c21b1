//go:build e2e

package network

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	ecgcommand "statnet/commands/ecg"
	"statnet/commands/ledger"
	"statnet/commands/query"
	"statnet/config"
	"statnet/roles/gateway"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/wardtest"
)

// allIntervalsIn returns the figures of all intervals in a command's JSON output, which must have them.
func allIntervalsIn(t *testing.T, output string) stat.AllIntervals {
	t.Helper()
	var got struct {
		All *stat.AllIntervals `json:"all_intervals"`
	}
	must.OK(t, json.Unmarshal([]byte(output), &got))
	if got.All == nil {
		t.Fatalf("the output lacks all_intervals:\n%s", output)
	}
	return *got.All
}

// TestProvenFiguresOfAllIntervalsAreThoseOfTheRecords compares a cluster with `ecg hrv` on five real
// ECGs, and audits each receipt. Proofs take both processors, so no other network runs beside it.
func TestProvenFiguresOfAllIntervalsAreThoseOfTheRecords(t *testing.T) {
	mitdb := filepath.Join(ecgtest.Dir(t), "mitdb")
	records := map[string]string{
		"p-0001": filepath.Join(mitdb, "113"), "p-0002": filepath.Join(mitdb, "119"),
		"p-0003": filepath.Join(mitdb, "203"), "p-0004": filepath.Join(mitdb, "232"),
	}
	t.Run("MIT-BIH", func(t *testing.T) { compareRecords(t, records) })
	t.Run("Polar H10", func(t *testing.T) {
		compareRecords(t, map[string]string{"p-0001": ecgtest.File(t, "events", "polar", "h10.hea")})
	})
}

func compareRecords(t *testing.T, records map[string]string) {
	patients := len(records) + 1 // the search of the logs needs a list of heartbeats
	n := Start(t, Options{Gateways: 1, Servers: 2, Verifiers: 1, Patients: patients, Proofs: testKeys(t), Records: records})
	for patient, record := range records {
		hrv, _, err := wardtest.Type(t.Context(), ecgcommand.Command(), "hrv", record, "--from", "detect", "--output", "json")
		must.OK(t, err)
		receipt := n.File(patient + ".tar")
		result, _, err := wardtest.Type(t.Context(), query.Command(), n.On("dr-a", "--stat", "variance", "--patient", patient,
			"--from", n.To.Add(-recordLead).Format(time.RFC3339), "--to", n.To.Format(time.RFC3339),
			"--timeout", "5m", "--receipt", receipt, "--with-key", "--output", "json")...)
		must.OK(t, err)
		want := allIntervalsIn(t, hrv)
		must.Equal(t, allIntervalsIn(t, result), want)

		audit, _, err := wardtest.Type(t.Context(), ledger.Command(), n.On("dr-a", "verify", receipt)...)
		must.OK(t, err)
		must.Contains(t, audit, fmt.Sprint("ok  result: variance of all intervals is ", want.Variance), ", variance without irregular beats is ")
		t.Logf("%s: %+v\n%s", filepath.Base(record), want, audit)
	}
}

// dropAllIntervals makes a stopped gateway's store one that release 0.10 has written.
func dropAllIntervals(t *testing.T, n *Net, id string) {
	t.Helper()
	cfg, err := config.ReadNode(n.Config(id))
	must.OK(t, err)
	db, err := bolt.Open(filepath.Join(cfg.DataDir, gateway.StoreFile), 0o600, nil)
	must.OK(t, err)
	defer db.Close()
	must.OK(t, db.Update(func(tx *bolt.Tx) error {
		patients := tx.Bucket([]byte("patients"))
		return patients.ForEachBucket(func(patient []byte) error { return patients.Bucket(patient).DeleteBucket([]byte("all")) })
	}))
}

// TestAGatewayThatHasNotCountedAllIntervalsCostsNothingElse checks that verifiers end the declined
// query without a result, and that the querier's second attempt has every gateway and the whole window.
func TestAGatewayThatHasNotCountedAllIntervalsCostsNothingElse(t *testing.T) {
	n := long(t, Options{Timeout: 2 * time.Minute, Policy: func(c *config.Cluster) []config.Rule {
		return []config.Rule{{Querier: "dr-a", Statistics: []string{"variance", "rmssd"}, Signals: []string{"rr"},
			Cohorts: []string{c.Cohorts[0].ID}, Patients: []string{"p-0001"}, MinCohort: 3, Purpose: "clinical"}}
	}})
	n.Kill("gw-2")
	dropAllIntervals(t, n, "gw-2")
	n.Run("gw-2")

	a, err := n.As(t.Context(), "dr-a", func(q *querier.Querier) (*querier.Result, error) {
		a, err := q.Run(t.Context(), n.Request(stat.Variance, stat.RR))
		must.OK(t, err)
		must.Equal(t, q.ReportInput(a).Output.WithoutAll, "no figures of all intervals: gw-2 did not count them for all of the window")
		checkFirstAttempt(t, q, a)
		return a, nil
	})
	must.OK(t, err)
	heard(t, n, "gw-2", "the sums of all intervals lack recordings")
	check(t, n, a, everybody...)
	must.Equal(t, a.Query.Audited(), true)
	must.Equal(t, a.Partial(), false)
	must.Equal(t, a.Window, querier.Window{From: n.From.Unix(), To: n.To.Unix()})
	must.Equal(t, a.Result.AllIntervals, nil)

	ofOther := n.Request(stat.Variance, stat.RR)
	ofOther.Patients = []string{"p-0001"}
	if r := ask(t, n, ofOther).Result; r.AllIntervals == nil || r.AllIntervals.Count <= r.Beats.Count {
		t.Errorf("a patient of gw-1 has %s, want all intervals, with the early beats", marshal(t, r))
	}
}

// checkFirstAttempt requires exactly one attempt before a result, which has ended without a decryption.
func checkFirstAttempt(t *testing.T, q *querier.Querier, a *querier.Result) {
	t.Helper()
	ids, err := q.StoredIDs()
	must.OK(t, err)
	must.Equal(t, len(ids), 2)
	first := ids[0]
	if first == a.Query.ID {
		first = ids[1]
	}
	var declined *fsm.Query
	q.Ledger.View(func(s *fsm.State) { declined, _ = s.Query(first) })
	must.Equal(t, querier.StoredQuery{Record: declined.Record}.Spec().All, true)
	must.Equal(t, declined.CloseLeaf > 0, true)
	must.Equal(t, declined.Released(), false)
}
