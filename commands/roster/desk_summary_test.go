package roster

import (
	"errors"
	"slices"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
	"statnet/test/level"
	"statnet/test/must"
)

func TestTheSummaryOfAnOrdinaryStayHasNoWarning(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	treats := []Reader{{ID: "dr-a", ECG: true}}
	for _, step := range []struct {
		Request
		want Summary
	}{
		{admissionOf("p-0010", 1), Summary{Action: Admit, Gateway: "gw-1", Lent: 1, Readers: treats}},
		{Request{Action: ChangePatch, Patient: "p-0010", Patch: 2}, Summary{Action: ChangePatch, Gateway: "gw-1", Lent: 2, Readers: treats}},
		{Request{Action: Move, Patient: "p-0010", Gateway: "gw-2", Patch: 4}, Summary{Action: Move, Gateway: "gw-2", Lent: 4, Readers: treats}},
	} {
		shown := h.preview(step.Request)
		step.want.Cohorts = ids("ward-a")
		must.Equal(t, shown.Summary, step.want)
		h.mustSign(shown, "dpo-1", true)
	}
	discharge := h.preview(Request{Action: Discharge, Patient: "p-0010"})
	must.Equal(t, discharge.Action, Discharge)
	must.Equal(t, len(discharge.Warnings), 0)
	must.Equal(t, len(discharge.Readers), 1)
	must.Equal(t, discharge.Readers[0].Until.After(ledgerTime(h.State).Add(defaultAccess-time.Hour)), true)
}

// A proposal in the desk's folder need not come from one of its forms.
func TestTheSummaryHidesNothingThatItDoesNotCover(t *testing.T) {
	h := newPatchHome(t, oneOfficer, treating)
	h.mustSign(h.preview(admissionOf("p-0010", 1)), "dpo-1", true)
	summaryOfSwap := func(also grant) Summary {
		c, err := h.State.ClusterUnder(documentText(h.State.Cluster()))
		must.OK(t, err)
		must.OK(t, numbered.Lend(c, 2, "p-0010"))
		c.Policy = append(c.Policy, also.withDefaults(nil))
		b, err := derivePolicy(h.State, c)
		must.OK(t, err)
		shown, err := h.desk.describe(h.State, b, nil)
		must.OK(t, err)
		return shown.Summary
	}
	aboutHer := summaryOfSwap(grant{Querier: "dr-b", Patients: ids("p-0010")})
	must.Equal(t, len(linesWith("this change does more than its heading says", aboutHer.Warnings)), 1)
	aboutAnother := summaryOfSwap(grant{Querier: "dr-b", Patients: ids("p-0002")})
	must.Contains(t, slices.Concat(aboutAnother.Notes, aboutAnother.Warnings)[0], "p-0002")
}

func TestAnEmptyWardStartsAgainWithTheRemainingStatistics(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	h.edit(func(c *config.Cluster) {
		c.Cohorts = append(c.Cohorts, config.Cohort{ID: cohortAll, Patients: patientIDs(c)})
	})
	for _, patient := range patientIDs(h.State.Cluster()) {
		h.mustRun(dischargePatient(patient, defaultAccess))
	}
	r := admissionOf("p-0010", 1)
	r.Doctors, r.ECG = ids("dr-a dr-b"), nil
	shown := h.preview(r)
	must.Equal(t, len(linesWith("dr-a gets a new rule", shown.Notes)), 1)
	must.Equal(t, len(linesWith("dr-b gets a new rule", shown.Notes)), 1)
	h.mustSign(shown, "dpo-1", true)

	returning, newcomer := h.rulesNaming("dr-a", "p-0010")[0], h.rulesNaming("dr-b", "p-0010")[0]
	must.Equal(t, returning.Cohorts, ids(cohortAll))
	must.Equal(t, returning.Statistics, ids("mean"))
	must.Equal(t, sameSet(newcomer.Statistics, grant{}.withDefaults([]config.Rule{}).Statistics), true)
}

func TestARefusedLoanSaysWhereThePatchIs(t *testing.T) {
	h := newPatchHome(t, oneOfficer, treating)
	h.mustSign(h.preview(admissionOf("p-0010", 1)), "dpo-1", true)
	h.alter = func(reports []health.Patch) []health.Patch {
		reports[1].Patient, reports[1].State = "p-0009", "connected"
		return reports
	}
	for _, want := range []BusyPatchError{{Number: 1, Wearer: "p-0010"}, {Number: 2, JustReturned: true}, {Number: 4, Gateway: "gw-2"}} {
		_, err := h.desk.Preview(t.Context(), admissionOf("p-0011", want.Number))
		var busy *BusyPatchError
		must.Equal(t, errors.As(err, &busy), true)
		must.Equal(t, *busy, want)
	}
}

func TestAReturnCountsAMoveAsPartOfItsAdmission(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	again := admissionOf("p-0010", 2)
	again.IsReturn = true
	for _, r := range []Request{admissionOf("p-0010", 1), {Action: Move, Patient: "p-0010", Gateway: "gw-2", Patch: 4}, {Action: Discharge, Patient: "p-0010"}} {
		h.mustSign(h.preview(r), "dpo-1", true)
	}
	stays, shown := h.State.Holdings("p-0010"), h.preview(again)
	must.Equal(t, shown.Return.Admissions, []EarlierAdmission{{From: stays[0].From, To: stays[1].To, Gateway: "gw-2"}})
	must.Equal(t, len(shown.Warnings), 0)

	again.Doctors, again.ECG = nil, nil
	kept := h.preview(again).Return.Admissions[0].Kept
	must.Equal(t, len(kept), 1)
	must.Equal(t, kept[0].ID, "dr-a")
	must.Equal(t, kept[0].ECG, true)
}
