package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestBatchRefusals checks the approvals and the order of BATCHes.
func TestBatchRefusals(t *testing.T) {
	l := withProofs(t)
	l.Cut(300_000)
	l.Sample(l.LastEpoch())
	body := record.BatchBody{Previous: l.State.LastBatch(), List: fsmtest.Digest("list"), Count: 1}
	other, later := body, body
	other.Previous--
	later.Previous++
	l.Cut(1000)
	for _, tt := range []struct {
		name string
		by   string
		b    *record.Batch
		want fsm.Code
	}{
		{"one approval too few", l.Verifiers[0], l.BatchRecord(body, l.Verifiers[:2]...), fsm.WrongRole},
		{"approved by a server", l.Verifiers[0], l.BatchRecord(body, l.Verifiers[0], l.Verifiers[1], l.Servers[0]), fsm.UnknownSigner},
		{"of another body", l.Verifiers[0], &record.Batch{Body: body, Approvals: l.Approve(record.TypeBatch, other, l.Verifiers[:3]...)}, fsm.BadSignature},
		{"posted by a server", l.Servers[0], l.BatchRecord(body), fsm.WrongRole},
		{"behind another one", l.Verifiers[0], l.BatchRecord(other), fsm.Stale},
		{"behind one that is none", l.Verifiers[0], l.BatchRecord(later), fsm.Stale},
	} {
		t.Run(tt.name, func(t *testing.T) { refused(t, l, tt.by, tt.b, tt.want, "") })
	}
	body.Refused = []record.Refused{{Gateway: gw1, Epoch: 7, Code: record.CodeInvalid}}
	l.Must(l.Verifiers[3], l.BatchRecord(body))
	for epoch, want := range map[uint64]bool{6: true, 7: true, 8: false} {
		if c, ok := l.State.RefusedSample(gw1, epoch); ok != want || c != record.CodeInvalid {
			t.Errorf("the SAMPLE of epoch %d is refused: %t, %s; want %t", epoch, ok, c, want)
		}
	}
	refused(t, l, l.Verifiers[1], l.BatchRecord(body), fsm.Stale, "") // the same list again
	plain := newLedger(t)
	refused(t, plain, l.Verifiers[0], plain.BatchRecord(record.BatchBody{Count: 1}), fsm.Unsupported, "")
}

// TestOpenedCommitments checks that verifiers compare the commitments in an ANSWER with the
// accepted ones.
func TestOpenedCommitments(t *testing.T) {
	l := night(t, fsmtest.Options{Proofs: true})
	middle, before := l.QueryRecord(), l.QueryRecord()
	middle.From, middle.To = middle.From-3600, middle.To-3600
	q := l.Query(l.Ask(middle))
	a := l.AnswerRecord(q.ID, gw1)
	if err := l.State.CheckAnswer(q, gw1, a); err != nil || len(a.AllPatients()) != 1 || len(a.Omissions) != 0 {
		t.Errorf("an hour that one of two has recorded: %v, %d in the answer, %d omitted; want 1 and none", err, len(a.AllPatients()), len(a.Omissions))
	}
	l.Accept(gw1, resettingSample(l, l.LastEpoch()-2))
	l.Cut(1000)
	id := l.Ask(profile(l, 0b101))
	without := func(a *record.Answer) {
		a.Parts[0].Patients, a.Opened = a.Parts[0].Patients[:1], a.Opened[:1]
	}
	for _, tt := range []struct {
		name string
		code fsm.Code // "": accepted
		edit func(*record.Answer)
	}{
		{"honest", "", func(*record.Answer) {}},
		{"declined", "", func(a *record.Answer) {
			*a = record.Answer{QueryID: id, Outcome: record.DeclinedWindow, HomeServer: a.HomeServer}
		}},
		{"an older end", fsm.Malformed, func(a *record.Answer) { a.Opened[1].End = a.Opened[1].Start }},
		{"another start", fsm.Malformed, func(a *record.Answer) { a.Opened[0].Start[0] ^= 1 }},
		{"commitments of the other patient", fsm.Malformed, func(a *record.Answer) { a.Opened[0], a.Opened[1] = a.Opened[1], a.Opened[0] }},
		{"a patient left out", "", func(a *record.Answer) { *a = *l.AnswerWithout(id, gw1, record.CauseLost, l.Own(gw1)[1]) }},
		{"a patient left out in silence", fsm.Malformed, without},
		{"hides the reset of a chain", fsm.Malformed, func(a *record.Answer) { a.Omissions = nil }},
	} {
		a := l.AnswerRecord(id, gw1)
		tt.edit(a)
		if err := l.State.CheckAnswer(l.Query(id), gw1, a); code(err) != tt.code {
			t.Errorf("%s: %v, want %q", tt.name, err, tt.code)
		}
	}
	before.From, before.To = before.From-5*3600, before.To-5*3600 // no patient was recorded then, and counting any would make the cohort look large enough
	id = l.Ask(before)
	if err := l.State.CheckAnswer(l.Query(id), gw1, l.AnswerRecord(id, gw1)); code(err) != fsm.Malformed {
		t.Errorf("patients without heartbeats in the window: %v, want %s", err, fsm.Malformed)
	}
}

// TestMovedPatientsAreNotOmitted checks that data recorded by another gateway counts as omitted only in
// that gateway's answer.
func TestMovedPatientsAreNotOmitted(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Proofs: true})
	stayed, left := l.Own(gw1), l.Own("gateway/gw-3")
	l.Must("operator/op-1", l.Policy(moved))
	r := l.QueryRecord()
	r.PolicyLeaf = l.State.Policy().Leaf
	q := l.Query(l.Ask(r))
	for gateway, want := range map[string][]record.Pseudonym{gw1: stayed, "gateway/gw-3": left} {
		var got []record.Pseudonym
		for _, x := range l.State.UnstatedOmissions(q, gateway, &record.Answer{}) {
			got = append(got, x.Patient)
		}
		must.Equal(t, got, want)
	}
}

// TestOneBatchOfManyEpochs checks that one BATCH can accept a gateway's backlog, and that each
// epoch counts separately.
func TestOneBatchOfManyEpochs(t *testing.T) {
	l := withProofs(t)
	last := l.LastEpoch()
	first, second := l.SampleRecord(gw1, last-20), l.SampleRecord(gw1, last-4)
	second.Previous = first.Epoch
	l.Batch([]string{gw1, gw1}, first, second)
	l.Cut(1000)
	id := l.Ask(l.QueryRecord())
	a := l.AnswerRecord(id, gw1)
	if err := l.State.CheckAnswer(l.Query(id), gw1, a); err != nil || len(a.Omissions) != 0 || len(a.Parts[0].Patients) != 2 {
		t.Errorf("%v, %d patients, %d omitted; want 2 and none", err, len(a.Parts[0].Patients), len(a.Omissions))
	}
	if omitted := len(l.State.UnstatedOmissions(l.Query(id), gw1, &record.Answer{})); omitted != 2 {
		t.Errorf("an answer without them omits %d, want 2", omitted)
	}
}
