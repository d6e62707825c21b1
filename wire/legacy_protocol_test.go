package wire

import (
	"testing"

	"statnet/test/must"
)

func TestANewerGatewayIsHiddenFromStrictReleases(t *testing.T) {
	for name, tt := range map[string]struct {
		caller                uint64
		ledger, gateway, want string
	}{
		"0.10 during the wait":     {7, "7", "8", "7"},
		"a newer caller":           {8, "7", "8", "8"},
		"after the upgrade":        {7, "8", "8", "8"},
		"a ledger that is too old": {7, "6", "8", "8"},
		"an older gateway":         {7, "7", "6", "6"},
	} {
		t.Run(name, func(t *testing.T) {
			const key = ProtocolKnown + " gw-1"
			st := NodeStatus{Attached: []string{"gw-1"}, Detail: map[string]string{ProtocolActive: tt.ledger, key: tt.gateway}}
			must.Equal(t, hideNewerGateways(st, tt.caller).Detail[key], tt.want)
		})
	}
}

func TestOnlyANewerServerLearnsAGatewaysNewerVersion(t *testing.T) {
	must.Equal(t, protocolInHello(8), 7)
	must.Equal(t, protocolInHello(6), 6)
	must.Equal(t, protocolOfGateway(protocolInHello(8), 8), 8)
	must.Equal(t, protocolOfGateway(7, 0), 7) // the link of 0.10 names no version in its call
	must.Equal(t, protocolOfGateway(0, 0), 1)
}
