package health

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/node"
	"statnet/test/must"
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

// waitingCluster returns the status while v2 awaits some nodes for a version that this build does
// not know. The server shows both gateways with the ledger's version.
func waitingCluster(awaited node.Awaited) *Cluster {
	c := &config.Cluster{Verifiers: []config.Verifier{{ID: "v1"}, {ID: "v2"}}, Servers: []config.Server{{ID: "s1"}},
		Gateways: []config.Gateway{{ID: "gw-1", Server: "s1"}, {ID: "gw-2", Server: "s1"}}}
	active, newer := fmt.Sprint(fsm.Version), fmt.Sprint(fsm.Version+1)
	detail := map[string]string{wire.ProtocolActive: active, wire.ProtocolKnown: newer}
	awaited.AddTo(detail)
	return summarise(c, map[string]response{
		"verifier/v1": says(9, map[string]string{wire.ProtocolActive: active, wire.ProtocolKnown: newer}),
		"verifier/v2": says(9, detail),
		"server/s1": {NodeStatus: wire.NodeStatus{Health: "ok", Attached: []string{"gw-1", "gw-2"},
			Detail: map[string]string{wire.ProtocolKnown: newer, "rules_known gw-1": active, "rules_known gw-2": active}}},
	})
}

func TestAnOlderBuildLeavesGatewaysToTheVerifiers(t *testing.T) {
	must.Equal(t, waitingCluster(node.Awaited{TooOld: []string{"gateway/gw-2"}}).TooOld, []string{"gateway/gw-2"})
}

func TestTheStatusSaysWhatEndsAWait(t *testing.T) {
	must.Contains(t, waitingCluster(node.Awaited{TooOld: []string{"operator/op-1"}}).Waits, "once her older services have stopped and")
	must.Contains(t, waitingCluster(node.Awaited{Unheard: []string{"querier/watch"}}).Waits, "(not reached: v2). Remove a retired watch from the roster.")
	must.Lacks(t, waitingCluster(node.Awaited{Unheard: []string{"server/s1"}}).Waits, "Remove")

	interrupted := node.Awaited{Interrupted: []string{"operator/op-1"}, Until: time.Date(2027, 1, 4, 12, 40, 5, 0, time.UTC)}
	must.HasSuffix(t, waitingCluster(interrupted).Waits, "; an older service may reconnect until 12:40:05 UTC: op-1. This wait pauses no query, and ends by itself.")
}

func TestTheVerifierThatWaitsLongestDecides(t *testing.T) {
	c := &config.Cluster{Verifiers: []config.Verifier{{ID: "v1"}, {ID: "v2"}}}
	verifier := func(awaited node.Awaited) response {
		detail := map[string]string{wire.ProtocolActive: fmt.Sprint(fsm.Version), wire.ProtocolKnown: fmt.Sprint(fsm.Version + 1)}
		awaited.AddTo(detail)
		return says(9, detail)
	}
	paths, noon := []string{"operator/op-1"}, time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	longestFirst := []node.Awaited{{TooOld: paths}, {Unheard: paths}, {Interrupted: paths, Until: noon.Add(time.Minute)}, {Interrupted: paths, Until: noon}}
	for i, longer := range longestFirst {
		for _, shorter := range longestFirst[i+1:] {
			for _, order := range [][2]node.Awaited{{longer, shorter}, {shorter, longer}} {
				got := summarise(c, map[string]response{"verifier/v1": verifier(order[0]), "verifier/v2": verifier(order[1])})
				must.Contains(t, got.Waits, longer.Describe(fsm.Version+1))
			}
		}
	}
}
