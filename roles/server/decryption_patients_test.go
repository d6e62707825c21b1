package server

import (
	"fmt"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
)

// TestNoShareOfAnIncompleteResultOfPatients has a quorum of verifiers accept a sum of enough patients,
// although a gateway is silent or has not committed to all of its time.
func TestNoShareOfAnIncompleteResultOfPatients(t *testing.T) {
	r := newRoom(t, fsmtest.Options{Patients: 5})
	ward, _ := r.ledger.Cluster.Cohort("ward-a")
	leaf := r.ledger.Must("operator/op-1", r.ledger.Policy(fmt.Sprintf("version: 1\ncohorts: [{id: ward-a, patients: [%s]}]\npolicy: "+
		"[{querier: dr-a, statistics: [patients], signals: [rr], cohorts: [ward-a], min_cohort: 10, purpose: research}]\n", strings.Join(ward.Patients, ", "))))
	for _, s := range r.servers {
		s.Cluster = r.ledger.State.Cluster()
	}
	ask := func(t *testing.T) *query {
		return r.ask(t, func(q *record.Query) {
			q.Statistic, q.Params = string(stat.Patients), stat.Spec{Statistic: stat.Patients, Signal: stat.RR}.Params()
			q.Purpose, q.PolicyLeaf, q.From, q.To = "research", leaf, q.From/3600*3600, q.To/3600*3600
		})
	}
	for name, lack := range map[string]func(*query, *answer){
		"silent": func(_ *query, a *answer) { a.blobs = nil },
		"not committed": func(q *query, a *answer) {
			window := q.ledger.Query(q.id).Record.Window()
			a.record.Omissions = []record.Omission{{Patient: a.record.AllPatients()[0], From: window.From, To: window.To, Cause: record.CauseNotCommitted}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			q := ask(t)
			lack(q, q.answers[2])
			q.tally(t, nil, 1, 2)
			q.refused(t, "a gateway has not answered for all of its time")
		})
	}
}
