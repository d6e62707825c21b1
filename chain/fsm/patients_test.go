package fsm_test

import (
	"crypto/sha256"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// grantsPatients is a rule that lets the doctor ask for patients of ward-a, at the individual level.
const grantsPatients = "cohorts: [ward-a], statistics: [patients], patients: [" + allSix + "]"

func patientsOf(q *record.Query) *record.Query {
	q.Statistic, q.Params = string(stat.Patients), stat.Spec{Statistic: stat.Patients, Signal: stat.RR}.Params()
	return q
}

// refusesWith checks that the verifiers refuse the doctor's query, and with which words.
func refusesWith(t *testing.T, l *fsmtest.Ledger, q *record.Query, why string) {
	t.Helper()
	_, err := l.Post(fsmtest.Doctor, q)
	refusal, ok := fsm.AsRefusal(err)
	must.Equal(t, ok, true)
	must.Contains(t, refusal.Text, why)
}

func TestAClinicalQueryOfPatientsMustBeIndividualLevel(t *testing.T) {
	for name, tt := range map[string]struct{ rule, why string }{
		"everyone by name":    {grantsPatients, ""},
		"all but one by name": {"cohorts: [ward-a], statistics: [patients], patients: [" + firstFive + "]", "needs the right to query it of each patient"},
		"nobody by name":      {"cohorts: [ward-a], statistics: [patients]", "needs the right to query it of each patient"},
		"other statistics":    {"cohorts: [ward-a], statistics: [summary, arrhythmia, burden], patients: [" + allSix + "]", "may not query patients"},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{})
			grantByName(l, allSix, "", tt.rule)
			if tt.why != "" {
				refusesWith(t, l, patientsOf(lastHours(l)), tt.why)
				return
			}
			must.Equal(t, l.Query(l.Ask(patientsOf(lastHours(l)))).Audited(), false)
		})
	}
}

func TestPatientsTakesACohortWithoutGaps(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	grantByName(l, allSix, "", grantsPatients)
	refusesWith(t, l, l.ByName(patientsOf(lastHours(l)), "p-0001", "p-0002", "p-0003"), "describes a cohort")

	q := patientsOf(lastHours(l))
	q.Without = []record.Gap{{Patient: l.Cohort("ward-a")[0], From: q.From, To: q.From + 3600}}
	refusesWith(t, l, q, "suppresses nothing")

	plan, err := l.State.Authorise(fsmtest.Doctor, patientsOf(lastHours(l)))
	must.OK(t, err)
	must.Equal(t, plan.Cost, 1)
}

func TestAMovedPatientCannotCountTwice(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	w := fsmtest.NewWard(l, strings.Split(allSix, ", ")...)
	l.Cut(3600_000)
	w.At["p-0001"] = "gw-2"
	l.Must("operator/op-1", l.Policy(strings.ReplaceAll(w.Document(), "course]", "course, patients]")))
	l.Cut(3600_000)
	end := l.LastEpoch() * record.WindowGrain
	across := patientsOf(w.Want(fsmtest.Doctor, record.Span{From: end - 7200, To: end}))
	stays := across.StaysOf(w.Pseudonym("p-0001"))
	must.Equal(t, len(stays), 2)
	refusesWith(t, l, across, "would count twice")

	l.Ask(patientsOf(w.Want(fsmtest.Doctor, record.Span{From: end - 7200, To: stays[1].From})))
	l.Ask(patientsOf(w.Want(fsmtest.Doctor, record.Span{From: stays[0].To, To: end})))
}

func TestAnAnswerCannotCountAPatientTwice(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	grantByName(l, allSix, "", grantsPatients)
	id := l.Ask(patientsOf(lastHours(l)))
	_, _, err := l.Query(id).ReadAnswer(l.Seal(gw1, l.AnswerRecord(id, gw1)))
	must.OK(t, err)
	for name, patient := range map[string]record.Pseudonym{"its own": l.Own(gw1)[0], "another gateway's": l.Own(l.Gateways[1])[0]} {
		a := l.AnswerRecord(id, gw1)
		again := a.Parts[0]
		again.Patients, again.Ciphertext = []record.Pseudonym{patient}, fsmtest.Digest("again")
		a.Parts = append(a.Parts, again)
		_, malformed := record.Encode(a)
		if malformed != nil { // verifiers decode by the same rules
			must.Contains(t, malformed.Error(), "patient")
			continue
		}
		if _, _, err := l.Query(id).ReadAnswer(l.Seal(gw1, a)); err == nil {
			t.Errorf("a second part with %s patient is accepted", name)
		}
	}
}

func TestPatientsNeedsTheThirdProofSystem(t *testing.T) {
	for _, system := range []string{record.ProofGroth16, record.ProofRhythm} {
		l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, ProofSystem: system})
		grantByName(l, allSix, "", grantsPatients)
		refusesWith(t, l, patientsOf(lastHours(l)), "statnet ceremony run")
	}
}

// Verifiers of version 7 do not know the name, and all verifiers must judge alike.
func TestVersion7RefusesPatients(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 7})
	policy := l.Policy("version: 1\npolicy: [{querier: dr-a, signals: [rr], min_cohort: 3, purpose: clinical, " + grantsPatients + "}]\n")
	refused(t, l, "operator/op-1", policy, fsm.Malformed, "")
	refused(t, l, fsmtest.Doctor, patientsOf(lastHours(l)), fsm.Malformed, "")

	l.Must(l.Verifiers[0], l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.PatientFigures.Since()}))
	l.Cut(20)
	grantByName(l, allSix, "", grantsPatients)
	l.Ask(patientsOf(lastHours(l)))
}

// Gateways and servers also apply their own cluster.yaml, which has no protocol version.
func TestANodesOwnPolicyDecidesOnPatients(t *testing.T) {
	o := fsmtest.Options{Statistics: "patients"}
	cluster := fsmtest.ClusterOf(t, o)
	cluster.Policy[0].Patients = strings.Split(allSix, ", ")
	l := fsmtest.NewCluster(t, cluster)
	l.Keygen()
	q := l.Query(l.Ask(patientsOf(l.QueryRecord())))
	_, err := q.PlanFor(l.Cluster)
	must.OK(t, err)

	namesNobody := fsmtest.ClusterOf(t, o)
	namesNobody.Policy[0].Patients = nil
	_, err = q.PlanFor(namesNobody)
	must.Equal(t, code(err), fsm.PolicyRule)
}

func TestPatientsWaitsForEveryGateway(t *testing.T) {
	level.SkipIfQuick(t)
	withoutOne := func(cause record.Cause) func(*fsmtest.Ledger, record.Hash) *record.Answer {
		return func(l *fsmtest.Ledger, id record.Hash) *record.Answer {
			return l.AnswerWithout(id, gw1, cause, l.Own(gw1)[0])
		}
	}
	for name, tt := range map[string]struct {
		answer func(*fsmtest.Ledger, record.Hash) *record.Answer
		waits  bool
	}{
		"silent": {func(*fsmtest.Ledger, record.Hash) *record.Answer { return nil }, true},
		"importing": {func(_ *fsmtest.Ledger, id record.Hash) *record.Answer {
			a := notCounted(id)
			a.Outcome = record.DeclinedImporting
			return a
		}, true},
		"not committed":          {withoutOne(record.CauseNotCommitted), true},
		"a patient has no beats": {withoutOne(record.CauseNoBeats), false},
		"a patient is erased":    {withoutOne(record.CauseErased), false},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{})
			grantByName(l, allSix, "", grantsPatients)
			id := l.Ask(patientsOf(lastHours(l)))
			answers := map[string]*record.Answer{}
			for _, g := range l.Gateways[1:] {
				answers[g] = l.AnswerRecord(id, g)
			}
			if a := tt.answer(l, id); a != nil {
				answers[gw1] = a
			}
			list := l.RepliesOf(id, answers)
			q := l.Taken(id, list)
			must.Equal(t, q.ExpectedOutcome().Opened(), !tt.waits)
			if !tt.waits {
				return
			}
			must.Equal(t, q.Incomplete(), []string{gw1})

			body := q.TallyBody(sha256.Sum256(list))
			body.Servers = []uint8{1, 2}
			l.Must(l.Verifiers[0], l.TallyOf(body)) // as a dishonest quorum could
			must.Equal(t, code(l.Query(id).LoadAnswers(list)), fsm.Malformed)
		})
	}
}
