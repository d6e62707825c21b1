package roster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// The test ledger begins on 18 November 2026 at 11:10, and 90 days later is 16 February.
const (
	defaultExpiry = "2027-02-17T00:00:00Z"
	dayMS         = uint64(day / time.Millisecond)
)

// readable returns the gateways of the stays that the ledger lets dr-a query by name, over the first day.
func (w policyLedger) readable(patient string, statistic stat.Statistic) (gateways []string) {
	w.t.Helper()
	q := w.ByName(fsmtest.Asking(w.queryOver(1), statistic, 0), patient)
	q.From = uint64(time.Date(2026, 11, 18, 0, 0, 0, 0, time.UTC).Unix())
	q.To = min(q.To/3600*3600, q.From+24*3600)
	w.State.SetSubject("querier/dr-a", q)
	plan, err := w.State.Authorise("querier/dr-a", q)
	if err != nil && !strings.Contains(err.Error(), "may not query") && !strings.Contains(err.Error(), "may ask nothing") {
		w.t.Fatalf("query %s of %s: %v, want a plan or a refusal by the policy", statistic, patient, err)
	}
	for _, path := range plan.Asked {
		gateways = append(gateways, strings.TrimPrefix(path, "gateway/"))
	}
	return gateways
}

func (w policyLedger) former(querier string) []string {
	return describeFormer(formerOf(w.State.Cluster().Rules(querier)))
}

func (w policyLedger) cutTo(at string) {
	w.t.Helper()
	then, err := time.Parse(time.RFC3339, at)
	must.OK(w.t, err)
	w.Cut(uint64(then.UnixMilli()) - w.NowMS)
}

func TestADischargeKeepsTheRightUntilItExpires(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, treating, "querier: dr-b, statistics: [mean], cohorts: [ward-a]")
	w.Cut(3600_000)
	w.do(movePatient("p-0006", "gw-1"))
	w.Cut(2 * 3600_000)
	changes := w.do(dischargePatient("p-0006", defaultAccess)).Changes
	wantLines(t, linesWith("~ dr-", changes), "~ dr-a, rule 1: patients loses p-0006; former gains p-0006 (admission 1, until "+defaultExpiry+")")
	wantLines(t, linesWith("!", changes), "! a discharge erases nothing: results about earlier times include p-0006 until the data is erased on gw-3 and gw-1",
		"! dr-a may query p-0006 by name until "+defaultExpiry+", only about admission 1: at gw-3 and gw-1, from the start of the ledger to this discharge")

	w.cutTo("2027-02-16T23:59:59Z")
	must.Equal(t, w.readable("p-0006", stat.Mean), ids("gw-1 gw-3"))
	w.do(movePatient("p-0001", "gw-2"))
	must.Equal(t, len(w.former("dr-a")), 1)
	must.Lacks(t, string(policyText(w.State)), "expired")

	w.cutTo(defaultExpiry)
	must.Equal(t, w.readable("p-0006", stat.Mean), nil)
	must.Contains(t, string(policyText(w.State)), "until of "+defaultExpiry+" or earlier have expired")
	must.Equal(t, patientsOf(w.State.Cluster(), ledgerTime(w.State)).Former, nil)
	again, err := w.try(movePatient("p-0001", "gw-2"), true)
	must.OK(t, err)
	must.Equal(t, again.Unchanged, true) // an expired entry alone is not worth a signature
	wantLines(t, linesWith("~ dr-", w.do(movePatient("p-0001", "gw-1")).Changes), "~ dr-a, rule 1: former loses p-0006 (admission 1, until "+defaultExpiry+")")
}

func TestKeepAccessSetsTheExpiry(t *testing.T) {
	level.SkipIfQuick(t)
	for value, want := range map[string][]string{
		"none":   nil,
		"0d":     nil,
		"12h49m": {"p-0006 (admission 1, until 2026-11-19T00:00:00Z)"},
		"12h51m": {"p-0006 (admission 1, until 2026-11-20T00:00:00Z)"},
		"2w":     {"p-0006 (admission 1, until 2026-12-03T00:00:00Z)"},
	} {
		var access accessPeriod
		must.OK(t, access.Set(value))
		w := newPolicyLedger(t, treating)
		w.do(dischargePatient("p-0006", time.Duration(access)))
		wantLines(t, w.former("dr-a"), want...)
		must.ContainsIf(t, string(documentText(w.State.Cluster())), "former", want != nil)
	}
	for _, value := range []string{"", "30", "-1d", "never"} {
		if err := new(accessPeriod).Set(value); err == nil {
			t.Errorf("--keep-access %q is accepted", value)
		}
	}
}

func TestARightGrantsNothingAboutAReadmission(t *testing.T) {
	for doctor, during := range map[string][]string{"dr-a": ids("gw-1 gw-3"), "dr-b": ids("gw-3")} {
		t.Run(doctor, func(t *testing.T) {
			w := newPolicyLedger(t, treating)
			w.do(dischargePatient("p-0006", defaultAccess))
			w.cutTo("2026-11-18T13:00:00Z")
			w.do(asReturn(admitPatient("p-0006", "gw-1", nil, ids(doctor))))
			w.Cut(dayMS)
			must.Equal(t, w.readable("p-0006", stat.Mean), during)
			wantLines(t, linesWith("! "+doctor, w.do(dischargePatient("p-0006", day)).Changes),
				"! "+doctor+" may query p-0006 by name until 2026-11-21T00:00:00Z, only about admission 2: at gw-1, from 2026-11-18T13:00:00Z to this discharge")
			must.Equal(t, w.readable("p-0006", stat.Mean), during)
			w.Cut(2 * dayMS)
			must.Equal(t, w.readable("p-0006", stat.Mean), ids("gw-3")) // the first right keeps its own expiry
		})
	}
}

func TestRevokeEndsTheRightToAFormerPatient(t *testing.T) {
	const both = "querier: dr-a, statistics: [mean, variance], cohorts: [ward-a], patients: [" + sixPatients + "]"
	for name, tt := range map[string]struct {
		revoked               grant
		mean, variance, other bool // what stays: the two statistics of p-0006, and the variance of p-0005
	}{
		"everything":          {grant{}, false, false, false},
		"the patient":         {grant{Patients: ids("p-0006")}, false, false, true},
		"a statistic":         {grant{Statistics: ids("variance")}, true, false, false},
		"a statistic of hers": {grant{Patients: ids("p-0006"), Statistics: ids("variance")}, true, false, true},
		"the cohort":          {grant{Cohorts: ids("ward-a")}, true, true, true},
		"a present patient":   {grant{Patients: ids("p-0001")}, true, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPolicyLedger(t, both)
			w.do(dischargePatient("p-0005", defaultAccess))
			w.do(dischargePatient("p-0006", defaultAccess))
			tt.revoked.Querier = "dr-a"
			warned := strings.Join(linesWith("! dr-a can no longer query", w.do(revokeRights(tt.revoked)).Changes), "")
			must.ContainsIf(t, warned, "p-0006 (admission 1)", !tt.mean)
			must.Equal(t, w.readable("p-0006", stat.Mean) != nil, tt.mean)
			must.Equal(t, w.readable("p-0006", stat.Variance) != nil, tt.variance)
			must.Equal(t, w.readable("p-0005", stat.Variance) != nil, tt.other)
		})
	}
}

func TestAGrantDoesNotWidenTheRightToAFormerPatient(t *testing.T) {
	w := newPolicyLedger(t, treating)
	w.do(dischargePatient("p-0006", defaultAccess))
	changes := w.do(grantRights(grant{Querier: "dr-a", Cohorts: ids("ward-a"), Statistics: ids("variance"), Signals: ids("rr")}, true)).Changes
	must.Equal(t, w.readable("p-0005", stat.Variance), ids("gw-3"))
	must.Equal(t, w.readable("p-0006", stat.Variance), nil)
	must.Equal(t, w.readable("p-0006", stat.Mean), ids("gw-3"))

	// The warning agrees with the ledger.
	wantLines(t, linesWith("!", changes), "! results of dr-a about cohort ward-a stay individual-level, and leave out its former members p-0006, whom the querier may not name")
	q := w.Query(w.Ask(fsmtest.Asking(w.queryOver(1), stat.Variance, 0)))
	must.Equal(t, q.Individual, true)
	must.Equal(t, q.Record.StaysOf(record.PseudonymOf(w.Cluster.Name, "p-0006"))[0].Access, record.NoRight)
}

func TestANewPatientDoesNotInheritTheRuleOfAFormerOne(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, "querier: dr-a, statistics: [course, ecg, patients], patients: [p-0001]")
	w.do(dischargePatient("p-0001", defaultAccess))
	for _, p := range ids("p-0010 p-0011") { // each is the doctor's only patient
		w.do(admitPatient(p, "gw-1", nil, ids("dr-a")))
		must.Equal(t, w.State.Cluster().ShowsECG(p), false)
		own := slices.DeleteFunc(w.State.Cluster().Rules("dr-a"), func(r config.Rule) bool { return !slices.Contains(r.Patients, p) })
		must.Equal(t, len(own), 1)
		must.Equal(t, own[0].Statistics, ids("course"))
		w.do(dischargePatient(p, defaultAccess))
	}
	must.Equal(t, len(w.State.Cluster().Policy), 2)
	w.Cut(92 * dayMS)
	w.do(movePatient("p-0002", "gw-2"))
	must.Equal(t, len(w.State.Cluster().Policy), 0)
}

func TestOfficersSignADischargeOnDifferentDays(t *testing.T) {
	w := newWardOf(t, fsmtest.Options{}, treating)
	discharge := dischargePatient("p-0006", defaultAccess)
	first, err := w.try(discharge, true)
	must.OK(t, err)
	must.Equal(t, first.File, "discharge-p-0006.json")
	w.Cut(dayMS)
	w.key = officerKey(t, "officer/dpo-2")
	preview, err := w.try(discharge, false)
	must.OK(t, err)
	wantLines(t, preview.Changes, first.Changes...)
	second, err := w.try(discharge, true)
	must.OK(t, err)
	must.Equal(t, second.Leaf != nil, true)
	wantLines(t, w.former("dr-a"), "p-0006 (admission 1, until "+defaultExpiry+")")
}

func TestAProposalWithAnotherPeriodIsNotResumed(t *testing.T) {
	w := newWardOf(t, fsmtest.Options{}, treating)
	for i, access := range []time.Duration{defaultAccess, 30 * day} {
		out, err := w.try(dischargePatient("p-0006", access), true)
		must.OK(t, err)
		must.Equal(t, out.File, ids("discharge-p-0006.json discharge-p-0006-2.json")[i])
	}
}

// TestAFullDocumentPreventsNoAmendment gives a doctor so many rules that every discharge adds 7 KiB.
func TestAFullDocumentPreventsNoAmendment(t *testing.T) {
	if testing.Short() {
		t.Skip("parses documents of 48 KiB")
	}
	var rules []string
	for budget := range 105 {
		rules = append(rules, fmt.Sprintf("querier: dr-a, statistics: [mean], patients: [%s], budget: %d", sixPatients, budget+1))
	}
	w := newPolicyLedger(t, rules...)
	var changes []string
	for _, p := range ids("p-0001 p-0002 p-0003 p-0004") {
		wantLines(t, linesWith("! dr-a can no longer", changes))
		changes = w.do(dischargePatient(p, defaultAccess)).Changes
		w.Cut(dayMS)
	}
	wantLines(t, linesWith("! dr-a can no longer", changes), "! dr-a can no longer query p-0001 (admission 1)")
	must.Equal(t, len(linesWith("! the policy document has ", changes)), 1)
	must.Equal(t, w.readable("p-0001", stat.Mean), nil)
	must.Equal(t, w.readable("p-0002", stat.Mean), ids("gw-1"))
	must.Equal(t, w.readable("p-0004", stat.Mean), ids("gw-2"))

	long := strings.Repeat("p", 63)
	w.do(admitPatient(long, "gw-1", nil, ids("dr-a")))
	changes = made(t, w.Ledger, PolicyChange{Document: policyText(w.State)}.body).changes(w.State)
	must.Equal(t, changes[0], noChange)
}

func TestPatientListShowsFormerPatients(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, treating, "querier: dr-a, statistics: [count], patients: [p-0006]", "querier: dr-b, statistics: [mean], patients: [p-0006]")
	w.do(dischargePatient("p-0005", day))
	w.do(dischargePatient("p-0006", defaultAccess))
	list := patientsOf(w.State.Cluster(), ledgerTime(w.State))
	must.Equal(t, len(list.Patients), 4)
	wantLines(t, list.rows().Notes, "former patient p-0006, admission 1: dr-a until "+defaultExpiry+", dr-b until "+defaultExpiry,
		"former patient p-0005, admission 1: dr-a until 2026-11-20T00:00:00Z")
	text, err := json.Marshal(list.Former[1])
	must.OK(t, err)
	must.Equal(t, string(text), `{"patient":"p-0005","admission":1,"doctors":[{"doctor":"dr-a","until":"2026-11-20T00:00:00Z"}]}`)

	list.Former = slices.Repeat(list.Former, 6)
	wantLines(t, list.rows().Notes[maxPastNotes:], "and 2 more: --output json lists them all")
}

// TestAnEditedRightIsShown extends a right in the document that `policy show` prints.
func TestAnEditedRightIsShown(t *testing.T) {
	w := newPolicyLedger(t, treating)
	w.do(dischargePatient("p-0006", defaultAccess))
	w.Cut(dayMS)
	document := strings.Replace(string(policyText(w.State)), defaultExpiry, "2028-01-01T01:00:00+01:00", 1)
	changes := made(t, w.Ledger, PolicyChange{Document: []byte(document)}.body).changes(w.State)
	wantLines(t, changes[:len(changes)-1],
		"~ dr-a, rule 1: former gains p-0006 (admission 1, until 2028-01-01T00:00:00Z) and loses p-0006 (admission 1, until "+defaultExpiry+")",
		"! dr-a may query p-0006 by name until 2028-01-01T00:00:00Z, only about admission 1: at gw-3, from the start of the ledger to 2026-11-18T11:10:00Z")
}

// TestADocumentWithoutFormerPatientsKeepsItsBytes pins the text that 0.4 wrote.
func TestADocumentWithoutFormerPatientsKeepsItsBytes(t *testing.T) {
	rule := grant{Querier: "dr-a", Statistics: ids("mean"), Patients: ids("p-0001"), Former: []config.FormerPatient{}}.withDefaults(nil)
	must.Equal(t, string(documentText(&config.Cluster{Policy: []config.Rule{rule}})), `version: 1
gateways: []
cohorts: []
policy:
  - querier: "dr-a"
    statistics: ["mean"]
    signals: ["rr", "hr"]
    patients: ["p-0001"]
    min_cohort: 3
    purpose: clinical
    grain: 5m
    max_repeats: 32
    budget: 1000
`)
}
