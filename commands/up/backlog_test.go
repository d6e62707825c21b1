package up

import (
	"strings"
	"testing"
	"testing/synctest"

	"statnet/chain/samples"
	"statnet/config"
	"statnet/roles/node/health"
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
				must.Equal(t, followBacklog(t.Context(), poll, tt.areStarting, &console{out: &said, err: &said}), tt.caughtUp)
				must.Equal(t, said.String(), tt.said)
				must.Equal(t, len(left), 0)
			})
		})
	}
}
