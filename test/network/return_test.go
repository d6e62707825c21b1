package network

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"statnet/chain"
	"statnet/internal/cli"
	"statnet/lab/cheat/double"
	"statnet/roles/querier"
	"statnet/roles/verifier"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

func (n *Net) dataOf(id string) string { return filepath.Join(n.Dir(id), "data") }

// loseDisk stops a verifier and leaves it only what its backup file has. It returns where its former data are.
func (n *Net) loseDisk(id string) (former string) {
	n.t.Helper()
	n.Kill(id)
	former = filepath.Join(n.t.TempDir(), id)
	must.OK(n.t, errors.Join(os.Rename(n.dataOf(id), former), os.Mkdir(n.dataOf(id), 0o700)))
	testkit.Write(n.t, filepath.Join(n.dataOf(id), chain.ReturningFile), testkit.Read(n.t, former, chain.InstanceFile))
	return former
}

func (n *Net) awaitReturn(id string) {
	n.t.Helper()
	testkit.Eventually(n.t, "the return of "+id, func() bool { return !chain.IsReturning(n.dataOf(id)) })
}

// TestAVerifierReturnsWhileAQueryRuns needs the new disk for the query, because all three must sign.
func TestAVerifierReturnsWhileAQueryRuns(t *testing.T) {
	n := long(t, Options{Verifiers: 3, Timeout: testkit.Patience})
	answered(t, n, 3)
	var former string
	var once sync.Once
	n.Kill("gw-1") // the query waits for it
	a, err := n.AskAs(t.Context(), "dr-a", n.ByName(stat.Variance, stat.RR), func(q *querier.Querier) {
		q.Progress = func(p querier.Progress) {
			if p.Stage < querier.Answering {
				return
			}
			once.Do(func() {
				former = n.loseDisk("v3")
				n.Run("v3")
				n.Kill("v3") // in the second stage or later
				n.Run("v3", "gw-1")
			})
		}
	})
	must.OK(t, err)
	must.Equal(t, len(a.Query.AcceptedGateways()) >= 2, true) // gw-1 may have come too late
	var accepted []string
	for _, path := range a.Query.AcceptedGateways() {
		accepted = append(accepted, strings.TrimPrefix(path, "gateway/"))
	}
	check(t, n, a, accepted...)
	heard(t, n, "v3", "stage 1 of 4", "stage 2 of 4", "stage 3 of 4", "stage 4 of 4", "the verifier has returned")

	n.Kill("v3")
	journal := testkit.Read(t, former, "signer.journal")
	for range 2 { // the first start learns it, and the second knows it
		fails(t, cli.Refused, "this is its former disk", n.On("v3", "verifier", "--data-dir", former)...)
	}
	must.Equal(t, testkit.Read(t, former, "signer.journal"), journal)
	n.Run("v3")
	answered(t, n, 3)
	evidence, _ := filepath.Glob(filepath.Join(filepath.Dir(n.Dir("v1")), "*", "data", "evidence", "*"))
	must.Equal(t, len(evidence), 0)
}

func TestStatusSaysWhomAReturnWaitsFor(t *testing.T) {
	n := long(t, Options{Verifiers: 3, Gateways: 1, Patients: 3})
	n.loseDisk("v3")
	n.Kill("v1")
	started := n.Launch(t.Context(), "v3")
	testkit.Eventually(t, "status fails and names v1", func() bool {
		out, err := statnet(t.Context(), n.On("op-1", "status")...)
		return err != nil && strings.Contains(out, chain.Returning+": stage 1 of 4 waits for every other verifier: v1 does not answer")
	})
	n.Run("v1")
	runs(t, "v3", started)
	n.awaitReturn("v3")
}

// TestAReturnAfterAllFoundersHaveLeft also has a disk die in the middle of a handover that needs it.
func TestAReturnAfterAllFoundersHaveLeft(t *testing.T) {
	n := startThree(t)
	from := n.replace(t, "v2", "v4")
	n.loseDisk("v3")
	n.Run("v4", "v3")
	n.awaitCheckpoint(t, from)
	n.awaitReturn("v3")
	n.dismiss(t, "v2")

	var ledger verifier.Ledger
	n.Restart(double.Verifier{Opened: func(v *verifier.Verifier) { ledger = v.Ledger }}, "v4")
	for _, change := range [][2]string{{"v3", "v5"}, {"v1", "v6"}} {
		from = n.replace(t, change[0], change[1])
		n.Run(change[1])
		n.ledger = ledger
		n.awaitCheckpoint(t, from)
		n.dismiss(t, change[0])
	}
	n.loseDisk("v5")
	n.Run("v5")
	n.awaitReturn("v5")
}

// dismiss stops a verifier that has left, once Raft no longer needs its vote.
func (n *three) dismiss(t *testing.T, id string) {
	t.Helper()
	testkit.Eventually(t, "three voters", func() bool { return n.ledger.Metrics().Voters == 3 })
	n.Kill(id)
}

func TestASingleVerifierCannotReturn(t *testing.T) {
	n := long(t, Options{Verifiers: 1, Servers: 1, Gateways: 1, Patients: 3})
	n.loseDisk("v1")
	fails(t, cli.Refused, "at least three verifiers", n.On("v1", "verifier")...)
}
