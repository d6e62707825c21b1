package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestRuleCoversOnlyItsStatistics checks the statistics that a rule allows under another name or
// only together with a second right.
func TestRuleCoversOnlyItsStatistics(t *testing.T) {
	summary, trend := stat.Spec{Statistic: stat.Summary}, stat.Spec{Statistic: stat.Trend}
	withRhythm := stat.Spec{Statistic: stat.Summary, Rhythm: true}
	withECG := stat.Spec{Statistic: stat.Trend, ECG: true}
	for _, tt := range []struct {
		granted []string
		spec    stat.Spec
		want    bool
	}{
		{[]string{"mean"}, summary, false},
		{[]string{"summary"}, summary, true},
		{[]string{"summary"}, withRhythm, false},
		{[]string{"burden"}, withRhythm, false},
		{[]string{"summary", "burden"}, withRhythm, true},
		{[]string{"mean"}, trend, false},
		{[]string{"course"}, trend, true},
		{[]string{"course"}, withECG, false},
		{[]string{config.ECG}, withECG, false},
		{[]string{"course", config.ECG}, withECG, true},
		{[]string{"mean"}, stat.Spec{Statistic: stat.Profile}, false},
		{[]string{"profile"}, stat.Spec{Statistic: stat.Profile}, true},
	} {
		if got := fsm.Covers(config.Rule{Statistics: tt.granted}, tt.spec); got != tt.want {
			t.Errorf("Covers(%v, %+v) = %t, want %t", tt.granted, tt.spec, got, tt.want)
		}
	}
}

// TestPolicyHoldsUntilItsEnd checks the last millisecond of a policy and the first one after it.
func TestPolicyHoldsUntilItsEnd(t *testing.T) {
	l := newLedger(t)
	now := l.NowMS / 1000
	l.Must("operator/op-1", l.PolicyOf(record.PolicyBody{Seq: 1, Document: []byte(wards), From: now, To: now + 60}))
	l.Cut((now+60)*1000 - 1 - l.NowMS)
	_, err := l.State.Authorise("querier/dr-a", underWards(l, 3600, 0))
	must.OK(t, err)
	l.Cut(1)
	refused(t, l, "querier/dr-a", underWards(l, 3600, 0), fsm.PolicyRule, "P1")
}

// TestPolicyCannotBeBackdated checks that a policy cannot begin before the one that it replaces.
func TestPolicyCannotBeBackdated(t *testing.T) {
	l := newLedger(t)
	l.Must("operator/op-1", l.Policy(wards))
	earlier := record.PolicyBody{Seq: 2, Document: []byte(wards), From: l.State.Policy().From - 1}
	refused(t, l, "operator/op-1", l.PolicyOf(earlier), fsm.Stale, "")
}

// TestReplayRefusesAnOlderPolicy checks that an excerpt may skip sequence numbers but not go back.
func TestReplayRefusesAnOlderPolicy(t *testing.T) {
	l := newLedger(t)
	policy := func(seq uint64) []byte {
		return l.Seal("operator/op-1", l.PolicyOf(record.PolicyBody{Seq: seq, Document: []byte(wards), From: l.NowMS / 1000}))
	}
	s := fsm.NewReplay(l.Cluster)
	must.OK(t, step(s, 0, l.Leaves[0]))
	must.OK(t, step(s, 10, policy(2)))
	must.Equal(t, code(step(s, 20, policy(1))), fsm.Stale)
}

// TestCheckpointDoesNotReplaceOfficers checks that a reader who trusts a quorum of verifiers still
// requires the officers' approvals of a policy.
func TestCheckpointDoesNotReplaceOfficers(t *testing.T) {
	l := newLedger(t)
	l.State.AssumeCheckpointed("")
	refused(t, l, "operator/op-1", l.Policy(wards, "officer/dpo-1"), fsm.WrongRole, "")
}

// TestRetryRepeatsTheSameQuery checks that a second attempt can refer only to a withheld query of
// the same querier about the same cohort.
func TestRetryRepeatsTheSameQuery(t *testing.T) {
	l := newLedger(t)
	l.Must("operator/op-1", l.Policy(wards+
		"  - {querier: dr-b, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}\n"))
	first := l.Ask(underWards(l, 3600, 0))
	l.Must(l.Verifiers[0], l.EndOf(record.EndBody{QueryID: first, Outcome: record.OutcomeTooClose}))
	retry := func(after record.Hash, cohort string) *record.Query {
		q := underWards(l, 3600, 0)
		q.After, q.Cohort = after, cohort
		q.CohortHash = record.CohortDigest(l.State.PatientsOf(q))
		return q
	}
	refused(t, l, "querier/dr-a", retry(record.Hash{1}, "ward-a"), fsm.Malformed, "")
	refused(t, l, "querier/dr-b", retry(first, "ward-a"), fsm.Malformed, "")
	refused(t, l, "querier/dr-a", retry(first, "ward-b"), fsm.Malformed, "")
	l.Must("querier/dr-a", retry(first, "ward-a"))
}

// TestVerifierSignatureIsChecked checks that only a checkpoint of a quorum can stand in for a
// verifier's signature.
func TestVerifierSignatureIsChecked(t *testing.T) {
	l := newLedger(t)
	leaf := l.Seal(l.Verifiers[0], l.CutRecord())
	leaf[len(leaf)-1] ^= 1
	refusedLeaf(t, l, leaf, fsm.BadSignature, "")
}

// TestTrendOpensTheAcceptedCommitments checks that a correct chain of commitments does not excuse a
// patient trend whose answer names other ones.
func TestTrendOpensTheAcceptedCommitments(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Proofs: true, Statistics: "course"})
	id := l.Ask(l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Trend, 0), "p-0001"))
	a := l.AnswerRecord(id, gw1)
	must.OK(t, l.State.CheckAnswer(l.Query(id), gw1, a))
	a.Opened[0].End = a.Opened[0].Start
	must.Equal(t, code(l.State.CheckAnswer(l.Query(id), gw1, a)), fsm.Malformed)
}
