package doctor

import (
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node/health"
	"statnet/test/must"
)

func TestOnlyARecentHeartbeatIsOK(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	d := &Doctor{Node: &config.Node{ID: "gw-1"}}
	var got []string
	for _, l := range d.describePatients([]health.PatchState{
		{Patient: "p-1", Patch: "patch-1", State: "connected", LastBeat: now},
		{Patient: "p-2", Patch: "patch-2", State: "connected", LastBeat: now.Add(-38 * time.Minute)},
		{Patient: "p-3", Patch: "patch-3", State: health.OmittedPrefix + "a row is damaged", LastBeat: now},
		{Patient: "p-4", State: health.NoPatchState},
	}, now) {
		got = append(got, string(l.Level)+" "+l.Check+": "+l.Found)
	}
	must.Equal(t, got, []string{"WARN patch patch-2: no heartbeat for 38 min (connected)", "WARN patch patch-3: in no answer: a row is damaged",
		"WARN patient p-4: no patch", "OK patients: recent heartbeats from 1 patient"})
}

func TestStockIsNoProblem(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	d := &Doctor{Node: &config.Node{ID: "gw-1", Patches: []config.Patch{{ID: "patch-4", Patient: "strap-7"}, {ID: "patch-5", Patient: "p-5"}}}}
	const lend = "the page Ward, or on the operator's machine statnet patient admit p-1 --gateway gw-1 --strap NUMBER"
	for _, tt := range []struct {
		state health.PatchState
		want  Line
	}{
		{health.PatchState{Patient: "strap-7", Patch: "strap-7", Number: 7, State: "waiting: the policy"}, Line{OK, "stock", "recorded for nobody: strap-7", ""}},
		{health.PatchState{Patient: "p-1", State: health.NoPatchState}, Line{Warn, "patient p-1", "no patch", "lend a patch: " + lend}},
		{health.PatchState{Patient: "p-1", State: health.NoPatchState, Withheld: "strap-7 is a file"}, Line{Warn, "patient p-1",
			"the gateway withholds the loan: strap-7 is a file", "if this lasts, run statnet status on the operator's machine; to change the loan: " + lend}},
		{health.PatchState{Patient: "p-1", Patch: "strap-7", Number: 7, State: "connected", LentSince: now}, Line{Warn, "patch strap-7",
			"no heartbeat from strap-7 yet (connected)", "check the patient first, then that the patch is worn and near this gateway"}},
	} {
		must.Equal(t, d.describePatients([]health.PatchState{tt.state}, now), []Line{tt.want})
	}
	must.Equal(t, d.nameEntry("patch-4"), "strap-7")
	must.Equal(t, d.nameEntry("patch-5"), "patch-5")
}
