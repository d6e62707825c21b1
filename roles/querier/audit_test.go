package querier

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

// receiptOfVariance runs a query, and returns its receipt.
func receiptOfVariance(t *testing.T, w *provenCluster, q *Querier, withKey bool) *receipt.Receipt {
	t.Helper()
	q.Ledger = w.Follower(t)
	ask := lastHour(q)
	ask.Spec.Statistic, ask.WithBlobs, ask.WithKey = stat.Variance, true, withKey
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	key := testkit.Read(t, q.queryDir(a.Query.ID), keyName)
	must.Equal(t, bytes.Contains(testkit.Read(t, a.Receipt), key), false)
	must.Equal(t, a.ReceiptWithKey != nil, withKey)
	if withKey {
		return a.ReceiptWithKey
	}
	return storedReceipt(t, a)
}

func storedReceipt(t *testing.T, a *Result) *receipt.Receipt {
	t.Helper()
	rcpt, err := receipt.Read(bytes.NewReader(testkit.Read(t, a.Receipt)))
	must.OK(t, err)
	return rcpt
}

// signAndAudit lets the querier sign a receipt, and verifies it as `ledger verify` does.
func signAndAudit(t *testing.T, q *Querier, rcpt *receipt.Receipt) (lines string, err error) {
	t.Helper()
	var archive bytes.Buffer
	must.OK(t, rcpt.Sign(q.Origin, q.Signer))
	must.OK(t, rcpt.Write(&archive))
	checked, err := receipt.Verify(bytes.NewReader(archive.Bytes()), q.Policy)
	must.OK(t, err) // the signature is valid, whatever it covers
	if err = rcpt.Reverify(checked, q.HE, q.verifyingKeys(t.Context())); err == nil {
		err = AuditResult(rcpt, checked)
	}
	return strings.Join(checked.Lines, "\n"), err
}

func TestAnAuditorCatchesAFalseVariance(t *testing.T) {
	w, q := newProvenCluster(t)
	honest := receiptOfVariance(t, w, q, true)
	lines, err := signAndAudit(t, q, honest)
	if err != nil || !strings.Contains(lines, "result: variance of rr is ") {
		t.Fatalf("the honest receipt: %v\n%s", err, lines)
	}
	for name, tt := range level.Cases(t, map[string]struct{ pattern, forged, item string }{
		"the variance":      {`"value": [0-9.]+`, `"value": 1234.5`, "value"},
		"no variance":       {`"value": [0-9.]+,`, ``, "value"},
		"a sum":             {`"sum_squares": `, `"sum_squares": 1`, "sums"},
		"a part":            {`"within": [0-9.]+`, `"within": 7`, "parts"},
		"the patients":      {`\n  "patients": 4`, "\n  \"patients\": 40", "patients"},
		"the window":        {`"from": "2`, `"from": "1`, "window/from"},
		"the cohort":        {`"cohort": "ward-a"`, `"cohort": "ward-b"`, "cohort"},
		"a named patient":   {`"cohort": `, `"named_patients": ["p-0001"], "cohort": `, "named_patients"},
		"the statistic":     {`"stat": "variance"`, `"stat": "stddev"`, "stat"},
		"a second variance": {`"stat": `, `"value": 1234.5, "stat": `, "result.json"},
		"one in capitals":   {`"beats": `, `"VALUE": 1234.5, "beats": `, "result.json"},
		"a second result":   {`\n}\n$`, "\n}\n{\"value\": 1234.5}", "result.json"},
	}, "the variance") {
		t.Run(name, func(t *testing.T) {
			forged := *honest
			forged.Result = regexp.MustCompile(tt.pattern).ReplaceAll(honest.Result, []byte(tt.forged))
			_, err := signAndAudit(t, q, &forged)
			if f, ok := receipt.AsFailure(err); !ok || f.Check != "result" || f.Item != tt.item {
				t.Errorf("got %v, want a failure at %s", err, tt.item)
			}
		})
	}
}

func TestOnlyTheKeyOfTheQueryCounts(t *testing.T) {
	w, q := newProvenCluster(t)
	rcpt := receiptOfVariance(t, w, q, false)
	if lines, err := signAndAudit(t, q, rcpt); err != nil || strings.Contains(lines, "result:") {
		t.Fatalf("without the key: %v\n%s", err, lines)
	}
	other, err := q.HE.NewQuerierKey(1)
	must.OK(t, err)
	secret, err := other.Export()
	must.OK(t, err)
	rcpt.AddKey(secret)
	if _, err := signAndAudit(t, q, rcpt); err == nil || !strings.Contains(err.Error(), "the query names") {
		t.Errorf("with another key: %v", err)
	}
}

func TestAResultWithoutProofsKeepsItsKey(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	world := fsmtest.NewReal(l)
	w, q := fakeClusterOf(t, l)
	w.Blobs = world.Blobs
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.play(world, id) }) }
	ask := lastHour(q)
	ask.WithBlobs, ask.WithKey = true, true
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	must.Equal(t, a.ReceiptWithKey == nil, true)
	must.Equal(t, slices.Contains(a.Report.Warnings, keyNeedsProofs), true)
}

func TestAResultThatHidesACountKeepsItsKey(t *testing.T) {
	median := stat.Spec{Statistic: stat.Median, Signal: stat.RR}
	rareBeats := func(n int) func(*stat.Totals) {
		return func(one *stat.Totals) {
			for range n {
				one.Accept(1900, 0)
			}
		}
	}
	for name, tt := range level.Cases(t, map[string]struct {
		study
		hasKey bool
	}{
		"a bin below the minimum": {study{spec: median, amend: rareBeats(2)}, false},
		"a bin at the minimum":    {study{spec: median, amend: rareBeats(3)}, true},
		"merged bins":             {study{spec: stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: 8}}, false},
	}, "a bin below the minimum") {
		t.Run(name, func(t *testing.T) {
			a := tt.run(t)
			must.Equal(t, a.ReceiptWithKey != nil, tt.hasKey)
			must.Equal(t, slices.Contains(a.Report.Warnings, keyShowsCounts), !tt.hasKey)
			rcpt, checked := storedReceipt(t, a), *a.Report // an auditor is not sent for a key that she cannot get
			must.OK(t, AuditResult(rcpt, &checked))
			must.ContainsIf(t, checked.Unconfirmed(true), "would show counts that the result hides", !tt.hasKey)
			must.ContainsIf(t, checked.Unconfirmed(true), "--with-key", tt.hasKey)

			a.Result = stat.Result{Statistic: stat.Mean, Patients: stat.Cell{Below: 3}}
			must.Equal(t, a.decideOnKey(true), false)
			must.Equal(t, slices.Contains(a.Report.Warnings, keyShowsCohort), true)
		})
	}
}

func TestTheAuditOfAnHonestTrendAfterItsCohortsChanged(t *testing.T) {
	level.SkipIfQuick(t)
	first := []config.Cohort{{ID: "treated", Patients: []string{"p-0001"}}}
	moved := []config.Cohort{{ID: "treated", Patients: []string{"p-0003"}}}
	grown := append([]config.Cohort{{ID: "later", Patients: []string{"p-0001", "p-0003"}}}, moved...)
	for name, tt := range map[string]struct {
		atQuery, atReceipt []config.Cohort
		isConfirmed        bool
	}{
		"no change":                    {first, first, true},
		"a move after the query":       {first, moved, true},
		"a new cohort after the query": {first, grown, true},
		"a cohort that was removed":    {first, nil, true},
		"a move before the query":      {moved, moved, false}, // the receipt lacks the policy of the window
	} {
		t.Run(name, func(t *testing.T) {
			m, q := newTrends(t, false)
			var ward *fsmtest.Ward
			setCohorts := func(cohorts []config.Cohort) {
				m.Change(func(*fsmtest.Ledger) {
					ward.Unruled = cohorts
					ward.Amend()
				})
			}
			m.Change(func(l *fsmtest.Ledger) { ward = queriertest.TreatAll(l) })
			setCohorts(first)
			setCohorts(tt.atQuery)
			a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0003"))
			must.OK(t, err)

			setCohorts(tt.atReceipt)
			stored, err := q.Find(shortID(a.Query.ID))
			must.OK(t, err)
			q.Ledger = m.Follower(t)
			again, err := q.Fetch(t.Context(), stored, Request{})
			must.OK(t, err)
			must.Equal(t, again.Report.Checkpoint.Size > a.Report.Checkpoint.Size, true)

			lines, err := signAndAudit(t, q, storedReceipt(t, again))
			must.OK(t, err)
			must.ContainsIf(t, lines, "result: trend of rr", tt.isConfirmed)
		})
	}
}

// The policy of the frozen trend took p-0004 out of ward-a within the window, and its receipt shows that.
func TestATrendCannotHideAMembershipThatEndedInItsWindow(t *testing.T) {
	r := thaw(t, readFrozen(t), "course")
	cohorts := regexp.MustCompile(`(?s)("patient": "p-0004".*?),\s*"cohorts": \[[^\]]*\]`)
	verdict, err := r.auditWith(cohorts.ReplaceAll(r.Result, []byte("$1")))
	must.OK(t, err)
	must.Lacks(t, verdict, "ok  result")
	must.Contains(t, verdict, "other cohorts for p-0004 (ward-a),")
}

func TestATrendCannotDropAPatient(t *testing.T) {
	r := thaw(t, readFrozen(t), "course")
	variance := regexp.MustCompile(`,\s*"rr_variance": ?[0-9.]+`).Find(r.Result)
	for _, forged := range [][]byte{
		bytes.Replace(r.Result, variance, nil, 1),
		bytes.Replace(r.Result, []byte(`"heart_rate":`), []byte(`"missing": "no_data", "heart_rate":`), 1),
	} {
		verdict, _ := r.auditWith(forged)
		must.Lacks(t, verdict, "ok  result")
	}
}
