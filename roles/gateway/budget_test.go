package gateway

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/chain/record"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// twoADay allows two answers a day about a patient. The cohort is cluster.yaml's.
const twoADay = `version: 1
cohorts:
  - {id: ward-a, patients: [%s]}
policy:
  - {querier: dr-a, statistics: [mean, variance], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical, budget: 2}
`

// spent returns the budget that the patients have used on the ledger's current day.
func (w *gatewayUnderTest) spent(t *testing.T) (units []uint64) {
	t.Helper()
	for _, p := range []string{"p-0001", "p-0002"} {
		n, err := w.Store.Spent(p, w.ledger.LedgerTime()/msPerDay)
		must.OK(t, err)
		units = append(units, n)
	}
	return units
}

// TestBudgetOfADay checks that a patient's answers per UTC day are counted on disk, once per
// query, regardless of the querier and of resends (policy rule P7).
func TestBudgetOfADay(t *testing.T) {
	w := newGatewayUnderTest(t, func(w *gatewayUnderTest, cfg *Config, q *record.Query) {
		ward, _ := cfg.Cluster.Cohort("ward-a")
		q.PolicyLeaf = w.ledger.l.Must("operator/op-1", w.ledger.l.Policy(fmt.Sprintf(twoADay, strings.Join(ward.Patients, ", "))))
	})
	for i, want := range []struct {
		outcome record.AnswerOutcome
		spent   uint64
	}{{record.Answered, 1}, {record.Answered, 2}, {record.DeclinedBudget, 2}} {
		if i > 0 {
			w.ask(firstEpoch)
		}
		sent := len(w.sent())
		for range 2 {
			if a := w.answered(t); a.Outcome != want.outcome || !slices.Equal(w.spent(t), []uint64{want.spent, want.spent}) {
				t.Errorf("query %d: answer = %+v, %v spent, want outcome %d and %d", i, a, w.spent(t), want.outcome, want.spent)
			}
		}
		if want.outcome == record.DeclinedBudget && len(w.sent()) != sent {
			t.Error("a ciphertext left although the budget was spent")
		}
	}
	refusal, _, _ := w.Store.Answer(w.id)
	ps := record.PseudonymOf(w.Config.Cluster.Name, "p-0001")
	if bytes.Contains(refusal.Leaf, ps[:]) || w.logs.Count("p-0001") > 0 {
		t.Error("the refusal, or the log, names a patient")
	}
}

// TestBudgetComesBack checks that a query closed without a TALLY is refunded and one that may
// have been decrypted is not, even if the gateway was offline when it closed (query step Q8).
func TestBudgetComesBack(t *testing.T) {
	for name, tt := range map[string]struct {
		tallied, opened, restarted bool
		want                       uint64
	}{
		"no TALLY":            {want: 0},
		"no shares":           {tallied: true, want: 1},
		"opened":              {tallied: true, opened: true, want: 1},
		"away, no TALLY":      {restarted: true, want: 0},
		"away, it was opened": {tallied: true, opened: true, restarted: true, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newGatewayUnderTest(t)
				l := w.ledger.l
				if w.answered(t); w.spent(t)[0] != 1 {
					t.Fatalf("spent %v, want 1", w.spent(t))
				}
				stop := func() error { return nil }
				if !tt.restarted {
					stop = testkit.Go(t, w.refundBudgets)
					synctest.Wait()
				}
				w.ledger.change(func() {
					if tt.tallied {
						l.Must(l.Verifiers[0], l.TallyRecord(w.id))
					}
					if tt.tallied && !tt.opened {
						l.EndAs(record.EndBody{QueryID: w.id, Outcome: record.OutcomeNoVerdicts, Tally: l.Query(w.id).LatestTally().Leaf})
					}
					l.Finish(w.id)
				})
				if tt.restarted {
					w.build(t, w.Config, w.Store)
					stop = testkit.Go(t, w.refundBudgets)
				}
				synctest.Wait()
				if _ = stop(); w.spent(t)[0] != tt.want {
					t.Errorf("spent %v, want %d", w.spent(t), tt.want)
				}
				if a, ok, err := w.Store.Answer(w.id); err != nil || !ok || a.Parts != nil {
					t.Errorf("stored answer has %d parts, %t, %v; want its record alone", len(a.Parts), ok, err)
				}
				sent := len(w.sent())
				if err := w.answer(t.Context(), w.task()); err == nil || len(w.sent()) != sent {
					t.Errorf("answer to a closed query = %v, %d blobs sent, want a refusal", err, len(w.sent())-sent)
				}
			})
		})
	}
}

// TestTheLedgersDayIsCharged checks that the machine's clock does not choose the budget day.
func TestTheLedgersDayIsCharged(t *testing.T) {
	w := newGatewayUnderTest(t)
	for _, day := range []int64{20775, 20776} { // of StartMS, and the next one
		want := []store.Spending{{Patient: "p-0001", Day: day, Units: 1, Limit: 3}, {Patient: "p-0002", Day: day, Units: 1, Limit: 3}}
		if got := w.budgetCharges(&plan{budget: 3, cost: 1}, []member{{id: "p-0001"}, {id: "p-0002"}}); !slices.Equal(got, want) {
			t.Errorf("spending = %+v, want %+v", got, want)
		}
		w.ledger.l.Cut(msPerDay)
	}
}
