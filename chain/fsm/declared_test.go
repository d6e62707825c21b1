package fsm_test

import (
	"maps"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestDeclarations(t *testing.T) {
	level.SkipIfQuick(t)
	declaring := func(spans func(window record.Span) []record.Span) func(*fsm.Query, *record.Answer) {
		return func(q *fsm.Query, a *record.Answer) {
			a.Recorded = slices.Repeat([]record.Epochs{record.EncodeEpochs(spans(q.Record.Window()))}, len(a.AllPatients()))
		}
	}
	whole := declaring(func(w record.Span) []record.Span { return []record.Span{w} })
	for name, tt := range map[string]struct {
		options fsmtest.Options
		query   func(*fsmtest.Ledger, *record.Query)
		answer  func(*fsm.Query, *record.Answer)
		want    fsm.Code
	}{
		"the whole window": {answer: whole},
		"none":             {answer: func(_ *fsm.Query, a *record.Answer) { a.Recorded = nil }, want: fsm.Malformed},
		"before the window": {want: fsm.Malformed,
			answer: declaring(func(w record.Span) []record.Span { return []record.Span{{From: w.From - 300, To: w.To}} })},
		"behind the window": {want: fsm.Malformed,
			answer: declaring(func(w record.Span) []record.Span { return []record.Span{{From: w.From, To: w.To + 300}} })},
		"across a gap": {answer: whole, want: fsm.Malformed, query: func(l *fsmtest.Ledger, q *record.Query) {
			q.Without = []record.Gap{{Patient: l.Own(gw1)[0], From: q.From + 300, To: q.From + 600}}
		}},
		"more than an answer has room for": {want: fsm.TooLarge,
			query: func(_ *fsmtest.Ledger, q *record.Query) { q.From = q.To - 80*24*3600 },
			answer: declaring(func(w record.Span) (all []record.Span) {
				for at := w.From; at < w.To; at += 600 {
					all = append(all, record.Span{From: at, To: at + 300})
				}
				return all
			})},
		"in a query by name": {answer: whole, want: fsm.Malformed, query: func(l *fsmtest.Ledger, q *record.Query) { l.ByName(q, "p-0001") }},
		"with proofs":        {answer: whole, want: fsm.Malformed, options: fsmtest.Options{Proofs: true}},
		"under rules 5":      {answer: whole, want: fsm.Malformed, options: fsmtest.Options{Protocol: 5}},
	} {
		t.Run(name, func(t *testing.T) {
			l := ledgerOf(t, tt.options)
			want := l.QueryRecord()
			if tt.query != nil {
				tt.query(l, want)
			}
			q := l.Query(l.Ask(want))
			a := l.AnswerRecord(q.ID, gw1)
			tt.answer(q, a)
			if _, _, err := q.ReadAnswer(l.Seal(gw1, a)); code(err) != tt.want {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
}

// TestAListDeclaresItsSum checks that the declarations of an excluded answer are not part of a result.
func TestAListDeclaresItsSum(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{})
	id := l.Ask(l.QueryRecord())
	lines, err := record.DecodeReplies(l.Replies(id))
	must.OK(t, err)
	lines[2].Code = record.CodeInvalid
	list, err := record.EncodeReplies(lines)
	must.OK(t, err)
	q := l.Taken(id, list)
	fromList, err := fsm.DeclaredIn(list)
	must.OK(t, err)
	for name, declared := range map[string]map[record.Pseudonym]record.Epochs{"Declared": q.Declared(), "DeclaredIn": fromList} {
		if got := record.SortPseudonyms(slices.Collect(maps.Keys(declared))); len(got) != 4 || !slices.Equal(got, q.IncludedPatients()) {
			t.Errorf("%s has %d patients, want the 4 in the sum", name, len(got))
		}
	}
}
