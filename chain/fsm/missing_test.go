package fsm_test

import (
	"fmt"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// answered returns a query with the given answers loaded, and the honest ones of the other gateways. A
// nil answer stands for a silent gateway.
func (w timedWard) answered(q *fsm.Query, answers map[string]*record.Answer) *fsm.Query {
	w.T.Helper()
	all := map[string]*record.Answer{}
	for _, gateway := range q.Asked {
		a, given := answers[gateway]
		if !given {
			a = w.AnswerRecord(q.ID, gateway)
		}
		all[gateway] = a
	}
	return w.Taken(q.ID, w.RepliesOf(q.ID, all))
}

// missing returns the parts that a result lacks, sorted.
func (w timedWard) missing(q, first *fsm.Query) (out []string) {
	for _, m := range q.Missing(first) {
		id, _ := w.State.PatientID(m.Patient)
		out = append(out, fmt.Sprint(id, " ", w.formatSegment(m.Segment), " ", m.Reason))
	}
	slices.Sort(out)
	return out
}

func TestWhatAnAnswerLacks(t *testing.T) {
	w := movedWard(t, fsmtest.Options{})
	q, her := w.ask(fsmtest.Colleague, 0, 120), w.Pseudonym("p-0001")
	declined := func(o record.AnswerOutcome) *record.Answer {
		return &record.Answer{QueryID: q.ID, Outcome: o, HomeServer: q.HomeServer(gw1)}
	}
	both := func(reason string) []string {
		return []string{"p-0001 gw-1 0..65 " + reason, "p-0002 gw-1 0..120 " + reason}
	}
	part := w.AnswerRecord(q.ID, gw1)
	part.Omissions = []record.Omission{{Patient: her, From: w.unix(30), To: w.unix(65), Cause: record.CauseNotCommitted}}
	for name, tt := range map[string]struct {
		answer *record.Answer
		want   []string
	}{
		"complete":      {w.AnswerRecord(q.ID, gw1), nil},
		"silent":        {nil, both("gateway_silent")},
		"over budget":   {declined(record.DeclinedBudget), both("gateway_excluded")},
		"importing":     {declined(record.DeclinedImporting), both("not_committed")},
		"no patch worn": {declined(record.DeclinedNoData), nil},
		"no beats":      {w.AnswerWithout(q.ID, gw1, record.CauseNoBeats, her), nil},
		"erased":        {w.AnswerWithout(q.ID, gw1, record.CauseErased, her), []string{"p-0001 gw-1 0..65 erased"}},
		"disk lost":     {w.AnswerWithout(q.ID, gw1, record.CauseLost, her, w.Pseudonym("p-0002")), both("data_lost")},
		"a part":        {part, []string{"p-0001 gw-1 30..65 not_committed"}},
	} {
		t.Run(name, func(t *testing.T) {
			must.Equal(t, w.missing(w.answered(q, map[string]*record.Answer{gw1: tt.answer}), nil), tt.want)
		})
	}
}

// TestAGapHasTheReasonOfTheFirstAttempt suppresses a silent gateway's time and some more.
func TestAGapHasTheReasonOfTheFirstAttempt(t *testing.T) {
	w := movedWard(t, fsmtest.Options{})
	first := w.answered(w.ask(fsmtest.Colleague, 0, 120), map[string]*record.Answer{gw1: nil})
	again := w.Want(fsmtest.Colleague, w.span(0, 120))
	again.Without = []record.Gap{{Patient: w.Pseudonym("p-0001"), From: w.unix(0), To: w.unix(80)}}
	q := w.answered(w.register(fsmtest.Colleague, again), nil)
	must.Equal(t, w.missing(q, first), []string{"p-0001 gw-1 0..65 gateway_silent", "p-0001 gw-2 65..80 suppressed"})
	must.Equal(t, w.missing(q, nil), []string{"p-0001 gw-1 0..65 suppressed", "p-0001 gw-2 65..80 suppressed"})
}

func TestWhatTheLedgerSaysAResultLacks(t *testing.T) {
	level.SkipIfQuick(t)
	lacks := func(w timedWard, querier string) []string {
		return w.missing(w.answered(w.ask(querier, 0, 120), nil), nil)
	}
	t.Run("no right", func(t *testing.T) {
		w := dischargedWard(t, fsmtest.Options{}, 0)
		must.Equal(t, lacks(w, fsmtest.Doctor), []string{"p-0001 gw-1 0..60 no_right"})
		must.Equal(t, len(lacks(w, fsmtest.Colleague)), 0)
	})
	t.Run("a removed gateway", func(t *testing.T) {
		w := movedWard(t, fsmtest.Options{})
		w.Must("operator/op-1", w.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw1}}))
		must.Equal(t, lacks(w, fsmtest.Colleague), []string{"p-0001 gw-1 0..65 gateway_excluded", "p-0002 gw-1 0..120 gateway_excluded"})
	})
	t.Run("before the upgrade", func(t *testing.T) {
		w := movedWard(t, fsmtest.Options{Protocol: 6})
		w.Discharge("p-0005")
		w.upgrade()
		must.Equal(t, lacks(w, fsmtest.Colleague), []string{"p-0001 gw-1 0..65 before_upgrade", "p-0005 gw-3 0..120 before_upgrade"})
	})
	t.Run("a closed cell", func(t *testing.T) {
		w := movedWard(t, fsmtest.Options{}, "p-0001")
		q := w.register(fsmtest.Doctor, fsmtest.Asking(w.Want(fsmtest.Doctor, w.span(0, 120), "p-0001"), stat.Profile, 0b01))
		must.Equal(t, w.missing(w.answered(q, nil), nil), []string{"p-0001 gw-1 60..65 suppressed", "p-0001 gw-2 65..120 suppressed"})
	})
}
