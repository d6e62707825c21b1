package up

import (
	"strings"
	"testing"
	"testing/synctest"

	"statnet/chain/samples"
	"statnet/config"
	"statnet/roles/node/health"
	"statnet/roles/node/nodestate"
	"statnet/test/must"
)

func TestUpSaysHowFarTheGatewaysAre(t *testing.T) {
	var (
		away      = health.Node{Health: "not attached to s1"}
		importing = health.Node{Health: "importing its history, 37 % done"}
		proving   = health.Node{Health: "ok", CatchingUp: &samples.Pace{Behind: 2400}}
		current   = health.Node{Health: "ok"}
	)
	const imports, proves = "gateway/gw-1 is importing its history, 37 % done\n", "gateway/gw-1 is catching up, 40 min behind\n"
	for name, tt := range map[string]struct {
		areStarting bool
		states      []health.Node
		said        string
		caughtUp    bool
	}{
		"a trial":                 {true, []health.Node{away, importing, importing, proving, current}, imports + proves, true},
		"a trial without backlog": {true, []health.Node{current}, "", true},
		"after an outage":         {false, []health.Node{proving, current}, proves, true},
		"without a backlog":       {false, []health.Node{current}, "", false},
		"with a gateway offline":  {false, []health.Node{away}, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				left := tt.states
				poll := func() *health.Cluster {
					n := left[0]
					n.Path, n.Role, left = "gateway/gw-1", config.RoleGateway, left[1:]
					return &health.Cluster{Nodes: []health.Node{n}}
				}
				var said strings.Builder
				caughtUp, lost := followBacklog(t.Context(), poll, never, tt.areStarting, &console{out: &said, err: &said})
				must.Equal(t, caughtUp, tt.caughtUp)
				must.Equal(t, len(lost), 0)
				must.Equal(t, said.String(), tt.said)
				must.Equal(t, len(left), 0)
			})
		})
	}
}

func TestUpWarnsOnceOfLostImportsAndDoesNotWaitForThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		others := []string{"not attached to s1", "ok"}
		poll := func() *health.Cluster {
			other := others[0]
			others = others[1:]
			return &health.Cluster{Nodes: []health.Node{
				{Path: "gateway/gw-1", Role: config.RoleGateway, Health: other},
				{Path: "gateway/gw-2", Role: config.RoleGateway, Health: nodestate.LostImportsText}}}
		}
		var said strings.Builder
		isDone, lost := followBacklog(t.Context(), poll, never, true, &console{out: &said, err: &said})
		must.Equal(t, isDone, true)
		must.Equal(t, lost, []string{"gw-2"})
		must.Equal(t, strings.Count(said.String(), "gateway/gw-2 has lost gateway.db"), 1)
		must.Contains(t, said.String(), "statnet restore FILE")
	})
}

func never() bool { return false }

func TestUpHasNotCaughtUpWhileAFileIsRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left := 3
		isDone, _ := followBacklog(t.Context(), func() *health.Cluster { return &health.Cluster{} }, func() bool { left--; return left > 0 }, true, quiet())
		must.Equal(t, isDone, true)
		must.Equal(t, left, 0)
	})
}
