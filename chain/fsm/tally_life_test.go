package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestSpentFromTallyOn checks that a result counts as released exactly from its TALLY on, whatever
// the END says.
func TestSpentFromTallyOn(t *testing.T) {
	for _, tallied := range []bool{false, true} {
		l := newLedger(t)
		id := l.Ask(l.QueryRecord())
		b := record.EndBody{QueryID: id, Outcome: record.OutcomeNoVerdicts}
		want := uint64(0)
		if tallied {
			b.Tally, want = l.Must("verifier/v1", l.TallyRecord(id)), 1
			b.Outcome = record.OutcomeShareMissing
		}
		if got := reserved(l); got != 1 {
			t.Errorf("%d decryptions are reserved for an open query, want 1", got)
		}
		l.Cut(3 * l.Query(id).Record.TimeoutMS)
		if q := l.Query(id); q.Phase == fsm.Closed {
			t.Error("a query ended by itself")
		}
		l.Must("verifier/v1", l.EndOf(b))
		q := l.Query(id)
		if q.Phase != fsm.Closed || q.Outcome != b.Outcome || q.Released() != tallied || reserved(l) != want || len(l.State.OpenQueries()) != 0 {
			t.Errorf("after a TALLY %t: %s, %s, spent %t, %d openings; want it closed, spent %t, %d", tallied, q.Phase, q.Outcome, q.Released(), reserved(l), tallied, want)
		}
	}
}

// TestAnswersAtOnce checks that the later of two concurrent TALLYs is refused, so that verifiers
// audit it against the first.
func TestAnswersAtOnce(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		l := ledgerOf(t, fsmtest.Options{Proofs: proofs})
		first, second := l.Ask(l.QueryRecord()), l.Ask(l.QueryRecord())
		racing := l.TallyRecord(second)
		l.Must("verifier/v1", l.TallyRecord(first))
		refused(t, l, "verifier/v2", racing, fsm.Stale, "")
		l.Must("verifier/v2", l.TallyRecord(second))
	}
}

// TestVerifiersChangeMeanwhile checks that a change of verifiers aborts open queries, also during
// decryption.
func TestVerifiersChangeMeanwhile(t *testing.T) {
	l := newLedger(t)
	waiting, decrypting, late := l.Ask(l.QueryRecord()), l.Ask(l.QueryRecord()), l.Ask(l.QueryRecord())
	l.Must("verifier/v1", l.TallyRecord(decrypting))
	five := verifiers(append(l.VerifierList(), verifierOf("v5", 5)), 1, 4)
	refused(t, l, "verifier/v1", l.Roster(five), fsm.WrongPhase, "")
	five.Force = true
	l.Must("verifier/v1", l.Roster(five))
	l.Must("verifier/v1", l.TallyRecord(late)) // the old list counts until the CUT
	end := l.EndRecord(decrypting)
	cut := l.Cut(1000)
	for id, spent := range map[record.Hash]bool{waiting: false, decrypting: true, late: true} {
		q := l.Query(id)
		must.Equal(t, q.Phase, fsm.Closed)
		must.Equal(t, q.Outcome, record.OutcomeRosterChanged)
		must.Equal(t, q.CloseLeaf, cut)
		if q.Released() != spent {
			t.Errorf("Released = %t, want %t", q.Released(), spent)
		}
	}
	if got := reserved(l); got != 2 || len(l.State.OpenQueries()) != 0 {
		t.Errorf("%d openings, %d open queries; want 2 openings of what was tallied", got, len(l.State.OpenQueries()))
	}
	refused(t, l, "verifier/v1", end, fsm.Late, "")
	id := l.Ask(l.QueryRecord())
	refused(t, l, "verifier/v1", l.TallyRecord(id), fsm.WrongRole, "") // three approve, the new list wants four
	l.Must("verifier/v1", l.TallyOf(l.TallyBody(id), l.State.Verifiers()[1:]...))
}

// TestDecryptionsRunOut checks that each query reserves a decryption at QUERY, and that a second TALLY
// needs another.
func TestDecryptionsRunOut(t *testing.T) {
	level.SkipIfQuick(t)
	l := ledgerOf(t, fsmtest.Options{Gateways: 1, Patients: 3})
	id := l.Ask(l.QueryRecord())
	l.Must("verifier/v1", l.TallyRecord(id))
	for range fsm.MaxDecryptions - 1 {
		l.Must("querier/dr-a", l.QueryRecord())
	}
	refused(t, l, "querier/dr-a", l.QueryRecord(), fsm.PolicyRule, "P8")
	again := *l.Query(id).LatestTally().TallyBody
	again.Attempt, again.Servers = record.AttemptReissue, []byte{2, 3}
	refused(t, l, "verifier/v1", l.TallyOf(again), fsm.PolicyRule, "P8")
	last := l.State.OpenQueries()[fsm.MaxDecryptions-1]
	l.Finish(last.ID)
	l.Must("verifier/v1", l.TallyOf(again))
	refused(t, l, "querier/dr-a", l.QueryRecord(), fsm.PolicyRule, "P8")
}

// TestListed checks which lists of answers are searched for replayed ciphertexts.
func TestListed(t *testing.T) {
	l := newLedger(t)
	answered, _ := l.Run(l.QueryRecord())
	few := l.Ask(l.QueryRecord())
	l.Settle(few, l.Replies(few, gw1))
	l.Finish(l.Ask(l.QueryRecord())) // no gateway answered
	a, b := l.Query(answered), l.Query(few)
	lists := []fsm.AnswerList{{Leaf: a.LatestTally().Leaf, Digest: a.LatestTally().List}, {Leaf: b.CloseLeaf, Digest: b.Ending.List}}
	for _, tt := range []struct {
		name                    string
		generation, leaf, after uint64
		want                    []fsm.AnswerList
	}{
		{"all", 1, l.State.Size(), 0, lists},
		{"before the second ended", 1, b.CloseLeaf, 0, lists[:1]},
		{"before the first TALLY", 1, a.LatestTally().Leaf, 0, nil},
		{"since the first began", 1, l.State.Size(), a.T0, lists[1:]},
		{"of another key", 2, l.State.Size(), 0, nil},
	} {
		if got := l.State.AnswerLists(tt.generation, tt.leaf, tt.after); !slices.Equal(got, tt.want) {
			t.Errorf("%s: %x, want %x", tt.name, got, tt.want)
		}
	}
}

// TestOutcomesOfAnswers checks the reasons for which a sum is not decrypted.
func TestOutcomesOfAnswers(t *testing.T) {
	l := newLedger(t)
	id := l.Ask(l.QueryRecord())
	declined := &record.Answer{QueryID: id, Outcome: record.DeclinedNoData, HomeServer: "server/s1"}
	for _, tt := range []struct {
		name    string
		answers map[string]*record.Answer
		want    record.Outcome
	}{
		{"all silent", nil, record.OutcomeNoAnswers},
		{"one declined", map[string]*record.Answer{gw1: declined}, record.OutcomeNoAnswers},
		{"two patients of three", map[string]*record.Answer{gw1: l.AnswerRecord(id, gw1)}, record.OutcomeCohortTooSmall},
		{"four patients", map[string]*record.Answer{gw1: l.AnswerRecord(id, gw1), gw2: l.AnswerRecord(id, gw2)}, record.OutcomePartial},
		{"all", map[string]*record.Answer{gw1: l.AnswerRecord(id, gw1), gw2: l.AnswerRecord(id, gw2), gw3: l.AnswerRecord(id, gw3)}, record.OutcomeComplete},
	} {
		if o := l.Taken(id, l.RepliesOf(id, tt.answers)).ExpectedOutcome(); o != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, o, tt.want)
		}
	}
}
