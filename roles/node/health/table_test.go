package health

import (
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/roles/node/nodestate"
	"statnet/test/must"
	"statnet/test/testkit"
)

// sampleCluster has a lagging verifier, an unreachable server and a detail from a newer build.
func sampleCluster() *Cluster {
	verifier := func(id, raft string, size uint64, left string) Node {
		return Node{Path: "verifier/" + id, Role: "verifier", Health: "ok", LedgerSize: size, Raft: raft, Detail: map[string]string{
			"leader": "v2", "cosigned": "40", "samples_undecided": "0", "ledger_time": "2026-12-22T12:01:07Z", "open_queries": "0",
			"key_epoch": "1", "openings_left": left, "proof_system": "none",
		}}
	}
	patients := Census{IsCurrent: true, isReader: true, Judged: []Patient{
		{ID: "p-0001", Gateway: "gw-1", Condition: Recorded},
		{ID: "p-0002", Gateway: "gw-1", Condition: Silent, Cause: "no heartbeat for 38 min (connected)"},
	}}
	return &Cluster{Name: "ward.example", Digest: strings.Repeat("ab", 32), FaultModel: "byzantine f=1, not live", Protocol: 6, Newest: 6, Proofs: "full", Keys: insecureKeys, Patients: patients, Nodes: []Node{
		verifier("v1", "Follower", 40, "254"),
		verifier("v2", "Leader", 41, "253"),
		{Path: "server/s1", Role: "server", Health: "ok", LedgerSize: 40, Detail: map[string]string{"key_epoch": "1", "openings_left_here": "253", "new": "2", "empty": ""}},
		{Path: "server/s2", Role: "server", Health: nodestate.UnreachableText, Remedy: "start it"},
		{Path: "gateway/gw-1", Role: "gateway", Health: "ok", Committed: "2026-12-22T12:00:00Z", Detail: map[string]string{"attached_to": "s1", "synthetic_patients": "3"}},
	}}
}

func TestPrint(t *testing.T) {
	for format, file := range map[cli.Format]string{cli.Table: "status.txt", cli.CSV: "status.csv"} {
		t.Run(string(format), func(t *testing.T) {
			var out strings.Builder
			must.OK(t, sampleCluster().Print(&out, format))
			testkit.Golden(t, "testdata/"+file, out.String())
		})
	}
}

func TestHealthyNodesSayNothingAboutThePatients(t *testing.T) {
	c := &Cluster{Protocol: 6, Newest: 6, Nodes: []Node{{Path: "verifier/v1", Health: "ok"}, {Path: "server/s1", Health: "ok"}}}
	must.Equal(t, c.notes(), []string{"", "All 2 nodes are healthy.", "No patient was judged."})
}

func TestTheVersionIsUpToDateOnlyIfNothingIsPending(t *testing.T) {
	for _, c := range []*Cluster{{Protocol: 5, Newest: 6}, {Protocol: 5, Newest: 5, TooOld: []string{"server/s1"}}, {Protocol: 5, Newest: 5, Waits: "too old: v3"}} {
		must.Equal(t, c.protocolVersion(), "5")
	}
	must.Equal(t, (&Cluster{Protocol: 5, Newest: 5}).protocolVersion(), "5, up to date")
}
