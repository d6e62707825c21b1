//go:build e2e

package network

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAServerIsReplaced destroys s1, which deals two sub-keys and serves gw-1, and replaces it by s4
// while every other node keeps running. Then s4 restarts and a verifier rebuilds its ledger.
// In a long run the cluster has proofs.
func TestAServerIsReplaced(t *testing.T) {
	t.Parallel()
	opt := Options{Gateways: 2, Patients: 4}
	if level.Long {
		opt.Proofs, opt.Timeout = testKeys(t), 3*time.Minute
	}
	n := Start(t, opt)
	query := func(s stat.Statistic) *querier.Result {
		t.Helper()
		q := n.Request(s, stat.RR)
		q.WithBlobs, q.Reverify = true, true
		a := ask(t, n, q)
		check(t, n, a, "gw-1", "gw-2")
		return a
	}
	before := query(stat.Mean)
	before.Receipt = testkit.Write(t, n.File("before.tar"), testkit.Read(t, before.Receipt)) // statnet report replaces the stored one
	n.Kill("s1")
	must.OK(t, os.RemoveAll(n.Dir("s1")))

	s4, proposal := n.AddServer("s4"), n.File("s4.json")
	mustRun(t, n.On("op-1", "roster", "propose", "--out", proposal, "--replace-server", "old=s1,new=s4,address="+s4.Address+",record_key="+s4.RecordKey)...)
	for i, approve := range [][]string{
		n.On("op-1", "roster", "approve", proposal, "--yes", "--officer-key", filepath.Join(n.written.Dir, provision.OfficerKey)),
		n.On("s2", "roster", "approve", proposal, "--yes"),
		n.On("s3", "roster", "approve", proposal, "--yes"),
	} {
		if out := mustRun(t, approve...); strings.Contains(out, "on the ledger") != (i == 2) {
			t.Fatalf("approval %d of 3 printed %s", i+1, out)
		}
	}

	// The key is retired, and s4 does not run yet.
	a, err := n.Ask(t.Context(), n.Request(stat.Variance, stat.RR))
	code(t, a, err, cli.Unavailable, "a server was replaced", "wait for server/s4")
	reported := n.File("reported.tar")
	mustRun(t, n.On("dr-a", "report", fmt.Sprintf("%x", before.Query.ID), "--receipt", reported)...)

	mustRun(t, "config", "validate", n.Config("s4"))
	n.Run("s4")
	testkit.Eventually(t, "gw-1 attaches to s4 and all nodes are healthy", func() bool {
		out, err := statnet(t.Context(), n.On("op-1", "status")...)
		return err == nil && strings.Contains(out, "server/s4") && !strings.Contains(out, "server/s1")
	})
	n.Kill("s4", "v4")
	ledger := filepath.Join(n.Dir("v4"), "data", "ledger.db")
	testkit.Write(t, ledger, testkit.Read(t, ledger)[:1<<13])
	mustRun(t, n.On("v4", "verifier", "repair")...)
	n.Run("s4", "v4")
	n.Kill("s3", "v1") // s4 must decrypt, and v4 must sign
	after := query(stat.Variance)
	if q := after.Query; q.KeyGeneration <= before.Query.KeyGeneration || q.Servers[0] != "server/s4" || after.Proven != before.Proven {
		t.Errorf("key generation %d of servers %v, proven %t; want a new key with s4 first, proven %t", q.KeyGeneration, q.Servers, after.Proven, before.Proven)
	}

	export := n.File("ledger.tar")
	mustRun(t, n.On("op-1", "ledger", "export", export)...)
	if out := mustRun(t, n.On("op-1", "ledger", "log")...); !strings.Contains(out, "replaces server/s1") {
		t.Errorf("ledger log printed %s", out)
	}
	n.Kill("v1", "v2", "v3", "v4") // files are verified offline
	if out := mustRun(t, n.On("dr-a", "ledger", "verify", export)...); !strings.Contains(out, "\nOK: an export") {
		t.Errorf("ledger verify of the export:\n%s", out)
	}
	why := "NOT CONFIRMED: the figures and the epochs, because the cluster had no proofs"
	if after.Proven {
		why = "NOT CONFIRMED: the figures, because the receipt lacks the one-time key"
	}
	for _, file := range []string{reported, before.Receipt, after.Receipt} {
		fails(t, cli.Partial, why, n.On("dr-a", "ledger", "verify", file)...)
	}
}

// AddServer makes the files of a server that is to replace another, as AddGateway does.
func (n *Net) AddServer(id string) Newcomer {
	n.t.Helper()
	c, _ := n.add(id, "server", testkit.Address(n.t))
	return c
}
