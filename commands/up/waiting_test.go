package up

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain"
	"statnet/config"
	"statnet/roles/node/health"
	"statnet/test/must"
	"statnet/wire"
)

func TestALongWaitIsShownLessAndLessOften(t *testing.T) {
	for wait, want := range map[time.Duration]int{4 * time.Second: 0, 6 * time.Second: 1, time.Minute: 4, 24 * time.Hour: 15} {
		synctest.Test(t, func(t *testing.T) {
			var said strings.Builder
			must.OK(t, (&console{err: &said}).await(t.Context(), "a leader", func() error {
				time.Sleep(wait)
				return nil
			}))
			must.Equal(t, strings.Count(said.String(), "waiting for a leader ("), want)
		})
	}
}

func TestUpNamesTheNodesThatAreStillStarting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var starting startingNodes
		v1, gw1 := starting.add(localNode{id: "v1", path: "verifier/v1"}), starting.add(localNode{id: "gw-1", path: "gateway/gw-1"})
		var said strings.Builder
		began := time.Now()
		stop := (&console{err: &said}).showWait(t.Context(), func(context.Context) string {
			if time.Since(began) < 15*time.Second {
				return starting.describe(&health.Cluster{})
			}
			return starting.describe(&health.Cluster{Nodes: []health.Node{{Path: "gateway/gw-1", Role: config.RoleGateway, Health: "importing its history, 37 % done"}}})
		})
		time.Sleep(17 * time.Second)
		v1()
		v1() // it has ended, and started again
		time.Sleep(10 * time.Second)
		gw1()
		starting.done.Wait()
		time.Sleep(time.Minute)
		stop()
		must.Equal(t, said.String(), `waiting for v1, gw-1 to start (5s)
waiting for v1, gw-1 to start (10s)
waiting for v1 to start; gw-1, which is importing its history, 37 % done (15s)
waiting for gw-1, which is importing its history, 37 % done (20s)
`)
	})
}

func TestUpNamesAHoldOnceWhileItWaits(t *testing.T) {
	for lasts, want := range map[time.Duration]int{0: 0, holdGrace - time.Second: 0, holdGrace + time.Second: 1, time.Hour: 1} {
		synctest.Test(t, func(t *testing.T) {
			var said strings.Builder
			began := time.Now()
			stop := watchHold(t.Context(), func(context.Context) *health.Cluster {
				if time.Since(began) >= lasts {
					return &health.Cluster{}
				}
				return &health.Cluster{Nodes: []health.Node{{Path: "verifier/v1", Health: wire.HealthClockJumped, Remedy: "start a gateway"}}}
			}, &console{err: &said})
			time.Sleep(time.Hour)
			stop()
			must.Equal(t, strings.Count(said.String(), "verifier/v1 "+wire.HealthClockJumped+"\n  start a gateway"), want)
		})
	}
}

func TestAStuckStartQuotesTheNodesWarnings(t *testing.T) {
	for command, want := range map[string]int{"server": 3, "gateway": 0} {
		synctest.Test(t, func(t *testing.T) {
			var said strings.Builder
			var starting startingNodes
			defer starting.add(localNode{command: command})()
			stop := starting.explainDelay(t.Context(), func() string { return "; v2: disk_low" }, &console{err: &said})
			time.Sleep(5 * longStart)
			stop()
			must.Equal(t, strings.Count(said.String(), "have not started yet; v2: disk_low"), want)
		})
	}
}

func TestUpNamesAFullDisk(t *testing.T) {
	var said strings.Builder
	full := health.Node{Path: "verifier/v2", Health: chain.DiskNearlyFull, Remedy: "free disk space"}
	must.Equal(t, warnOfHold(&health.Cluster{Nodes: []health.Node{full}}, &console{err: &said}), true)
	must.Contains(t, said.String(), "verifier/v2 stores no keys or answers: "+chain.DiskNearlyFull+"\n  free disk space")
}

func TestAGatewayThatWaitsForItsRestoreIsExplained(t *testing.T) {
	for state, want := range map[string]int{"not attached to s2": 3, "importing its history, 37 % done": 0} {
		synctest.Test(t, func(t *testing.T) {
			var said strings.Builder
			var starting startingNodes
			defer starting.add(localNode{command: config.RoleGateway, path: "gateway/gw-b"})()
			starting.describe(&health.Cluster{Nodes: []health.Node{{Path: "gateway/gw-b", Health: state}}})
			stop := starting.explainDelay(t.Context(), func() string { return "; gw-b: too few verifiers answer" }, &console{err: &said})
			time.Sleep(5 * longStart)
			stop()
			must.Equal(t, strings.Count(said.String(), "too few verifiers answer"), want)
		})
	}
}
