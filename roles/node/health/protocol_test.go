package health

import (
	"fmt"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/test/must"
	"statnet/wire"
)

// withBuilds returns the status of a cluster in which only v2 and gw-2 may have an older build.
func withBuilds(ledger, v2, gw2 int) *Cluster {
	c := &config.Cluster{
		Verifiers: []config.Verifier{{ID: "v1"}, {ID: "v2"}},
		Servers:   []config.Server{{ID: "s1"}},
		Gateways:  []config.Gateway{{ID: "gw-1", Server: "s1"}, {ID: "gw-2", Server: "s1"}},
	}
	knowing := func(protocol int) response {
		return says(9, map[string]string{wire.ProtocolActive: fmt.Sprint(ledger), wire.ProtocolKnown: fmt.Sprint(protocol)})
	}
	server := knowing(fsm.Version)
	server.Role, server.Attached = config.RoleServer, []string{"gw-1", "gw-2"}
	server.Detail[wire.ProtocolKnown+" gw-1"] = fmt.Sprint(fsm.Version)
	server.Detail[wire.ProtocolKnown+" gw-2"] = fmt.Sprint(gw2)
	return summarise(c, map[string]response{"verifier/v1": knowing(fsm.Version), "verifier/v2": knowing(v2), "server/s1": server})
}

func TestStatusNamesTheNodesToUpdate(t *testing.T) {
	const older = fsm.Version - 1
	all := withBuilds(fsm.Version, fsm.Version, fsm.Version)
	must.Equal(t, all.Healthy(), true)
	must.Equal(t, all.protocolNote(), "")

	before := withBuilds(older, older, older)
	must.HasSuffix(t, before.protocolNote(), fmt.Sprintf("too old for protocol version %d: verifier/v2, gateway/gw-2", fsm.Version))

	left := withBuilds(fsm.Version, older, fsm.Version)
	left.Nodes[1].Health = "no leader"
	must.Equal(t, left.firstRemedy(), "install the newest statnet on the machine of v2, and restart it")

	for _, gateway := range []int{older, 0} { // releases up to 0.3 name no version in their calls
		after := withBuilds(fsm.Version, fsm.Version, gateway)
		must.Equal(t, after.listUnhealthy(), "gateway/gw-2 "+wire.GatewayTooOld)
		must.Equal(t, strings.HasPrefix(after.firstRemedy(), "install the verifiers' build of statnet on the machine of gw-2"), true)
	}
}
