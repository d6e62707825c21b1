package dashboard

import (
	"strings"
	"testing"
	"time"

	"statnet/commands/status"
	"statnet/roles/gateway"
	"statnet/test/must"
)

// TestWard checks that each problem is listed once: an offline gateway's patches are not listed too.
func TestWard(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.Local)
	low := 9
	patch := func(gw, patient string, beat, told time.Duration, battery *int) status.Patch {
		return status.Patch{Gateway: gw, At: now.Add(-told), PatchState: gateway.PatchState{Patient: patient, Patch: "patch-1", State: "connected", Battery: battery, LastBeat: now.Add(-beat)}}
	}
	p := wardOf(&status.Cluster{Nodes: []status.Node{
		{Path: "verifier/v1", Role: "verifier", Health: "ok"}, {Path: "server/s1", Role: "server", Health: "ok"}, {Path: "server/s2", Role: "server", Health: "unreachable"},
		{Path: "gateway/gw-1", Role: "gateway", Health: "ok", Committed: now.Add(-time.Hour).Format(time.RFC3339)}, {Path: "gateway/gw-2", Role: "gateway", Health: "not attached to s1"},
	}}, &status.Patches{Patches: []status.Patch{
		patch("gw-1", "p-1", time.Second, 0, nil), patch("gw-1", "p-10", time.Second, 0, &low), patch("gw-1", "p-2", time.Hour, 0, nil), patch("gw-2", "p-4", 10*time.Hour, 10*time.Hour, nil),
	}}, nil, now)
	var needs []string
	for _, n := range p.Needs {
		needs = append(needs, n.Title)
	}
	want := "Server s2: unreachable.\nGateway gw-2: not attached to s1.\nNo heartbeat from p-2 since today 11:00.\nThe patch of p-10 has 9 % of its battery left."
	if got := strings.Join(needs, "\n"); got != want {
		t.Errorf("needs\n%s\nwant\n%s", got, want)
	}
	if text := p.Needs[2].Text; !strings.Contains(text, "Check the patient first") {
		t.Errorf("the advice for a silent patch is %q", text)
	}
	if g := p.Gateways; len(g) != 2 || g[0].State != "connected; heartbeats committed up to today 11:00" || g[1].Patches[0].Worn != "unknown since today 02:00" || p.Others != "" {
		t.Errorf("gateways %+v, others %q", g, p.Others)
	}
}

func TestWardNamesResidentsAndCallsNoSilentStrapRunning(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.Local)
	strap := func(patient string, silent time.Duration) status.Patch {
		return status.Patch{Gateway: "gw-1", At: now, PatchState: gateway.PatchState{Patient: patient, Patch: "patch-1", State: "running", LastBeat: now.Add(-silent)}}
	}
	p := wardOf(&status.Cluster{Nodes: []status.Node{{Path: "gateway/gw-1", Role: "gateway", Health: "ok"}}},
		&status.Patches{Patches: []status.Patch{strap("p-1", time.Hour), strap("p-2", time.Minute)}}, names{"p-1": {Name: "Huber, Maria", Place: "room 12"}}, now)
	must.Equal(t, p.Needs, []need{{"No heartbeat from Huber, Maria (room 12) since today 11:00.",
		"Patch status: no heartbeat. Check the patient first, then that the patch is worn and near its gateway."}})
	silent, well := p.Gateways[0].Patches[0], p.Gateways[0].Patches[1]
	must.Equal(t, []string{silent.Patient, silent.Place, silent.Worn, well.Patient, well.Worn}, []string{"Huber, Maria", "room 12", "no heartbeat", "p-2", "running"})
}
