package ward

import (
	"strings"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/wardsim"
)

// TestWardShowsAGatewaysFault checks that an attached gateway with a fault is not blamed on its
// power or network.
func TestWardShowsAGatewaysFault(t *testing.T) {
	p := wardOf(wardsim.Judge(&health.Cluster{Nodes: []health.Node{{Path: "gateway/gw-2", Role: "gateway", Health: "wrong clock: 5 h behind the cluster",
		Remedy: "set the clock", Detail: map[string]string{"attached_to": "s2"}}}}, nil, nil, time.Time{}), nil, time.Time{})
	if len(p.Needs) != 1 || p.Gateways[0].OK || !strings.Contains(p.Needs[0].Title, "wrong clock") || !strings.Contains(p.Needs[0].Text, "set the clock") {
		t.Errorf("needs = %+v, gateways = %+v; want the fault and its remedy", p.Needs, p.Gateways)
	}
}
