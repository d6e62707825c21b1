package fsm_test

import (
	"fmt"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestReadAnswer checks the validation of a signed ANSWER, with and without proofs.
func TestReadAnswer(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		l := ledgerOf(t, fsmtest.Options{Proofs: proofs})
		earlier := l.Ask(l.QueryRecord())
		named := l.Ask(l.ByName(l.QueryRecord(), "p-0001")) // not about gw-3
		id := l.Ask(l.QueryRecord())
		for _, tt := range []struct {
			name string
			code fsm.Code // "": accepted
			edit func(*record.Answer)
		}{
			{"honest", "", func(*record.Answer) {}},
			{"declined", "", func(a *record.Answer) {
				*a = record.Answer{QueryID: id, Outcome: record.DeclinedWindow, HomeServer: a.HomeServer}
			}},
			{"declined, from elsewhere", fsm.Malformed, func(a *record.Answer) {
				*a = record.Answer{QueryID: id, Outcome: record.DeclinedWindow, HomeServer: "server/s2"}
			}},
			{"to another query", fsm.Malformed, func(a *record.Answer) { a.QueryID = earlier }},
			{"another home server", fsm.Malformed, func(a *record.Answer) { a.HomeServer = "server/s2" }},
			{"cells of a mean", fsm.Malformed, func(a *record.Answer) { a.Cells = []uint64{1} }},
			{"a row bucket", fsm.Unsupported, func(a *record.Answer) { a.LogRows = 1 }},
			{"leaves", fsm.Unsupported, func(a *record.Answer) { a.Samples = []record.Run{{First: 3, Count: 1}} }},
			{"commitments that nobody opens, or none", fsm.Malformed, func(a *record.Answer) {
				if a.Opened = nil; !proofs {
					a.Opened = make([]record.Opened, a.Patients())
				}
			}},
			{"another's patients", fsm.PolicyRule, func(a *record.Answer) { a.Parts[0].Patients = l.Own(gw2) }},
			{"another proof system", fsm.Unsupported, func(a *record.Answer) { a.ProofSystem = record.ProofGroth16 }},
		} {
			a := l.AnswerRecord(id, gw1)
			tt.edit(a)
			gateway, got, err := l.Query(id).ReadAnswer(l.Seal(gw1, a))
			if code(err) != tt.code || err == nil && (gateway != gw1 || got.Outcome != a.Outcome) {
				t.Errorf("proofs %t, %s: %v of %q, want %q", proofs, tt.name, err, gateway, tt.code)
			}
		}
		if err := l.State.CheckAnswer(l.Query(id), gw1, l.AnswerRecord(id, gw1)); err != nil {
			t.Errorf("proofs %t, held to commitments, if there are any: %v", proofs, err)
		}
		both := l.AnswerRecord(named, gw1)
		if both.Parts[0].Patients = l.Own(gw1); proofs {
			both.Opened = append(both.Opened, record.Opened{})
		}
		forged := l.Seal(gw1, l.AnswerRecord(id, gw1))
		forged[len(forged)-1] ^= 1
		for _, tt := range []struct {
			name string
			q    record.Hash
			leaf []byte
			code fsm.Code
		}{
			{"no record", id, []byte("answer"), fsm.Malformed},
			{"a forged signature", id, forged, fsm.BadSignature},
			{"a VERDICT", id, l.Seal("verifier/v1", &record.Verdict{QueryID: id, Phase: 1, Version: "none/1", Items: []record.VerdictRun{{First: 1, Count: 1, Code: 1}}}), fsm.Malformed},
			{"of a stranger", id, l.Seal("gateway/gw-9", l.AnswerRecord(id, gw1)), fsm.WrongRole},
			{"of a server", id, l.Seal("server/s1", l.AnswerRecord(id, gw1)), fsm.WrongRole},
			{"about a patient who was not asked for", named, l.Seal(gw1, both), fsm.PolicyRule},
			{"of a gateway that was not asked", named, l.Seal(gw2, &record.Answer{QueryID: named, Outcome: record.DeclinedNoData, HomeServer: "server/s2"}), fsm.WrongRole},
		} {
			if _, _, err := l.Query(tt.q).ReadAnswer(tt.leaf); code(err) != tt.code {
				t.Errorf("proofs %t, %s: %v, want %s", proofs, tt.name, err, tt.code)
			}
		}
	}
}

// TestPartSize checks that a part may hold no more patients than its sums can without overflow.
func TestPartSize(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Gateways: 1, Patients: 17})
	id := l.Ask(l.QueryRecord())
	a := l.AnswerRecord(id, gw1)
	all := a.Parts[0].Patients
	if _, _, err := l.Query(id).ReadAnswer(l.Seal(gw1, a)); code(err) != fsm.Malformed {
		t.Errorf("17 patients in a part: %v, want %s", err, fsm.Malformed)
	}
	a.Parts = []record.Part{{Ciphertext: fsmtest.Digest(1), Patients: all[:16]}, {Ciphertext: fsmtest.Digest(2), Patients: all[16:]}}
	if _, _, err := l.Query(id).ReadAnswer(l.Seal(gw1, a)); err != nil {
		t.Errorf("16 and one: %v", err)
	}
}

// TestTake checks that a list of answers must cover exactly the asked gateways and agree with their
// records, and that a refused list changes nothing.
func TestTake(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{})
	id := l.Ask(l.QueryRecord())
	declined := func(o record.AnswerOutcome) *record.Answer {
		return &record.Answer{QueryID: id, Outcome: o, HomeServer: "server/s2"}
	}
	other := l.AnswerRecord(id, gw2)
	other.Parts[0].Ciphertext[0] ^= 1
	copied := l.AnswerRecord(id, gw2)
	copied.Parts[0].Ciphertext = l.AnswerRecord(id, gw1).Parts[0].Ciphertext
	away := l.AnswerRecord(id, gw2)
	away.HomeServer = "server/s1"
	answer := func(by string, a *record.Answer) [][]byte { return [][]byte{l.Seal(by, a)} }
	honest := l.AnswerRecord(id, gw2)
	for _, tt := range []struct {
		name string
		line record.Reply // of gw-2
		code fsm.Code     // "": accepted
		want record.Code  // why it is not in the sum; 0 if it is
	}{
		{"honest", record.Reply{Code: record.CodeValid, Answers: answer(gw2, honest)}, "", 0},
		{"silent", record.Reply{Code: record.ExcludedMissing}, "", record.ExcludedMissing},
		{"declined", record.Reply{Code: 13, Answers: answer(gw2, declined(record.DeclinedNoData))}, "", 13},
		{"declined for another reason", record.Reply{Code: 14, Answers: answer(gw2, declined(record.DeclinedNoData))}, fsm.Malformed, 0},
		{"has not declined", record.Reply{Code: 13, Answers: answer(gw2, honest)}, fsm.Malformed, 0},
		{"declined, and in the sum", record.Reply{Code: record.CodeValid, Answers: answer(gw2, declined(record.DeclinedNoData))}, fsm.Malformed, 0},
		{"objected to", record.Reply{Code: record.CodeInvalid, Answers: answer(gw2, honest)}, "", record.CodeInvalid},
		{"of a wrong form, and in the sum", record.Reply{Code: record.CodeValid, Answers: answer(gw2, away)}, fsm.Malformed, 0},
		{"of a wrong form", record.Reply{Code: record.CodeMalformed, Answers: answer(gw2, away)}, "", record.CodeMalformed},
		{"signed two", record.Reply{Code: record.CodeInvalid, Answers: [][]byte{l.Seal(gw2, honest), l.Seal(gw2, other)}}, "", record.CodeInvalid},
		{"another's ANSWER", record.Reply{Code: record.CodeInvalid, Answers: answer(gw1, l.AnswerRecord(id, gw1))}, fsm.Malformed, 0},
		{"a forged ANSWER", record.Reply{Code: record.CodeInvalid, Answers: [][]byte{append(l.Seal(gw2, honest), 0)}}, fsm.Malformed, 0},
		{"another's ciphertext", record.Reply{Code: record.CodeValid, Answers: answer(gw2, copied)}, fsm.Malformed, 0},
		{"another's ciphertext, left out", record.Reply{Code: record.CodeInvalid, Answers: answer(gw2, copied)}, "", record.CodeInvalid},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.line.Gateway = gw2
			all := lines(t, l.Replies(id))
			all[1] = tt.line
			q := l.Query(id)
			err := q.LoadAnswers(encoded(t, all))
			if code(err) != tt.code {
				t.Fatalf("%v, want %q", err, tt.code)
			}
			if err != nil {
				if len(q.Answers) != 0 {
					t.Errorf("a refused list has left %d answers", len(q.Answers))
				}
				return
			}
			want := "[]"
			if tt.want != 0 {
				want = fmt.Sprint([]record.Excluded{{Path: gw2, Code: tt.want}})
			}
			if got := fmt.Sprint(q.Excluded()); got != want || len(q.AcceptedGateways()) != len(q.Asked)-len(q.Excluded()) {
				t.Errorf("not in the sum: %s, want %s", got, want)
			}
		})
	}
	all := lines(t, l.Replies(id))
	for name, list := range map[string][]byte{
		"a gateway is missing":   encoded(t, all[1:]),
		"a gateway more":         encoded(t, append(all[:3:3], record.Reply{Gateway: "gateway/gw-4", Code: record.ExcludedMissing})),
		"a gateway nobody asked": encoded(t, append(all[:2:2], record.Reply{Gateway: "gateway/gw-4", Code: record.ExcludedMissing})),
		"no list":                []byte("list"),
	} {
		if err := l.Query(id).LoadAnswers(list); code(err) != fsm.Malformed {
			t.Errorf("%s: %v, want %s", name, err, fsm.Malformed)
		}
	}
}

func lines(t *testing.T, list []byte) []record.Reply {
	t.Helper()
	all, err := record.DecodeReplies(list)
	must.OK(t, err)
	return all
}

func encoded(t *testing.T, all []record.Reply) []byte {
	t.Helper()
	list, err := record.EncodeReplies(all)
	must.OK(t, err)
	return list
}

// TestTakeWhatTheLedgerNames checks that only the list named by a TALLY or END loads, and only if
// it agrees with the TALLY.
func TestTakeWhatTheLedgerNames(t *testing.T) {
	l := night(t, fsmtest.Options{})
	id := l.Ask(l.QueryRecord())
	two, three := l.Replies(id, l.Gateways[:2]...), l.Replies(id)
	good := l.TallyBody(id, l.Gateways[:2]...)
	take := func(name string, id record.Hash, list []byte, want fsm.Code) {
		t.Helper()
		if err := l.Query(id).LoadAnswers(list); code(err) != want {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	l.Must("verifier/v1", l.TallyOf(good))
	take("the list of the TALLY", id, two, "")
	take("another list than the TALLY's", id, three, fsm.Malformed)
	take("the same answers, with another reason for who is missing", id, l.RepliesOf(id, map[string]*record.Answer{
		gw1: l.AnswerRecord(id, gw1), gw2: l.AnswerRecord(id, gw2),
		gw3: {QueryID: id, Outcome: record.DeclinedNoData, HomeServer: "server/s3"},
	}), fsm.Malformed)
	l.Finish(id)
	take("the list of the TALLY, after END", id, two, "")

	for name, edit := range map[string]func(b *record.TallyBody){
		"a TALLY with a patient less": func(b *record.TallyBody) { b.Patients = []byte{0b11111} },
		"a TALLY with a gateway less": func(b *record.TallyBody) { b.Gateways-- },
		"a TALLY with a fuller cell":  func(b *record.TallyBody) { b.Cells = []uint64{6, 6, 5} },
	} {
		id := l.Ask(profile(l, 0b111))
		b := l.TallyBody(id)
		edit(&b)
		l.Must("verifier/v1", l.TallyOf(b))
		take(name, id, l.Replies(id), fsm.Malformed)
	}

	id = l.Ask(l.QueryRecord())
	one := l.Replies(id, gw1)
	l.Settle(id, one)
	if q := l.Query(id); q.Outcome != record.OutcomeCohortTooSmall {
		t.Fatalf("two patients of three: %s, want %s", q.Outcome, record.OutcomeCohortTooSmall)
	}
	take("the list of the END", id, one, "")
	take("another list than the END's", id, l.Replies(id), fsm.Malformed)
}
