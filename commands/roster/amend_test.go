package roster

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

const (
	sixPatients = "p-0001, p-0002, p-0003, p-0004, p-0005, p-0006"
	treating    = "querier: dr-a, statistics: [mean], cohorts: [ward-a], patients: [" + sixPatients + "]"
)

// policyLedger is a ledger on which one officer's key changes the policy.
type policyLedger struct {
	*fsmtest.Ledger
	t   *testing.T
	key string
}

// newPolicyLedger has the cohorts ward-a, of all six patients, and room-1, and the given rules.
func newPolicyLedger(t *testing.T, rules ...string) policyLedger {
	t.Helper()
	return newWardOf(t, fsmtest.Options{Approvals: 1}, rules...)
}

func newWardOf(t *testing.T, o fsmtest.Options, rules ...string) policyLedger {
	t.Helper()
	t.Chdir(t.TempDir())
	w := policyLedger{fsmtest.Keyed(t, o), t, officerKey(t, "officer/dpo-1")}
	rules = slices.Clone(rules)
	for i, r := range rules {
		for _, field := range []string{"signals: [rr]", "min_cohort: 3", "purpose: clinical"} {
			if key, _, _ := strings.Cut(field, ":"); !strings.Contains(r, key) {
				r += ", " + field
			}
		}
		rules[i] = "{" + r + "}"
	}
	w.Must("operator/op-1", w.Policy("version: 1\ncohorts: [{id: ward-a, patients: ["+sixPatients+"]}, {id: room-1, patients: [p-0001, p-0002]}]\npolicy: ["+strings.Join(rules, ", ")+"]\n"))
	return w
}

func (w policyLedger) try(a amendment, yes bool) (*Outcome, error) {
	return amend(w.t.Context(), ledgerIn(w.Ledger, "operator/op-1"), a, signing{keys: []string{w.key}, yes: yes})
}

// do makes a change, and checks that the preview showed it and that repeating it changes nothing.
func (w policyLedger) do(a amendment) *Outcome {
	w.t.Helper()
	size := w.State.Size()
	preview, err := w.try(a, false)
	if err != nil || !preview.Preview || w.State.Size() != size {
		w.t.Fatalf("preview of %s: %+v, %v", a.name, preview, err)
	}
	out, err := w.try(a, true)
	if err != nil || out.Leaf == nil || !slices.Equal(out.Changes, preview.Changes) {
		w.t.Fatalf("%s: %+v, %v; the preview was %q", a.name, out, err, preview.Changes)
	}
	if again, err := w.try(a, true); err != nil || !again.Unchanged || w.State.Size() != size+1 {
		w.t.Fatalf("%s again: %+v, %v; want nothing to do", a.name, again, err)
	}
	if files, _ := os.ReadDir("."); len(files) > 0 {
		w.t.Fatalf("%s leaves the files %v", a.name, files)
	}
	return out
}

func wantLines(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func linesWith(prefix string, lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(l string) bool { return !strings.HasPrefix(l, prefix) })
}

func ids(text string) []string { return strings.Fields(text) }

// individual registers dr-a's query about ward-a over the last hours, and reports whether the ledger
// marks it as individual-level.
func (w policyLedger) individual(hours uint64) bool {
	w.t.Helper()
	return w.Query(w.Ask(w.queryOver(hours))).Individual
}

// queryOver returns a query about ward-a over the last hours.
func (w policyLedger) queryOver(hours uint64) *record.Query {
	q := w.QueryRecord()
	q.From, q.PolicyLeaf = q.To-hours*3600, w.State.Policy().Leaf
	return q
}

// TestTheTreatingDoctorIsNeverTrimmed follows a patient through two stays.
func TestTheTreatingDoctorIsNeverTrimmed(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, treating)
	for _, step := range []struct {
		amendment
		gateway string
	}{
		{admitPatient("p-0010", "gw-1", nil, ids("dr-a")), "gw-1"},
		{movePatient("p-0010", "gw-2"), "gw-2"},
		{movePatient("p-0010", "gw-1"), "gw-1"},
		{dischargePatient("p-0010", defaultAccess), ""},
		{asReturn(admitPatient("p-0010", "gw-3", nil, ids("dr-a"))), "gw-3"},
	} {
		warned := linesWith("! dr-a", w.do(step.amendment).Changes)
		wantLines(t, without(warned, linesWith("! dr-a may query p-0010", warned)))
		if got := gatewaysByPatient(w.State.Cluster())["p-0010"]; got != step.gateway {
			t.Errorf("after %s: at gateway %q, want %q", step.name, got, step.gateway)
		}
		w.Cut(600_000)
		for _, hours := range []uint64{1, 24, 7 * 24, 1, 24, 7 * 24} {
			if !w.individual(hours) {
				t.Errorf("after %s: the query over %d h is not individual-level", step.name, hours)
			}
		}
	}
}

func TestEachCommandNamesTheNextStep(t *testing.T) {
	w := newPolicyLedger(t, treating)
	out := w.do(admitPatient("p-0010", "gw-1", nil, ids("dr-a")))
	wantLines(t, out.Changes[:3], "+ patient p-0010 is admitted to gateway/gw-1", "~ cohort ward-a gains p-0010, and then has 7 patients", "~ dr-a, rule 1: patients gains p-0010")
	wantLines(t, out.rows().Notes[2:], "next: on gw-1, unless the patient's patch is assigned there: sudo statnet patch assign p-0010 ADDRESS")
	want := Patient{ID: "p-0010", Gateway: "gw-1", Cohorts: ids("ward-a"), Doctors: ids("dr-a")}
	listed := patientsOf(w.State.Cluster(), ledgerTime(w.State)).Patients
	must.Equal(t, len(listed), 7)
	must.Equal(t, listed[6], want)
	w.Cut(600_000)
	wantLines(t, w.do(movePatient("p-0010", "gw-2")).Next, "on gw-2, unless the patient's patch is assigned there: sudo statnet patch assign p-0010 ADDRESS",
		"what was recorded of p-0010 on gw-1 stays there until it is erased, and queries include it")
	w.Cut(600_000)
	erase := []string{"on gw-1 and on gw-2, for a copy of the patient's data: sudo statnet patient export p-0010", "on gw-1 and on gw-2, to delete the patient's data: sudo statnet patient erase p-0010 --yes",
		"to end the right of dr-a to query p-0010 before it expires: sudo statnet policy revoke dr-a --patient p-0010"}
	wantLines(t, w.do(dischargePatient("p-0010", defaultAccess)).Next, erase...)
	again, _ := w.try(dischargePatient("p-0010", defaultAccess), true)
	wantLines(t, again.Next, erase...)
}

// TestThePreviewWarns also checks each warning of a loss, and its absence, against the ledger.
func TestThePreviewWarns(t *testing.T) {
	level.SkipIfQuick(t)
	const loses = "! dr-a loses individual-level results about cohort ward-a, because the querier may not name "
	const stay = "! a discharge erases nothing: results about earlier times include p-0006 until the data is erased on gw-3"
	const kept = "! dr-a may query p-0006 by name until 2027-02-17T00:00:00Z, only about admission 1: at gw-3, from the start of the ledger to this discharge"
	admit := func(cohorts, doctors string) amendment {
		return admitPatient("p-0010", "gw-1", ids(cohorts), ids(doctors))
	}
	for name, tt := range map[string]struct {
		other  string
		change amendment
		want   []string
	}{
		"no doctor":    {"", admit("", ""), []string{loses + "p-0010: disclosure control may trim or refuse the queries; --doctor dr-a on admission avoids that"}},
		"wrong doctor": {"", admit("", "dr-b"), []string{loses + "p-0010: disclosure control may trim or refuse the queries; --doctor dr-a on admission avoids that"}},
		"revocation":   {"", revokeRights(grant{Querier: "dr-a", Patients: ids("p-0002")}), []string{loses + "p-0002: disclosure control may trim or refuse the queries"}},
		"audited querier": {"querier: dr-b, statistics: [mean], cohorts: [ward-a]", admit("", "dr-a"), []string{"! dr-b may not name p-0010, new in cohort ward-a: disclosure control may trim or " +
			"refuse queries that overlap earlier results; if the querier treats them all, statnet policy grant dr-b --cohort ward-a --by-name and --doctor dr-b on admission avoid that"}},
		"another cohort": {"", admit("room-1", ""), []string{"! p-0010 does not join cohort ward-a, which had every patient; --cohort ward-a adds the patient"}},
		"below min_cohort": {"querier: dr-b, statistics: [mean], cohorts: [ward-a], min_cohort: 6", dischargePatient("p-0006", defaultAccess),
			[]string{"! queries of dr-b about cohort ward-a are refused: it has 5 patients, and min_cohort is 6", stay, kept}},
		"at min_cohort": {"querier: dr-b, statistics: [mean], cohorts: [ward-a], min_cohort: 5", dischargePatient("p-0006", defaultAccess), []string{stay, kept}},
		"no access": {"", dischargePatient("p-0006", 0), []string{
			"! results of dr-a about cohort ward-a stay individual-level, and leave out its former members p-0006, whom the querier may not name", stay, "! dr-a can no longer query p-0006 (admission 1)"}},
		"a move": {"", movePatient("p-0006", "gw-1"), []string{"! results about earlier times include what gw-3 recorded of p-0006 only while gw-3 is in the roster and answers",
			"! after the move, assign each patch on gw-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPolicyLedger(t, slices.DeleteFunc([]string{treating, tt.other}, func(r string) bool { return r == "" })...)
			got := linesWith("!", w.do(tt.change).Changes)
			wantLines(t, got, tt.want...)
			w.Cut(600_000)
			if warned := len(linesWith(loses, got)) > 0; w.individual(1) == warned {
				t.Errorf("warned of a loss: %t, and the ledger disagrees", warned)
			}
		})
	}
}

// TestASuspendedGatewaysPatientsDoNotCount revokes the right to a patient for whom no gateway is asked.
func TestASuspendedGatewaysPatientsDoNotCount(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, treating)
	a := w.AnswerRecord(w.Ask(w.queryOver(1)), "gateway/gw-3")
	b := *a
	b.LogRows++
	both := [][]byte{w.Seal("gateway/gw-3", a), w.Seal("gateway/gw-3", &b)}
	slices.SortFunc(both, bytes.Compare)
	w.Must("verifier/v1", &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: "gateway/gw-3", First: both[0], Second: both[1]})
	wantLines(t, linesWith("!", w.do(revokeRights(grant{Querier: "dr-a", Patients: ids("p-0006")})).Changes))
	must.Equal(t, w.individual(1), true)
}

// TestReadmissionElsewhereCostsTheDoctorNothing checks a patient who returns to another cohort, and is still
// in past windows of the former one.
func TestReadmissionElsewhereCostsTheDoctorNothing(t *testing.T) {
	level.SkipIfQuick(t)
	for _, access := range []time.Duration{0, defaultAccess} {
		w := newPolicyLedger(t, treating)
		w.do(dischargePatient("p-0006", access))
		w.Cut(2 * 3600_000)
		wantLines(t, linesWith("! dr-a", w.do(asReturn(admitPatient("p-0006", "gw-1", ids("room-1"), nil))).Changes))
		if !w.individual(1) || !w.individual(24) {
			t.Errorf("with access for %s: want individual-level results over 1 h and over 24 h", access)
		}
	}
}

func TestWhichRulesNameANewPatient(t *testing.T) {
	level.SkipIfQuick(t)
	const a = "querier: dr-a, statistics: [mean], "
	for name, tt := range map[string]struct {
		rules []string
		want  []int // indexes of dr-a's rules that name the patient
	}{
		"no rule":              {nil, []int{0}},
		"research only":        {[]string{a + "cohorts: [ward-a], purpose: research, min_cohort: 10"}, []int{1}},
		"no naming rule":       {[]string{a + "cohorts: [room-1]", a + "cohorts: [ward-a]"}, []int{1}},
		"ECG of one patient":   {[]string{"querier: dr-a, statistics: [course, ecg], patients: [p-0001]", treating}, []int{1}},
		"two treating rules":   {[]string{treating, "querier: dr-a, statistics: [course], patients: [" + sixPatients + "]"}, []int{0, 1}},
		"some of the patients": {[]string{a + "patients: [p-0001]", a + "patients: [p-0002, p-0003]"}, []int{1}},
		"a cohort named in parts": {[]string{"querier: dr-a, statistics: [variance], patients: [" + sixPatients + "]",
			a + "cohorts: [ward-a], patients: [p-0001, p-0002, p-0003]", a + "patients: [p-0004, p-0005, p-0006]"}, []int{0, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPolicyLedger(t, tt.rules...)
			wantLines(t, linesWith("! dr-a loses", w.do(admitPatient("p-0010", "gw-1", nil, ids("dr-a"))).Changes))
			var got []int
			for i, r := range w.State.Cluster().Rules("dr-a") {
				if slices.Contains(r.Patients, "p-0010") {
					got = append(got, i)
					if slices.Contains(r.Statistics, config.ECG) {
						t.Errorf("rule %d releases her ECG", i)
					}
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("rules that name her: got %v, want %v", got, tt.want)
			}
		})
	}
}

func TestTheLastPatientLeaves(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, treating, "querier: dr-b, statistics: [mean], cohorts: [room-1], min_cohort: 1")
	w.do(dischargePatient("p-0001", defaultAccess))
	changes := w.do(dischargePatient("p-0002", defaultAccess)).Changes
	wantLines(t, linesWith("! cohort", changes), "! cohort room-1 is removed with its last patient, so queries about it are refused, also about earlier times; "+
		"statnet patient admit --cohort room-1 and statnet policy grant restore it; rights to query its former patients by name do not depend on it")
	wantLines(t, linesWith("-", changes), "- patient p-0002 is discharged from gateway/gw-1", "- cohort room-1: 1 patient: p-0002",
		"- dr-b, rule 1: may query mean of rr about cohorts room-1 for purpose clinical; min_cohort 1, grain 5m, max_repeats 32, budget 1000")
	for _, p := range ids("p-0003 p-0004 p-0005 p-0006") {
		w.do(dischargePatient(p, defaultAccess))
	}
	if c := w.State.Cluster(); len(patientIDs(c))+len(c.Cohorts) > 0 || len(c.Policy) != 1 || len(c.Policy[0].Former) != 6 {
		t.Errorf("an empty ward has the policy\n%s", documentText(c))
	}
	w.Cut(600_000)
	must.Equal(t, w.readable("p-0006", stat.Mean), ids("gw-3"))
	w.do(admitPatient("p-0010", "gw-1", ids("room-1"), ids("dr-a")))
	wantLines(t, cohortsOf(w.State.Cluster(), "p-0010"), "room-1")
}

func TestWrongAmendmentsAreNamed(t *testing.T) {
	w := newPolicyLedger(t, treating, "querier: dr-b, statistics: [burden, arrhythmia], cohorts: [ward-a]")
	w.Must("operator/op-1", w.Roster(*made(t, w.Ledger, leaves("gateway/gw-3")).roster))
	size, cohort := w.State.Size(), ids("ward-a")
	for want, a := range map[string]amendment{
		`PATIENT "../x": must be a pseudonym`:                                  admitPatient("../x", "gw-1", nil, nil),
		"--gateway gw-9: is not a gateway in the roster, which has: gw-1 gw-2": admitPatient("p-0010", "gw-9", nil, nil),
		"--gateway gw-3: is not a gateway in the roster":                       movePatient("p-0001", "gw-3"),
		"--doctor dr-x: is not a querier in the roster, which has: dr-a dr-b":  admitPatient("p-0010", "gw-1", nil, ids("dr-x")),
		"--cohort ward: is not a cohort of the policy":                         admitPatient("p-0010", "gw-1", ids("ward"), nil),
		"PATIENT p-0001: is admitted to gateway gw-1":                          admitPatient("p-0001", "gw-2", nil, nil),
		"PATIENT p-0010: is not admitted":                                      movePatient("p-0010", "gw-2"),
		"PATIENT p-0010: was never admitted":                                   dischargePatient("p-0010", defaultAccess),
		"QUERIER dr-x: is not a querier":                                       revokeRights(grant{Querier: "dr-x"}),
		"--cohort or --patient: required":                                      grantRights(grant{Querier: "dr-b"}, false),
		"--patient p-0010: is not admitted":                                    grantRights(grant{Querier: "dr-b", Patients: ids("p-0010")}, false),
		"--patient p-0011: is not admitted, and never was":                     revokeRights(grant{Querier: "dr-a", Patients: ids("p-0011")}),
		"--stat maen: must be one of":                                          revokeRights(grant{Querier: "dr-a", Statistics: ids("maen")}),
		"dr-b could still query it, because arrhythmia includes it":            revokeRights(grant{Querier: "dr-b", Statistics: ids("burden")}),
		"purpose research never allows single patients":                        grantRights(grant{Querier: "dr-b", Cohorts: cohort, Purpose: research}, true),
	} {
		if _, err := w.try(a, true); err == nil || !strings.Contains(err.Error(), want) || w.State.Size() != size {
			t.Errorf("got %v, want %q and no record", err, want)
		}
	}
	wantLines(t, w.do(movePatient("p-0005", "gw-1")).Next[1:], // from the gateway that has left
		"what was recorded of p-0005 on gw-3 stays there until it is erased, and queries do not include it")
	wantLines(t, w.do(dischargePatient("p-0005", defaultAccess)).Next[2:3], "the former gateway gw-3 also held p-0005: if its disk still exists, erase the data there or destroy it")
}

// TestAnotherOperatorComesFirst checks that neither of two simultaneous changes is lost.
func TestAnotherOperatorComesFirst(t *testing.T) {
	level.SkipIfQuick(t)
	for _, operator := range ids("op-1 op-2") { // the first change is op-1's
		t.Run(operator, func(t *testing.T) { admitSecond(t, "operator/"+operator) })
	}
}

func admitSecond(t *testing.T, operator string) {
	w := newPolicyLedger(t, treating)
	l := ledgerIn(w.Ledger, operator)
	submit := l.submit
	l.submit = func(ctx context.Context, leaf []byte) (uint64, error) {
		_, err := w.try(admitPatient("p-0011", "gw-2", nil, ids("dr-a")), true)
		must.OK(t, err)
		return submit(ctx, leaf)
	}
	out, err := amend(t.Context(), l, admitPatient("p-0010", "gw-1", nil, ids("dr-a")), signing{keys: []string{w.key}, yes: true})
	if err != nil || out.Seq != 3 || !includes(namedPatients(w.State.Cluster(), "dr-a"), ids("p-0010 p-0011")) {
		t.Errorf("got %+v, %v; dr-a may name %v", out, err, namedPatients(w.State.Cluster(), "dr-a"))
	}
}

func TestTwoOfficersSignAnAmendment(t *testing.T) {
	t.Chdir(t.TempDir())
	l := fsmtest.New(t, fsmtest.Options{})
	op, one, two := ledgerIn(l, "operator/op-1"), officerKey(t, "officer/dpo-1"), officerKey(t, "officer/dpo-2")
	run := func(a amendment, file string, keys ...string) {
		t.Helper()
		l.Cut(5000)
		out, err := amend(t.Context(), op, a, signing{keys: keys, yes: true})
		if err != nil || out.File != file || (out.Leaf == nil) != (file != "") {
			t.Fatalf("%s with %d keys: %+v, %v; want the file %q", a.name, len(keys), out, err, file)
		}
	}
	admit, move := admitPatient("p-0010", "gw-1", nil, nil), movePatient("p-0001", "gw-2")
	run(move, "move-p-0001.json", one)
	run(movePatient("p-0001", "gw-3"), "move-p-0001-2.json") // a pending proposal is not overwritten
	run(admit, "admit-p-0010.json")
	run(admit, "admit-p-0010.json", one, one)
	run(admit, "", two) // the file has the first signature
	if _, err := os.Stat("admit-p-0010.json"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the submitted proposal: %v, want it removed", err)
	}
	second := consent{fsmtest.Signer("officer/dpo-2"), true, io.Discard}
	if _, err := approveFile(t.Context(), op, "move-p-0001.json", review{consent: second}, nil); cli.CodeOf(err) != cli.Refused {
		t.Errorf("a stale proposal: %v, want it refused", err)
	}
	run(move, "move-p-0001.json", one)
	if out, err := approveFile(t.Context(), op, "move-p-0001.json", review{consent: second}, nil); err != nil || out.Leaf == nil || len(out.Next) == 0 {
		t.Errorf("policy approve: %+v, %v; want a leaf and next steps", out, err)
	}
	testkit.Write(t, "discharge-p-0010.json", "my notes")
	run(dischargePatient("p-0010", defaultAccess), "discharge-p-0010-2.json", one)
	run(dischargePatient("p-0002", defaultAccess), "", one, two)
}

func TestARevokedKeyAmendsNothing(t *testing.T) {
	w := newWardOf(t, fsmtest.Options{}, treating)
	move := movePatient("p-0001", "gw-2")
	_, err := w.try(move, true)
	must.OK(t, err)
	revokeOfficer(t, w.Ledger, "officer/dpo-1", "officer/dpo-2", "officer/dpo-3")
	_, err = w.try(move, true)
	wantReport(t, err, cli.NotAuthorised, "this key of officer/dpo-1 is revoked")

	w.key = officerKey(t, "officer/dpo-2")
	out, err := w.try(move, true)
	must.OK(t, err)
	must.Equal(t, out.File, "move-p-0001.json")
	must.Equal(t, out.Approvals, ids("officer/dpo-2"))
}

// TestAGatewayLeavesThePolicyItsEnd checks that giving a new gateway its patients neither extends
// nor revives a policy that officers approved for one day.
func TestAGatewayLeavesThePolicyItsEnd(t *testing.T) {
	for name, later := range map[string]uint64{"in force": 3600_000, "over": 48 * 3600_000} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
			from := uint64(l.State.LedgerTime() / 1000)
			l.Must("operator/op-1", l.PolicyOf(record.PolicyBody{Seq: 1, Document: documentText(l.Cluster), From: from, To: from + 24*3600}))
			l.Cut(later)
			j := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.Patients = []string{"p-0010"} })
			_, _, err := letIn(t, l, "operator/op-1", j, true, officerKey(t, "officer/dpo-1"))
			if got := l.State.Policy().To; got != from+24*3600 {
				t.Errorf("the policy ends at %d (0: never), want at %d as before; %v", got, from+24*3600, err)
			}
			if _, placed := l.State.Cluster().GatewayOf("p-0010"); placed != (name == "in force") || placed != (err == nil) {
				t.Errorf("the patient is placed: %t; %v", placed, err)
			}
		})
	}
}

func TestAmendmentsKeepThePolicysEnd(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, treating)
	from := uint64(w.State.LedgerTime() / 1000)
	w.Must("operator/op-1", w.PolicyOf(record.PolicyBody{Seq: 2, Document: documentText(w.State.Cluster()), From: from, To: from + 3600}))
	all := []amendment{admitPatient("p-0010", "gw-1", nil, nil), movePatient("p-0001", "gw-2"), dischargePatient("p-0002", defaultAccess),
		grantRights(grant{Querier: "dr-b", Cohorts: ids("ward-a")}, false), revokeRights(grant{Querier: "dr-a"})}
	for _, a := range all {
		if w.do(a); w.State.Policy().To != from+3600 {
			t.Errorf("after %s the policy ends at %d, want %d", a.name, w.State.Policy().To, from+3600)
		}
	}
	w.Cut(3600_000)
	if _, err := w.try(movePatient("p-0001", "gw-1"), true); cli.CodeOf(err) != cli.Refused || !strings.Contains(err.Error(), "the policy ended at") {
		t.Errorf("after the end: %v, want a refusal", err)
	}
}

func TestANewGatewaysDoctor(t *testing.T) {
	w := newPolicyLedger(t, treating)
	var shown strings.Builder
	j := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.Patients = ids("p-0010 p-0011") })
	a := &admission{ledger: ledgerIn(w.Ledger, "operator/op-1"), JoinRequest: *j, consent: consent{fsmtest.Signer("operator/op-1"), false, &shown}, officerKeys: []string{w.key}}
	if _, err := a.run(t.Context()); cli.CodeOf(err) != cli.Usage || !strings.Contains(shown.String(), "the querier may not name p-0010 p-0011: disclosure control may trim or refuse the queries; --doctor dr-a") {
		t.Errorf("the preview: %v\n%s", err, &shown)
	}
	a.yes, a.doctors = true, ids("dr-x")
	if _, err := a.run(t.Context()); cli.CodeOf(err) != cli.Usage || w.State.IsMember("gateway/gw-9") {
		t.Errorf("an unknown doctor: %v, want a refusal before the roster changes", err)
	}
	a.doctors = ids("dr-a")
	_, err := a.run(t.Context())
	must.OK(t, err)
	if w.Cut(600_000); !includes(namedPatients(w.State.Cluster(), "dr-a"), j.Patients) || !w.individual(1) {
		t.Errorf("dr-a may name %v, and has lost individual-level results", namedPatients(w.State.Cluster(), "dr-a"))
	}
}
