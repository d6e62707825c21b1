package notify

import (
	"context"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
	"statnet/test/must"
)

// lendingHome has one resident, and the numbered straps 7 and 8.
type lendingHome struct {
	*simulation
	policy *config.Cluster

	recorded     numbered.Patch // by the gateway, for the resident
	lentSince    time.Time
	silentSince  time.Time // zero while heartbeats come
	battery      *int
	isUnreported bool
}

func newLendingHome(t *testing.T, silence time.Duration) *lendingHome {
	h := &lendingHome{recorded: 7, lentSince: at("0:00"), policy: &config.Cluster{
		Operators: []config.Operator{{ID: "op-1"}}, Gateways: []config.Gateway{{ID: "gw-1", Patients: []string{"p-0001"}}}}}
	h.simulation = simulate(t, &devices{silence: silence, examine: h.examine})
	h.lend(7)
	return h
}

func (h *lendingHome) lend(n numbered.Patch) { must.OK(h.t, numbered.Lend(h.policy, n, "p-0001")) }

// follow makes the gateway begin to record a strap, as it also does when it starts.
func (h *lendingHome) follow(n numbered.Patch) { h.recorded, h.lentSince = n, h.clock }

func (h *lendingHome) examine(context.Context) *health.Cluster {
	var report health.Patches
	for _, n := range []numbered.Patch{7, 8} {
		s := health.PatchState{Patient: n.Label(), Patch: n.Label(), Number: n, State: "waiting: the policy"}
		if n == h.recorded {
			s.Patient, s.State, s.LentSince, s.LastBeat, s.Battery = "p-0001", "connected", h.lentSince, h.clock.Add(-40*second), h.battery
			if !h.silentSince.IsZero() {
				s.LastBeat = earliest(s.LastBeat, h.silentSince)
			}
		}
		report.Patches = append(report.Patches, health.Patch{PatchState: s, Gateway: "gw-1", At: h.clock})
	}
	if h.isUnreported {
		report.Patches = nil
	}
	c := &health.Cluster{Nodes: []health.Node{{Path: "gateway/gw-1", Role: "gateway", Health: "ok", Detail: map[string]string{"attached_to": "s1"}}}}
	c.Judge(health.LastKnownRoster(h.policy, "operator/op-1"), &report, h.clock)
	c.Patients.IsCurrent = true
	return c
}

func TestARestartASwapAndAFreeStrapGiveNoNotice(t *testing.T) {
	h := newLendingHome(t, health.Silence)
	h.runUntil("2:00")
	h.follow(7)
	h.runUntil("3:00")
	h.lend(8)
	h.runUntil("3:01")
	h.follow(8)
	h.runUntil("4:00")
	h.expect()
}

func TestARestartNeitherHidesNorRepeatsASilence(t *testing.T) {
	h := newLendingHome(t, outageAfter)
	h.silentSince = at("2:00")
	h.runUntil("2:10")
	h.follow(7)
	h.runUntil("3:00")
	h.follow(7)
	h.runUntil("4:00")
	h.expect("02:15 No heartbeat at gw-1 strap 7 for 15 min. Check the resident first, then the strap.")
}

func TestASwapIsNoRecovery(t *testing.T) {
	h := newLendingHome(t, outageAfter)
	h.silentSince = at("2:00")
	h.runUntil("2:30")
	h.lend(8)
	h.runUntil("2:31")
	h.follow(8)
	h.restart()
	h.runUntil("8:01")
	h.expect("02:15 No heartbeat at gw-1 strap 7 for 15 min.", "02:45 No heartbeat at gw-1 strap 8 for 45 min.",
		"08:00 Daily summary. Heartbeats come from 0 straps. No heartbeat at gw-1 strap 8 for 6 h.")
}

func TestASwapDelaysNoFirstNotice(t *testing.T) {
	h := newLendingHome(t, outageAfter)
	h.silentSince = at("2:00")
	h.runUntil("2:10")
	h.lend(8)
	h.follow(8)
	h.runUntil("3:00")
	h.expect("02:15 No heartbeat at gw-1 strap 8 for 15 min.")
}

func TestAWaitingNoticeNamesThePresentStrap(t *testing.T) {
	h := newLendingHome(t, outageAfter)
	h.silentSince = at("2:00")
	h.runUntil("2:10")
	h.isUnreported = true
	h.restart()
	h.lend(8)
	h.runUntil("2:20")
	h.expect("02:15 No heartbeat at gw-1 strap 8 for 15 min.")
}

func TestAnUnconfirmedSwapGivesOneNotice(t *testing.T) {
	h := newLendingHome(t, outageAfter)
	h.battery = new(5)
	h.runUntil("2:00")
	h.lend(8)
	h.runUntil("8:01")
	h.expect("02:15 It is unknown whether heartbeats come from gw-1 strap 8. Check the resident, and tell the operator.",
		"08:00 Daily summary. Heartbeats come from 0 straps. Charge or change the battery of gw-1 strap 7 today.")
}

func TestANoticeDoesNotGuessBetweenTwoStraps(t *testing.T) {
	must.Equal(t, nameStrap(health.Patient{Gateway: "gw-1", Obstacle: health.InDoubt}), "gw-1 (see the page Ward)")
}
