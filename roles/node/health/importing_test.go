package health

import (
	"strings"
	"testing"

	"statnet/config"
	"statnet/wire"
)

// TestImportingGatewayIsNotOK checks the health of a gateway during and after its import, without
// proofs and with them.
func TestImportingGatewayIsNotOK(t *testing.T) {
	c := &config.Cluster{
		Verifiers: []config.Verifier{{ID: "v1"}}, Servers: []config.Server{{ID: "s1"}}, Gateways: []config.Gateway{{ID: "gw-1", Server: "s1"}},
	}
	for name, tt := range map[string]struct{ percent, committed, want string }{
		"at the start":              {"0", "", "importing its history, 0 % done"},
		"before any commitment":     {"37", "never", "importing its history, 37 % done"},
		"after earlier commitments": {"37", "2026-11-20T00:05:00Z", "importing its history, 37 % done"},
		"complete":                  {"", "", "ok"},
	} {
		server := map[string]string{}
		if tt.percent != "" {
			server["importing gw-1"] = tt.percent
		}
		got := summarise(c, map[string]response{
			"verifier/v1": {NodeStatus: wire.NodeStatus{Role: "verifier", Health: "ok", Detail: map[string]string{"committed gw-1": tt.committed}}},
			"server/s1":   {NodeStatus: wire.NodeStatus{Role: "server", Health: "ok", Attached: []string{"gw-1"}, Detail: server}},
		})
		gateway := got.Nodes[2]
		if gateway.Health != tt.want || gateway.Detail["imported_percent"] != tt.percent {
			t.Errorf("%s: health %q, detail %v; want %q and %q percent", name, gateway.Health, gateway.Detail, tt.want, tt.percent)
		}
		if waits := strings.HasPrefix(got.firstRemedy(), "wait for the import of gw-1"); waits != (tt.percent != "") || got.Healthy() == waits {
			t.Errorf("%s: healthy %t, remedy %q", name, got.Healthy(), got.firstRemedy())
		}
	}
}
