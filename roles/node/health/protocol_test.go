package health

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/wire"
)

// TestOlderBuildsAreNamed checks the status around a ledger upgrade. Before it, older nodes still
// work and an updated gateway is not ok. Afterwards an older gateway is not ok, and an older
// server, which has exited, is known from a verifier's report.
func TestOlderBuildsAreNamed(t *testing.T) {
	c := &config.Cluster{Verifiers: []config.Verifier{{ID: "v1"}}, Servers: []config.Server{{ID: "s1"}, {ID: "s2"}, {ID: "s3"}},
		Gateways: []config.Gateway{{ID: "gw-1", Server: "s1"}, {ID: "gw-2", Server: "s1"}}}
	newest, older := fmt.Sprint(fsm.Version), fmt.Sprint(fsm.OldestServed-1)
	for _, tt := range []struct{ protocol, waits, updated, gateway string }{{older, "they wait", wire.HealthTooNew, "ok"}, {newest, "", "ok", wire.HealthTooOld}} {
		away := response{err: errors.New("connection refused")}
		got := summarise(c, map[string]response{
			"verifier/v1": says(9, map[string]string{wire.ProtocolActive: tt.protocol, wire.ProtocolKnown: newest, wire.ProtocolWait: tt.waits,
				"rules_known server/s1": "0", "rules_known server/s2": "0"}), // s1 was updated since
			"server/s1": {NodeStatus: wire.NodeStatus{Health: "ok", Attached: []string{"gw-1", "gw-2"},
				Detail: map[string]string{wire.ProtocolKnown: newest, "rules_known gw-1": newest, "rules_known gw-2": older}}},
			"server/s2": away, "server/s3": away,
		})
		want := fmt.Sprintf("too old for protocol version %d: server/s2, gateway/gw-2", fsm.Version)
		if notes := got.notes(); !slices.ContainsFunc(notes, func(note string) bool { return strings.HasSuffix(note, want) }) {
			t.Errorf("rules %s: notes %q, want %q", tt.protocol, notes, want)
		}
		if gw1, gw2 := got.Nodes[4].Health, got.Nodes[5].Health; !strings.HasPrefix(gw1, tt.updated) || !strings.HasPrefix(gw2, tt.gateway) {
			t.Errorf("rules %s: gateways are %q and %q, want %q and %q", tt.protocol, gw1, gw2, tt.updated, tt.gateway)
		}
		if remedy := got.firstRemedy(); !strings.HasPrefix(remedy, "install the newest statnet on the machine of s2") {
			t.Errorf("rules %s: remedy %q, want the update of s2", tt.protocol, remedy)
		}
	}
}
