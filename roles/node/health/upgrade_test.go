package health

import (
	"errors"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
	"statnet/test/must"
	"statnet/wire"
)

// TestAWaitingUpgradeIsHealthy checks that the status names what any verifier awaits, and reports
// no fault.
func TestAWaitingUpgradeIsHealthy(t *testing.T) {
	c := &config.Cluster{Verifiers: []config.Verifier{{ID: "v1"}, {ID: "v2"}}, Servers: []config.Server{{ID: "s1"}, {ID: "s2"}},
		Gateways: []config.Gateway{{ID: "gw-1", Server: "s1"}, {ID: "gw-2", Server: "s1"}, {ID: "gw-3", Server: "s2"}}}
	verifier := func(awaited node.Awaited) response {
		detail := map[string]string{wire.ProtocolActive: "7", wire.ProtocolKnown: "8", wire.ProtocolWait: awaited.Describe(8)}
		awaited.AddTo(detail)
		return says(9, detail)
	}
	responses := map[string]response{
		"verifier/v1": verifier(node.Awaited{TooOld: []string{"server/s2", "gateway/gw-2"}}),
		"verifier/v2": verifier(node.Awaited{TooOld: []string{"operator/op-1"}, Unheard: []string{"querier/watch"}}),
		"server/s1": {NodeStatus: wire.NodeStatus{Health: "ok", Attached: []string{"gw-1", "gw-2"},
			Detail: map[string]string{wire.ProtocolKnown: "8", "rules_known gw-1": "8", "rules_known gw-2": "7"}}},
		"server/s2": {NodeStatus: wire.NodeStatus{Health: "ok", Attached: []string{"gw-3"}, // which is updated
			Detail: map[string]string{wire.ProtocolKnown: "7", "rules_known gw-3": "7"}}},
	}
	got := summarise(c, responses)
	must.OK(t, got.Err())
	must.Equal(t, got.TooOld, []string{"server/s2", "gateway/gw-2", "operator/op-1"})
	notes := strings.Join(got.notes(), "\n")
	for _, want := range []string{"rules 8 begin when every node is updated; too old: s2, gw-2, op-1; not heard from: watch. ",
		"Install the newest statnet", "reach every verifier", "a removed gateway takes its recordings with it"} {
		if !strings.Contains(notes, want) || !strings.Contains(got.Waits, want) {
			t.Errorf("notes = %q, want %q there and in the JSON", notes, want)
		}
	}

	responses["verifier/v1"] = verifier(node.Awaited{TooOld: []string{"server/s2"}})
	responses["server/s2"] = response{err: errors.New("connection refused")}
	if remedy := summarise(c, responses).firstRemedy(); strings.Contains(remedy, "install") {
		t.Errorf("remedy of a stopped server that can serve the ledger = %q, want its start", remedy)
	}
}

func TestTheStatusNamesTheCeremonyOnceTheLedgerAllowsNewKeys(t *testing.T) {
	const oldKeys = "the proof keys do not support the figures of all intervals: replace them with statnet ceremony run NEW"
	c := &config.Cluster{Verifiers: []config.Verifier{{ID: "v1"}}}
	for name, tt := range map[string]struct {
		protocol, system string
		want             bool
	}{
		"old keys":           {"8", record.ProofRhythm, true},
		"new keys":           {"8", record.ProofAllIntervals, false},
		"no proofs":          {"8", "", false},
		"before the upgrade": {"7", record.ProofRhythm, false},
	} {
		detail := map[string]string{wire.ProtocolActive: tt.protocol, wire.ProtocolKnown: tt.protocol, "proof_system": tt.system}
		got := summarise(c, map[string]response{"verifier/v1": says(9, detail)})
		must.OK(t, got.Err())
		if notes := strings.Join(got.notes(), "\n"); strings.Contains(notes, oldKeys) != tt.want {
			t.Errorf("%s: notes = %q, want the note about old keys: %t", name, notes, tt.want)
		}
	}
}
