package notify

import (
	"context"
	"slices"
	"testing"
	"time"

	"statnet/commands/status"
	"statnet/roles/gateway"
)

// home answers an operator's polls. Its straps send heartbeats unless they are silent.
type home struct {
	*simulation
	straps    []gateway.PatchState
	silent    map[string]time.Time // since when, by patch
	health    map[string]string    // of the nodes that are not ok
	noReports bool
}

func newHome(t *testing.T, silence time.Duration) *home {
	h := &home{silent: map[string]time.Time{}, health: map[string]string{}, straps: []gateway.PatchState{
		{Patient: "p-0001", Patch: "patch-1", State: "running"}, {Patient: "p-0007", Patch: "patch-7", State: "running"}}}
	h.simulation = simulate(t, &devices{silence: silence, poll: h.poll})
	return h
}

func (h *home) poll(context.Context) (*status.Cluster, *status.Patches, error) {
	cluster, patches := &status.Cluster{}, &status.Patches{}
	for _, n := range []status.Node{{Path: "gateway/gw-1", Role: "gateway"}, {Path: "server/s1", Role: "server"}} {
		if n.Health = h.health[n.Path]; n.Health == "" {
			n.Health = "ok"
		}
		cluster.Nodes = append(cluster.Nodes, n)
	}
	for _, s := range h.straps {
		s.LastBeat = h.clock.Add(-40 * second)
		if since, is := h.silent[s.Patch]; is && since.Before(s.LastBeat) {
			s.LastBeat = since
		}
		if !h.noReports {
			patches.Patches = append(patches.Patches, status.Patch{PatchState: s, Gateway: "gw-1", At: h.clock})
		}
	}
	return cluster, patches, nil
}

func TestASilentStrapIsReportedOnceUntilItSendsAgain(t *testing.T) {
	h := newHome(t, outageAfter)
	h.silent["patch-7"] = at("2:00")
	h.runUntil("3:00")
	h.restart()
	h.runUntil("4:00")
	h.expect("02:15 No heartbeat at gw-1 patch-7 for 15 min. Check the resident first, then the strap.")
	h.clock = at("5:00") // it has sent heartbeats while the watch was off
	h.silent["patch-7"] = at("4:50")
	h.runUntil("6:00")
	h.expect("05:05 No heartbeat at gw-1 patch-7 for 15 min.")
}

func TestAMealIsNoSilenceIfTheSettingSaysSo(t *testing.T) {
	h := newHome(t, hour)
	h.silent["patch-1"], h.silent["patch-7"] = at("2:00"), at("2:00")
	h.runUntil("2:55")
	delete(h.silent, "patch-1")
	h.runUntil("5:00")
	h.expect("03:00 No heartbeat at gw-1 patch-7 for 1 h.")
}

func TestAVanishedReportIsNoRecovery(t *testing.T) {
	h := newHome(t, outageAfter)
	h.silent["patch-7"], h.silent["patch-1"] = at("2:00"), at("2:55")
	h.runUntil("3:00")
	h.noReports, h.health["server/s1"], h.health["gateway/gw-1"] = true, "unreachable", "not attached to s1"
	h.runUntil("4:00")
	h.noReports = false
	clear(h.health)
	delete(h.silent, "patch-1")
	h.runUntil("5:00")
	h.expect("02:15 No heartbeat at gw-1 patch-7",
		"03:15 No contact with gateway gw-1, so its residents are not watched. Check its power, then its network. There is a fault of server s1. Tell the operator.")
}

func TestOtherStraps(t *testing.T) {
	for name, tt := range map[string]struct {
		strap gateway.PatchState
		want  []string
	}{
		"it has never sent":       {gateway.PatchState{Patch: "patch-2", State: "running"}, []string{"01:18 No heartbeat at gw-1 patch-2 for 15 min."}},
		"none is assigned":        {gateway.PatchState{State: "no patch"}, []string{"01:18 No heartbeat at gw-1 (a resident without a strap)"}},
		"its id is the pseudonym": {gateway.PatchState{Patch: "strap-P-0002", State: "running"}, []string{"01:18 No heartbeat at gw-1 (see the page Ward)"}},
		"its patient has moved":   {gateway.PatchState{Patch: "patch-2", State: "waiting"}, nil},
		"its patient is omitted":  {gateway.PatchState{Patch: "patch-2", State: gateway.OmittedPrefix + "p-0002"}, []string{"01:18 The heartbeats of gw-1 patch-2 are missing"}},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHome(t, outageAfter)
			tt.strap.Patient = "p-0002"
			h.straps, h.silent[tt.strap.Patch] = append(h.straps, tt.strap), time.Time{}
			h.runUntil("3:00")
			h.expect(tt.want...)
		})
	}
}

func TestALowBatteryWaitsForTheSummary(t *testing.T) {
	h := newHome(t, outageAfter)
	h.straps = append(h.straps, gateway.PatchState{Patient: "p-0003", Patch: "patch-3", State: "running"})
	h.straps[0].Battery, h.silent["patch-7"], h.silent["patch-3"] = new(9), at("6:00"), at("3:00")
	h.runUntil("4:00")
	h.straps = slices.Delete(h.straps, 2, 3) // a discharge
	h.runUntil("9:00")
	h.expect("03:15 No heartbeat", "06:15 No heartbeat",
		"08:00 Daily summary. Heartbeats come from 1 strap. Charge or change the battery of gw-1 patch-1 today. No heartbeat at gw-1 patch-7 for 2 h.")
}
