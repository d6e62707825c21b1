package roster

import (
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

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
