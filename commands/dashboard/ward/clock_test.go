package ward

import (
	"testing"
	"time"

	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/test/must"
	"statnet/test/wardsim"
)

func TestWardSaysThatAGatewayWithAClockConflictRecordsNothing(t *testing.T) {
	now := time.Date(2027, 4, 9, 5, 20, 0, 0, time.UTC)
	conflict := clock.Conflict{Gateway: now.Add(-3 * time.Hour), Server: now}
	c := &health.Cluster{Nodes: []health.Node{{Path: "gateway/gw-1", Role: "gateway", Health: conflict.Health(), Remedy: "set the clock",
		Detail: map[string]string{"attached_to": "s1"}}}}
	p := wardOf(wardsim.Judge(c, map[string][]string{"gw-1": {"p-0001"}}, nil, now), nil, now)
	must.Equal(t, p.Needs, []need{{"Gateway gw-1: " + conflict.Health() + ".",
		"These residents are not recorded: p-0001. It has power and network. For the operator: set the clock."}})
}
