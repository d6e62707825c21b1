package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestThreeRecords checks that a query consists of QUERY, TALLY and END, and counts as released
// from its TALLY on.
func TestThreeRecords(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		l := ledgerOf(t, fsmtest.Options{Proofs: proofs})
		before := l.State.Size()
		id, _ := l.Run(l.QueryRecord())
		q := l.Query(id)
		if n := l.State.Size() - before; n != 6 || q.Phase != fsm.Closed || q.Outcome != record.OutcomeComplete || q.Participants() != 6 || !q.Released() {
			t.Errorf("proofs %t: %d leaves, %s, %s, %d patients, spent %t; want 6 leaves of a complete answer about 6", proofs, n, q.Phase, q.Outcome, q.Participants(), q.Released())
		}
	}
}

func TestTallyRefusals(t *testing.T) {
	l := newLedger(t)
	ended, _ := l.Run(l.QueryRecord())
	id := l.Ask(l.QueryRecord())
	last := l.State.LastTally()
	for _, tt := range []struct {
		name string
		code fsm.Code
		rule string
		edit func(*record.TallyBody)
	}{
		{"a patient more than the query has", fsm.Malformed, "", func(b *record.TallyBody) { b.Patients = []byte{0x7f} }},
		{"patients of a longer cohort", fsm.Malformed, "", func(b *record.TallyBody) { b.Patients = []byte{0x3f, 0} }},
		{"a gateway more than were asked", fsm.Malformed, "", func(b *record.TallyBody) { b.Gateways = 4 }},
		{"cells of a mean", fsm.Malformed, "", func(b *record.TallyBody) { b.Cells = []uint64{6} }},
		{"a patient fewer than the policy wants", fsm.PolicyRule, "P3", func(b *record.TallyBody) { b.Patients = []byte{0b101} }},
		{"a server too few", fsm.Malformed, "", func(b *record.TallyBody) { b.Servers = []byte{1} }},
		{"a server too many", fsm.Malformed, "", func(b *record.TallyBody) { b.Servers = []byte{1, 2, 3} }},
		{"a server that is not there", fsm.Malformed, "", func(b *record.TallyBody) { b.Servers = []byte{1, 4} }},
		{"not compared with the newest one", fsm.Stale, "", func(b *record.TallyBody) { b.Newest = 0 }},
		{"compared with one to come", fsm.Stale, "", func(b *record.TallyBody) { b.Newest = last + 1 }},
		{"a second attempt first", fsm.WrongPhase, "", func(b *record.TallyBody) { b.Attempt = record.AttemptReissue }},
		{"of a query that nobody asked", fsm.WrongPhase, "", func(b *record.TallyBody) { b.QueryID[0] ^= 1 }},
		{"of a query that has ended", fsm.Late, "", func(b *record.TallyBody) { b.QueryID = ended }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := l.TallyBody(id)
			tt.edit(&b)
			refused(t, l, "verifier/v1", l.TallyOf(b), tt.code, tt.rule)
		})
	}
	b := l.TallyBody(id)
	refusedApprovals(t, l, func(by ...string) record.Payload { return l.TallyOf(b, by...) })
	other := l.TallyOf(b)
	other.Body.C0[0] ^= 1
	refused(t, l, "verifier/v1", other, fsm.BadSignature, "")

	b.Patients = []byte{0b111} // as few as the policy wants
	l.Must("verifier/v1", l.TallyOf(b))
	refused(t, l, "verifier/v2", l.TallyOf(b), fsm.Late, "")
	refused(t, l, "verifier/v1", l.TallyOf(b, l.Verifiers[1:]...), fsm.Late, "") // no conflict: it may say more than one
}

// refusedApprovals checks that a record is refused with too few approvals or the wrong approvers.
func refusedApprovals(t *testing.T, l *fsmtest.Ledger, of func(by ...string) record.Payload) {
	t.Helper()
	refused(t, l, "verifier/v1", of("verifier/v1", "verifier/v2"), fsm.WrongRole, "")
	refused(t, l, "verifier/v1", of("verifier/v1", "verifier/v2", "verifier/v2"), fsm.Malformed, "")
	refused(t, l, "verifier/v1", of("server/s1", "verifier/v1", "verifier/v2"), fsm.UnknownSigner, "")
	refused(t, l, "server/s1", of(), fsm.WrongRole, "")
}

// TestSmallCellsInATally checks that an open cell must have no patients or at least the minimum.
func TestSmallCellsInATally(t *testing.T) {
	l := night(t, fsmtest.Options{})
	id := l.Ask(profile(l, 0b011))
	with := func(cells ...uint64) record.Payload {
		b := l.TallyBody(id)
		b.Cells = cells
		return l.TallyOf(b)
	}
	refused(t, l, "verifier/v1", with(3, 2, 6), fsm.PolicyRule, "P3")
	refused(t, l, "verifier/v1", with(3, 3), fsm.Malformed, "")
	l.Must("verifier/v1", with(3, 0, 2)) // the last one stays closed
}

// TestOtherServersOpen checks that one second TALLY may have other servers decrypt the same sum.
func TestOtherServersOpen(t *testing.T) {
	l := newLedger(t)
	l.Run(l.QueryRecord())
	id := l.Ask(l.QueryRecord())
	first := l.TallyBody(id)
	leaf := l.Must("verifier/v1", l.TallyOf(first))
	l.Run(l.QueryRecord()) // puts another query's TALLY between them
	second := first
	second.Attempt, second.Servers = record.AttemptReissue, []byte{1, 3}
	for _, tt := range []struct {
		name string
		code fsm.Code
		edit func(*record.TallyBody)
	}{
		{"the same servers", fsm.Malformed, func(b *record.TallyBody) { b.Servers = first.Servers }},
		{"a server too many", fsm.Malformed, func(b *record.TallyBody) { b.Servers = []byte{1, 2, 3} }},
		{"another list", fsm.Malformed, func(b *record.TallyBody) { b.List[0] ^= 1 }},
		{"a patient fewer", fsm.Malformed, func(b *record.TallyBody) { b.Patients = []byte{0b11111} }},
		{"a gateway fewer", fsm.Malformed, func(b *record.TallyBody) { b.Gateways-- }},
		{"another sum", fsm.Malformed, func(b *record.TallyBody) { b.C0[0] ^= 1 }},
		{"another mask", fsm.Malformed, func(b *record.TallyBody) { b.C1[0] ^= 1 }},
		{"compared anew", fsm.Malformed, func(b *record.TallyBody) { b.Newest = l.State.LastTally() }},
		{"a first attempt again", fsm.Late, func(b *record.TallyBody) { b.Attempt = record.AttemptTotal }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := second
			tt.edit(&b)
			refused(t, l, "verifier/v1", l.TallyOf(b), tt.code, "")
		})
	}
	refusedApprovals(t, l, func(by ...string) record.Payload { return l.TallyOf(second, by...) })
	key, _ := l.State.CurrentKey()
	newest := l.Must("verifier/v2", l.TallyOf(second))
	if after, _ := l.State.CurrentKey(); after.Reserved != key.Reserved+1 {
		t.Errorf("%d openings, want one more than %d", after.Reserved, key.Reserved)
	}
	third := second
	third.Servers = []byte{2, 3}
	refused(t, l, "verifier/v1", l.TallyOf(third), fsm.WrongPhase, "")

	end := l.EndRecord(id)
	old := end.Body
	old.Tally = leaf
	refused(t, l, "verifier/v1", l.EndOf(old), fsm.Stale, "")
	old.Tally, old.Shares = newest, slices.Clone(old.Shares)
	old.Shares[1].Server = 2 // a share of the first attempt
	refused(t, l, "verifier/v1", l.EndOf(old), fsm.Malformed, "")
	l.Must("verifier/v1", end)
	if after, _ := l.State.CurrentKey(); after.Reserved != key.Reserved+1 {
		t.Errorf("%d openings after END, want %d", after.Reserved, key.Reserved+1)
	}
	for server, want := range map[string]int{"server/s1": 3, "server/s2": 2, "server/s3": 1} {
		if got := l.State.SharesBy(server, 1); got != want {
			t.Errorf("%d shares of %s, want %d", got, server, want)
		}
	}
}

func TestEndRefusals(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		l := ledgerOf(t, fsmtest.Options{Proofs: proofs})
		earlier, _ := l.Run(l.QueryRecord())
		waiting := l.Ask(l.QueryRecord())
		id := l.Ask(l.QueryRecord())
		l.Must("verifier/v1", l.TallyRecord(id))
		for _, tt := range []struct {
			name string
			code fsm.Code
			edit func(*record.EndBody)
		}{
			{"after an earlier TALLY", fsm.Stale, func(b *record.EndBody) { b.Tally-- }},
			{"as if there were no TALLY", fsm.Stale, func(b *record.EndBody) { b.Outcome, b.Tally, b.Shares = record.OutcomeNoAnswers, 0, nil }},
			{"a TALLY that is not there", fsm.Stale, func(b *record.EndBody) { b.QueryID = waiting }},
			{"partial, with everybody in it", fsm.Malformed, func(b *record.EndBody) { b.Outcome = record.OutcomePartial }},
			{"a share is missing", fsm.Malformed, func(b *record.EndBody) { b.Shares = b.Shares[:1] }},
			{"a share of another server", fsm.Malformed, func(b *record.EndBody) { b.Shares[1].Server = 3 }},
			{"a share too many", fsm.Malformed, func(b *record.EndBody) {
				b.Shares = append(b.Shares, b.Shares[1])
				b.Shares[2].Server = 3
			}},
			{"a wrong share of a server that does not open", fsm.Malformed, func(b *record.EndBody) {
				b.Outcome, b.Shares = record.OutcomeShareInvalid, b.Shares[1:]
				b.Shares[0].Server = 3
			}},
			{"a proof that nobody checks, or none", fsm.Malformed, func(b *record.EndBody) {
				if b.Shares[1].Proof = (record.Hash{}); !proofs {
					b.Shares[1].Proof[0] = 1
				}
			}},
			{"of a query that nobody asked", fsm.WrongPhase, func(b *record.EndBody) { b.QueryID[0] ^= 1 }},
			{"of a query that has ended", fsm.Late, func(b *record.EndBody) { b.QueryID = earlier }},
		} {
			t.Run(tt.name, func(t *testing.T) {
				b := l.EndRecord(id).Body
				tt.edit(&b)
				refused(t, l, "verifier/v1", l.EndOf(b), tt.code, "")
			})
		}
		b := l.EndRecord(id).Body
		refusedApprovals(t, l, func(by ...string) record.Payload { return l.EndOf(b, by...) })
		other := l.EndOf(b)
		other.Body.Shares = slices.Clone(b.Shares)
		other.Body.Shares[0].Share[0] ^= 1
		refused(t, l, "verifier/v1", other, fsm.BadSignature, "")
		if b.Outcome = record.OutcomeShareInvalid; proofs { // one of them is wrong, or both are
			b.Shares = b.Shares[1:]
		}
		l.Must("verifier/v1", l.EndOf(b))
		refused(t, l, "verifier/v2", l.EndOf(b), fsm.Late, "")
	}
}

// TestPartialIsSaid checks that a result that lacks a gateway cannot be called complete.
func TestPartialIsSaid(t *testing.T) {
	l := newLedger(t)
	id := l.Ask(l.QueryRecord())
	l.Must("verifier/v1", l.TallyRecord(id, l.Gateways[:2]...))
	b := l.EndRecord(id).Body
	b.Outcome = record.OutcomeComplete
	refused(t, l, "verifier/v1", l.EndOf(b), fsm.Malformed, "")
	l.Finish(id)
	if q := l.Query(id); q.Outcome != record.OutcomePartial || q.Participants() != 4 {
		t.Errorf("%s of %d patients, want %s of 4", q.Outcome, q.Participants(), record.OutcomePartial)
	}
}

// TestTooCloseToWhat checks that an END may name only a released query as the overlap, of any
// querier, or none.
func TestTooCloseToWhat(t *testing.T) {
	l := newLedger(t)
	leaf := l.Must("operator/op-1", l.Policy(`version: 1
cohorts: [{id: ward-a, patients: [p-0001, p-0002, p-0003]}]
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}
  - {querier: dr-b, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}
`))
	ask := func(querier string) record.Hash {
		q := l.QueryRecord()
		q.PolicyLeaf, q.CohortHash = leaf, record.CohortDigest(l.State.PatientsOf(q))
		res, err := l.Post(querier, q)
		must.OK(t, err)
		return res.Query
	}
	open, id := ask("querier/dr-b"), ask("querier/dr-a")
	near := func(old record.Hash) record.Payload {
		return l.EndOf(record.EndBody{QueryID: id, Outcome: record.OutcomeTooClose, Near: old})
	}
	refused(t, l, "verifier/v1", near(open), fsm.Malformed, "")
	refused(t, l, "verifier/v1", near(id), fsm.Malformed, "")
	refused(t, l, "verifier/v1", near(record.Hash{1}), fsm.Malformed, "")
	l.Cut(20)
	l.Must("verifier/v1", l.TallyRecord(open))
	l.Must("verifier/v1", near(open))
	if q := l.Query(id); q.Near != open || q.Outcome != record.OutcomeTooClose {
		t.Errorf("%s, near %x; want %s, near %x", q.Outcome, q.Near[:4], record.OutcomeTooClose, open[:4])
	}
}

// TestNothingElseIsLogged checks that a current ledger refuses legacy records, and a legacy ledger
// current ones.
func TestNothingElseIsLogged(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Proofs: true})
	id := l.Ask(l.QueryRecord())
	leaf := l.Must("verifier/v1", l.TallyRecord(id))
	votes := []record.VerdictRun{{First: leaf, Count: 1, Code: record.CodeValid}}
	for path, p := range map[string]record.Payload{
		gw1:           l.AnswerRecord(id, gw1),
		gw2:           l.SampleRecord(gw2, l.LastEpoch()),
		"verifier/v1": &record.Verdict{QueryID: id, Phase: record.PhaseAnswers, Version: "none/1", Items: votes},
		"verifier/v2": &record.Verdict{Phase: record.PhaseSetup, Version: "none/1", Items: votes, Batch: 1},
		"verifier/v3": &record.Close{QueryID: id},
		"server/s1":   &record.Aggregate{QueryID: id, Attempt: 1, Answers: []record.Run{{First: leaf, Count: 1}}, Active: []byte{1, 2}, K: fsm.K},
		"server/s2":   &record.KeySwitch{QueryID: id, Aggregate: leaf, Share: record.Hash{1}, ShareSize: 1, Attempt: 1},
		"server/s3":   &record.Result{QueryID: id, Aggregate: leaf, KeySwitches: []uint64{leaf}},
	} {
		refused(t, l, path, p, fsm.Unsupported, "")
	}
	old := ledgerOf(t, fsmtest.Options{Protocol: fsm.BatchVersion})
	id = old.Ask(old.QueryRecord())
	refused(t, old, "verifier/v1", old.TallyRecord(id), fsm.Unsupported, "")
	refused(t, old, "verifier/v1", old.EndOf(record.EndBody{QueryID: id, Outcome: record.OutcomeNoAnswers}), fsm.Unsupported, "")
	for _, v := range old.Verifiers { // the first one ends it, and gives its decryption back
		old.Must(v, &record.Close{QueryID: id, Outcome: record.OutcomeNoAnswers})
	}
	if got := reserved(old); got != 0 {
		t.Errorf("%d openings after a query that opened nothing", got)
	}
}
