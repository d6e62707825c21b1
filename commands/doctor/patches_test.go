package doctor

import (
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/node/health"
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
