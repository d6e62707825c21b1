package health

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/roles/node/clock"
	"statnet/roles/node/nodestate"
	"statnet/test/must"
	"statnet/wire"
)

func TestOnlyAServerThatStaysBehindLags(t *testing.T) {
	const never, lags = time.Hour, "lags behind the verifiers by 3 records"
	ahead := []int{103, 103, 103, 103}
	for name, tt := range map[string]struct {
		cosigned []int         // by verifier; the server has 100 records
		health   string        // as the server reports it
		fetches  time.Duration // after which it has 103
		err      error
		want     string
		waits    time.Duration
	}{
		"the newest records are not cosigned": {[]int{100, 100, 100, 100}, nodestate.OKText, never, nil, nodestate.OKText, 0},
		"it is a moment behind":               {ahead, nodestate.OKText, time.Millisecond, nil, nodestate.OKText, lagPause},
		"it catches up just in time":          {ahead, nodestate.OKText, 9 * time.Second, nil, nodestate.OKText, 9 * time.Second},
		"it catches up too late":              {ahead, nodestate.OKText, 11 * time.Second, nil, lags, lagTime},
		"it stops responding":                 {ahead, nodestate.OKText, 0, errors.New("connection refused"), lags, lagTime},
		"one verifier exaggerates":            {[]int{100, 900, 100, 100}, nodestate.OKText, never, nil, nodestate.OKText, 0},
		"two verifiers are behind too":        {[]int{103, 7, 100, 103}, nodestate.OKText, never, nil, lags, lagTime},
		"one verifier responds":               {[]int{103}, nodestate.OKText, never, nil, lags, lagTime},
		"no verifier responds":                {nil, nodestate.OKText, never, nil, nodestate.OKText, 0},
		"its old ledger names an old key":     {ahead, "has no key share of generation 1", never, nil, lags, lagTime},
		"its fault ends with its lag":         {ahead, "has no key share of generation 1", time.Second, nil, nodestate.OKText, time.Second},
		"its build is too old":                {ahead, wire.HealthTooNew, never, nil, wire.HealthTooNew, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &Cluster{Nodes: []Node{{Path: "server/s2", Role: config.RoleServer, Health: tt.health, LedgerSize: 100}}}
				for i, size := range tt.cosigned {
					c.Nodes = append(c.Nodes, Node{Path: fmt.Sprint("verifier/v", i), Role: config.RoleVerifier, Health: nodestate.OKText,
						LedgerSize: 110, Detail: map[string]string{"cosigned": fmt.Sprint(size)}})
				}
				start := time.Now()
				c.markLaggingServers(t.Context(), 1, func(context.Context, string) (wire.NodeStatus, error) {
					if time.Since(start) < tt.fetches {
						return wire.NodeStatus{LedgerSize: 100, Health: tt.health}, tt.err
					}
					return wire.NodeStatus{LedgerSize: 103, Health: nodestate.OKText}, tt.err
				})
				must.Equal(t, c.Nodes[0].Health, tt.want)
				must.Equal(t, time.Since(start), tt.waits)
				must.ContainsIf(t, strings.Join(c.notes(), "\n"), "nodes are healthy", tt.want == nodestate.OKText)
				must.ContainsIf(t, c.Nodes[0].Remedy, "reaches the verifiers", tt.want == lags)
			})
		})
	}
}

func TestAServerThatIsOutOfTouchHasALag(t *testing.T) {
	c := &Cluster{Nodes: []Node{
		{Path: "verifier/v1", Role: config.RoleVerifier, Health: nodestate.OKText, Detail: map[string]string{"cosigned": "400"}},
		{Path: "server/s1", Role: config.RoleServer, Health: clock.HealthStale, LedgerSize: 170}}}
	c.markLaggingServers(t.Context(), 0, nil)
	must.Equal(t, c.Nodes[1].Lag, 230)
	must.Equal(t, c.Nodes[1].Health, clock.HealthStale)
}
