package disclosure

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// idsFrom returns the ids of some patients, for a policy document.
func idsFrom(first, last int) string {
	var ids []string
	for i := first; i <= last; i++ {
		ids = append(ids, fmt.Sprintf("p-%04d", i))
	}
	return strings.Join(ids, ", ")
}

// enact logs a policy with these cohorts and rules. Every rule allows the mean.
func (c *cluster) enact(cohorts string, rules ...string) {
	c.T.Helper()
	document := "version: 1\ncohorts: [" + cohorts + "]\npolicy:\n"
	for _, r := range rules {
		document += "  - {statistics: [mean], signals: [rr], " + r + "}\n"
	}
	c.Must("operator/op-1", c.Policy(document))
	c.Cut(20)
}

// patientsIn returns the number of patients in a querier's result about a cohort in the last hour, or 0
// if there is no result.
func (c *cluster) patientsIn(by, cohort, purpose string) int {
	c.T.Helper()
	want := c.want(1, 0, mean())
	want.Cohort, want.Purpose = cohort, purpose
	q, err := c.ask(by, want, c.Gateways...)
	if _, refused := fsm.AsRefusal(err); refused || err == nil && !q.Outcome.Opened() {
		return 0
	}
	must.OK(c.T, err)
	return int(q.Participants())
}

// TestADoctorRemembersARemovedCohort splits a ward of six into two halves. The doctor treats p-0001 and
// p-0002, and has a result about the whole ward. A result about the other half would give her p-0003.
func TestADoctorRemembersARemovedCohort(t *testing.T) {
	level.SkipIfQuick(t)
	const rule = "querier: dr-a, patients: [p-0001, p-0002], min_cohort: 3, purpose: clinical, cohorts: "
	whole := "{id: ward-a, patients: [" + idsFrom(1, 6) + "]}"
	halves := "{id: east, patients: [" + idsFrom(1, 3) + "]}, {id: west, patients: [" + idsFrom(4, 6) + "]}"
	for name, next := range map[string][2]string{
		"control: she keeps the ward":      {whole + ", " + halves, "[ward-a, east, west]"},
		"the ward is replaced by halves":   {halves, "[east, west]"},
		"her right to the ward is revoked": {whole + ", " + halves, "[west]"},
	} {
		inBothModes(t, name, func(t *testing.T, proofs bool) {
			c := newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 2})
			c.enact(whole, rule+"[ward-a]")
			c.eachInTheLastHour(6)
			must.Equal(t, c.patientsIn(doctor, "ward-a", "clinical"), 6)
			c.enact(next[0], rule+next[1])
			if c.patientsIn(doctor, "west", "clinical") == 3 {
				t.Error("west is released: her first result, less this one and her two patients, is p-0003 alone")
			}
		})
	}
}

// TestARevocationReleasesNothingMore revokes the doctor's right to the ward while her query is open. Only her
// two patients and p-0003 have recorded.
func TestARevocationReleasesNothingMore(t *testing.T) {
	const rule = "querier: dr-a, patients: [p-0001, p-0002], min_cohort: 3, purpose: clinical"
	whole := "{id: ward-a, patients: [" + idsFrom(1, 6) + "]}"
	for name, next := range map[string]string{"control: she keeps the right": rule + ", cohorts: [ward-a]", "revoked": rule} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2})
			c.enact(whole, rule+", cohorts: [ward-a]")
			c.eachInTheLastHour(3)
			q, err := c.register(doctor, c.want(1, 0, mean()), nil)
			must.OK(t, err)
			c.enact(whole, next)
			list := c.Replies(q.ID)
			c.lists[record.Hash(sha256.Sum256(list))] = list
			taken := c.Taken(q.ID, list)
			_, released, err := c.planner.MayDecrypt(c.State, taken, nil)
			must.OK(t, err)
			if released && c.asPlanned(q, nil) {
				t.Errorf("a sum of %d patients may be decrypted, and the doctor may read two of them by name", taken.Participants())
			}
		})
	}
}

// TestAResearcherKeepsHerMinimum gives a researcher the cohort of all 15 patients, and that of all but one
// room. A doctor may query that room. The policy never changes.
func TestAResearcherKeepsHerMinimum(t *testing.T) {
	for name, tt := range map[string]struct {
		room       int // patients, and the doctor's min_cohort
		doctorAsks bool
	}{
		"control: the doctor does not ask": {3, false},
		"a room of three":                  {3, true},
		"a single room":                    {1, true},
	} {
		inBothModes(t, name, func(t *testing.T, proofs bool) {
			c := newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 5})
			c.enact(fmt.Sprintf("{id: ward-a, patients: [%s]}, {id: room, patients: [%s]}, {id: rest, patients: [%s]}", idsFrom(1, 15), idsFrom(16-tt.room, 15), idsFrom(1, 15-tt.room)),
				fmt.Sprintf("querier: dr-a, cohorts: [room], min_cohort: %d, purpose: clinical", tt.room),
				"querier: dr-b, cohorts: [ward-a, rest], min_cohort: 10, purpose: research")
			c.eachInTheLastHour(15)
			all := c.patientsIn(colleague, "ward-a", "research")
			must.Equal(t, all, 15)
			if tt.doctorAsks {
				must.Equal(t, c.patientsIn(doctor, "room", "clinical"), tt.room)
			}
			if rest := c.patientsIn(colleague, "rest", "research"); rest != 0 && all-rest < 10 {
				t.Errorf("the researcher's own two results differ by %d of the patients; her min_cohort is 10", all-rest)
			}
		})
	}
}
