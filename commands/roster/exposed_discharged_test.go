package roster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/level"
)

// TestAGrantWarnsOfDischargedPatients releases the mean of six patients to dr-a, and then proposes
// that she may name five of them. That discloses the sixth, whether or not she is still there.
func TestAGrantWarnsOfDischargedPatients(t *testing.T) {
	const five = "p-0001, p-0002, p-0003, p-0004, p-0005"
	for name, sixth := range map[string]string{"control: she stays": ", p-0006", "she is discharged": ""} {
		t.Run(name, func(t *testing.T) {
			document := func(named string) string {
				return fmt.Sprintf(`version: 1
gateways: [{id: gw-3, server: s3, patients: [p-0005%[1]s]}]
cohorts: [{id: ward-a, patients: [%[2]s%[1]s]}]
policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [%[3]s], min_cohort: 3, purpose: clinical}]
`, sixth, five, named)
			}
			l := fsmtest.Keyed(t, fsmtest.Options{})
			l.Run(l.QueryRecord())
			l.Must("operator/op-1", l.Policy(document("p-0001")))
			l.Cut(20)
			lines := made(t, l, PolicyChange{Document: []byte(document(five))}.body).changes(l.State)
			if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "! DISCLOSES p-0006: ") }) {
				t.Errorf("no warning about the sixth patient in %q", lines)
			}
		})
	}
}

// TestAGrantWarnsOfResultsAboutALostCohort checks a querier who has results about a cohort that she may
// no longer query.
func TestAGrantWarnsOfResultsAboutALostCohort(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, "querier: dr-a, statistics: [mean], cohorts: [ward-a]")
	w.Run(w.queryOver(1))
	w.do(revokeRights(grant{Querier: "dr-a"}))
	w.do(dischargePatient("p-0006", defaultAccess))
	wantLines(t, linesWith("! DISCLOSES", w.do(grantRights(grant{Querier: "dr-a", Patients: ids("p-0001 p-0002 p-0003")}, false)).Changes))
	wantLines(t, linesWith("! DISCLOSES", w.do(grantRights(grant{Querier: "dr-a", Patients: ids("p-0004")}, false)).Changes),
		"! DISCLOSES p-0005 p-0006: dr-a may name p-0004 from now on, and can subtract them from earlier cohort results")
	wantLines(t, linesWith("! DISCLOSES", w.do(grantRights(grant{Querier: "dr-a", Patients: ids("p-0005")}, false)).Changes),
		"! DISCLOSES p-0006: dr-a may name p-0005 from now on, and can subtract them from earlier cohort results")
}

// TestAGrantWarnsOfReadersOfFormerMembers checks a querier who has no result of her own, and may query a
// cohort about whose former members another querier has one.
func TestAGrantWarnsOfReadersOfFormerMembers(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, "querier: dr-a, statistics: [mean], cohorts: [ward-a], min_cohort: 2", "querier: dr-b, statistics: [mean], cohorts: [ward-a], min_cohort: 2")
	id := w.Ask(w.queryOver(1))
	w.Must("verifier/v1", w.TallyRecord(id, "gateway/gw-3")) // of p-0005 and p-0006
	w.Cut(20)
	w.Finish(id)
	for _, p := range ids("p-0001 p-0002 p-0003 p-0006") {
		w.do(dischargePatient(p, 0))
	}
	wantLines(t, linesWith("! DISCLOSES", w.do(grantRights(grant{Querier: "dr-b", Patients: ids("p-0005")}, false)).Changes),
		"! DISCLOSES p-0006: dr-b may name p-0005 from now on, and can subtract them from earlier cohort results")
}
