package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestPlansAreNew checks that a query must name the newest BATCH and TALLY, may suppress only
// patients of its cohort, and may repeat only an overlapping query of the same querier.
func TestPlansAreNew(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Proofs: true})
	opened, _ := l.Run(l.QueryRecord())
	near := l.Ask(l.QueryRecord())
	l.Must("verifier/v1", l.EndOf(record.EndBody{QueryID: near, Outcome: record.OutcomeTooClose, Near: opened}))
	gap := func(q *record.Query, patient string) []record.Gap {
		return []record.Gap{{Patient: record.PseudonymOf(l.Cluster.Name, patient), From: q.From, To: q.To}}
	}
	for _, tt := range []struct {
		name string
		code fsm.Code // "": accepted
		edit func(*record.Query)
	}{
		{"an older TALLY", fsm.Stale, func(q *record.Query) { q.Tally-- }},
		{"an older BATCH", fsm.Stale, func(q *record.Query) { q.Batch-- }},
		{"repeats an answered one", fsm.Malformed, func(q *record.Query) { q.After = opened }},
		{"repeats one about another time", fsm.Malformed, func(q *record.Query) { q.After, q.From = near, q.From-300 }},
		{"without somebody else's patient", fsm.Malformed, func(q *record.Query) { q.Without = gap(q, "p-0009") }},
		{"without too many", fsm.PolicyRule, func(q *record.Query) {
			for _, p := range l.State.PatientsOf(q)[:4] {
				q.Without = append(q.Without, record.Gap{Patient: p, From: q.From, To: q.To})
			}
		}},
		{"repeats the one that was too close", "", func(q *record.Query) { q.After = near }},
	} {
		q := l.QueryRecord()
		tt.edit(q)
		_, err := l.Post("querier/dr-a", q)
		if code(err) != tt.code || tt.code == "" && err != nil {
			t.Errorf("%s: %v, want %q", tt.name, err, tt.code)
		}
	}
}

// TestGatewaysOfNobody checks that a gateway is not asked if all its patients are suppressed, and
// that the result is then partial.
func TestGatewaysOfNobody(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Proofs: true})
	q := l.QueryRecord()
	own := l.Own(gw2)
	q.Without = []record.Gap{{Patient: own[0], From: q.From, To: q.To}, {Patient: own[1], From: q.From, To: q.To}}
	id, _ := l.Run(q)
	if got := l.Query(id); len(got.Asked) != 2 || got.Participants() != 4 || got.Outcome != record.OutcomePartial {
		t.Errorf("%v are asked, %d patients, %s", got.Asked, got.Participants(), got.Outcome)
	}
}

// TestTwoPlaces checks that a patient's spans before and after a gap are proven separately.
func TestTwoPlaces(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
	last := l.LastEpoch()
	l.Sample(last-12, last-10, last-6, last)
	l.Cut(1000)
	q, own := l.QueryRecord(), l.Own(gw1)
	q.Without = []record.Gap{{Patient: own[0], From: (last - 7) * 300, To: (last - 5) * 300}}
	id := l.Ask(q)
	a := l.AnswerRecord(id, gw1)
	must.Equal(t, len(a.Opened), 3)
	must.Equal(t, a.Patients(), 2)
	if a.Opened[0].End == a.Opened[1].Start {
		t.Error("the second place starts where the first ends, want a gap between them")
	}
	must.OK(t, l.State.CheckAnswer(l.Query(id), gw1, a))
	first, second := a.Opened[0], a.Opened[1]
	for name, opened := range map[string][]record.Opened{
		"second place only": {second, a.Opened[2]},
		"gap, too":          {{Start: first.Start, End: second.End}, a.Opened[2]},
	} {
		cheat := *a
		cheat.Parts = slices.Clone(a.Parts)
		cheat.Parts[0].Patients, cheat.Opened = a.Parts[0].Patients[1:], opened
		if err := l.State.CheckAnswer(l.Query(id), gw1, &cheat); code(err) != fsm.Malformed {
			t.Errorf("with her %s: %v", name, err)
		}
	}
}

// TestOfThoseLeftOut checks that no answer may contain a suppressed patient, with or without
// proofs.
func TestOfThoseLeftOut(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		l := ledgerOf(t, fsmtest.Options{Proofs: proofs})
		q, own := l.QueryRecord(), l.Own(gw1)
		honest := l.AnswerRecord(l.Ask(q), gw1)
		q.Nonce[0]++
		q.Without = []record.Gap{{Patient: own[0], From: q.From, To: q.To}}
		honest.QueryID = l.Ask(q)
		if _, _, err := l.Query(honest.QueryID).ReadAnswer(l.Seal(gw1, honest)); code(err) != fsm.PolicyRule {
			t.Errorf("proofs %t: an answer about her, too: %v", proofs, err)
		}
	}
}
