package network

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// runs waits until a launched node is ready.
func runs(t *testing.T, id string, started <-chan error) {
	t.Helper()
	select {
	case err := <-started:
		if err != nil {
			t.Fatalf("%s: %v", id, err)
		}
	case <-time.After(time.Minute):
		t.Fatalf("%s is not ready", id)
	}
}

// TestAVerifierIsReplaced adds v5 to four verifiers and removes v1, which is how a node that lost its
// data is replaced, then exchanges v3's cosigning key. A query must succeed at every stage, even when
// it needs the new verifier's vote.
func TestAVerifierIsReplaced(t *testing.T) {
	n := long(t, Options{Patients: 9})
	change := func(name string, by []string, args ...string) {
		t.Helper()
		mustRun(t, append(n.On("op-1", "roster", "propose", "--force", "--out", n.File(name)), args...)...)
		for i, v := range by {
			out := mustRun(t, n.On(v, "roster", "approve", n.File(name), "--yes")...)
			if last := i == len(by)-1; last != strings.Contains(out, "on the ledger") {
				t.Fatalf("approval %d of %d printed %s", i+1, len(by), out)
			}
		}
	}
	answered(t, n, 3)

	v5 := n.AddVerifier("v5")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	started := n.Launch(ctx, "v5")
	testkit.Eventually(t, "v5 waits", func() bool { return strings.Contains(n.Logs("v5"), "not enrolled yet, waiting") })
	fails(t, cli.Refused, "2q > n+f", n.On("op-1", "roster", "propose", "--add-verifier", v5.Proposal(), "--out", n.File("few.json"))...)
	change("add.json", []string{"v1", "v2", "v3"}, "--add-verifier", v5.Proposal(), "--quorum", "4")
	answered(t, n, 3) // four old ones are enough for a quorum of four
	runs(t, "v5", started)
	if out := mustRun(t, n.On("op-1", "ledger", "verify")...); !strings.Contains(out, "at least 4 of 5 verifiers") {
		t.Errorf("ledger verify printed %s", out)
	}

	n.Kill("v1")
	answered(t, n, 3) // v5 votes and signs, or there would be no quorum
	change("remove.json", []string{"v2", "v3", "v4", "v5"}, "--remove-verifier", "v1", "--quorum", "3")
	answered(t, n, 3)

	// A process that knows cluster.yaml only finds its way; one that was away, too;
	// the new verifier starts again from its own ledger.
	n.Kill("gw-1", "v5")
	n.Run("gw-1")
	n.Run("v5")
	if out := mustRun(t, n.On("op-1", "ledger", "verify")...); !strings.Contains(out, "OK") {
		t.Errorf("ledger verify printed %s", out)
	}
	answered(t, n, 3)

	change("key.json", []string{"v2", "v4", "v5"}, "--cosign-key", "v3="+nextCosignKey(t, n, "v3"))
	answered(t, n, 3)
	n.Kill("v2")
	answered(t, n, 3) // v3 counts by its new key
}

// TestAGatewayJoins admits a gateway by a ROSTER and assigns it a patient by a POLICY. A later query
// that covers the patient must include the patient's heartbeats.
func TestAGatewayJoins(t *testing.T) {
	n := long(t, Options{Patients: 6, Queriers: []string{"dr-a", "dr-b"}})
	with := func(args ...string) []string { return n.On("op-1", args...) }
	gw := n.AddGateway("gw-9", "p-0010")
	started := n.Launch(t.Context(), "gw-9")
	fails(t, cli.NotAuthorised, "not enrolled: gateway/gw-9", "status", "--config", n.Config("gw-9"))
	mustRun(t, with("roster", "propose", "--add", gw.Proposal(), "--out", n.File("gw.json"))...)
	mustRun(t, with("roster", "approve", n.File("gw.json"), "--yes")...)
	runs(t, "gw-9", started)
	if logs := n.Logs("gw-9"); !strings.Contains(logs, "patch waits") || strings.Contains(logs, "file read") {
		t.Fatalf("gw-9 must not record a patient whom no POLICY gives it; its log:\n%s", logs)
	}

	all := "p-0010"
	for _, g := range n.Cluster.Gateways {
		all += ", " + strings.Join(g.Patients, ", ")
	}
	document := fmt.Sprintf("version: 1\ngateways:\n  - {id: gw-9, server: s2, patients: [p-0010]}\ncohorts:\n  - {id: larger, patients: [%s]}\npolicy:\n"+ // in an existing cohort the patient would be a new member
		"  - {querier: dr-b, statistics: [mean], signals: [rr], cohorts: [larger], min_cohort: 3, purpose: clinical}\n", all)
	testkit.Write(t, n.File("policy.yaml"), document)
	key := filepath.Join(filepath.Dir(n.Dir("op-1")), provision.OfficerKey)
	mustRun(t, with("policy", "propose", "--document", n.File("policy.yaml"), "--out", n.File("policy.json"))...)
	mustRun(t, with("policy", "approve", n.File("policy.json"), "--key", key, "--officer", "dpo-1", "--yes")...)
	testkit.Eventually(t, "gw-9 has imported the recording", func() bool { return strings.Contains(n.Logs("gw-9"), "patch complete") })

	a, err := n.AskAs(t.Context(), "dr-b", n.Request(stat.Mean, stat.RR))
	must.OK(t, err)
	check(t, n, a, "gw-1", "gw-2", "gw-3", "gw-9")
}
