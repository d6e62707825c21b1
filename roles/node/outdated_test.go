package node

import (
	"fmt"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/wire"
)

// TestOlderBuilds are known by their own status, by their server's, or by a verifier's report.
// Silence alone does not make a node old.
func TestOlderBuilds(t *testing.T) {
	var members []config.Member
	for _, path := range strings.Fields("verifier/v1 verifier/v2 verifier/v3 server/s1 server/s2 gateway/gw-1 gateway/gw-2 gateway/gw-3") {
		role, id, _ := strings.Cut(path, "/")
		members = append(members, config.Member{Role: role, ID: id})
	}
	newest, older := fmt.Sprint(fsm.Version), fmt.Sprint(fsm.OldestServed-1)
	got := ListIDs(olderBuilds(members, []wire.NodeStatus{
		{Path: "verifier/v1", Detail: map[string]string{"rules_known": newest, "rules_known server/s2": "0", "rules_known gateway/gw-1": "0"}},
		{Path: "verifier/v2"}, // of the first release
		{},                    // v3 is silent
		{Path: "server/s1", Attached: []string{"gw-1", "gw-2"}, Detail: map[string]string{"rules_known": newest, "rules_known gw-1": newest, "rules_known gw-2": older}},
	}))
	if want := "v2, s2, gw-2"; got != want {
		t.Errorf("older builds = %q, want %q", got, want)
	}
}

// TestOnlyBuildsOlderThanTheLedgerAreBlamed checks that a failed query does not name a node that
// still serves the ledger.
func TestOnlyBuildsOlderThanTheLedgerAreBlamed(t *testing.T) {
	members := []config.Member{{Role: config.RoleServer, ID: "s1"}}
	for active, want := range map[int]string{fsm.OldestServed - 1: "", fsm.OldestServed: "", fsm.OldestServed + 1: "s1"} {
		got := ListIDs(olderBuilds(members, []wire.NodeStatus{
			{Path: "verifier/v1", Detail: map[string]string{wire.ProtocolActive: fmt.Sprint(active)}},
			{Path: "server/s1", Detail: map[string]string{wire.ProtocolKnown: fmt.Sprint(fsm.OldestServed)}},
		}))
		if got != want {
			t.Errorf("ledger of version %d: older builds = %q, want %q", active, got, want)
		}
	}
}

// TestALongListOfIDsIsCut checks that a long list is truncated to fit into an error message.
func TestALongListOfIDsIsCut(t *testing.T) {
	all := strings.Repeat("gw, ", maxListed-1) + "gw"
	for n, want := range map[int]string{maxListed: all, maxListed + 1: all + " and 1 more"} {
		if got := ListIDs(strings.Fields(strings.Repeat("gw ", n))); got != want {
			t.Errorf("%d ids: %q, want %q", n, got, want)
		}
	}
}
