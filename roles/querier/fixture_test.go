package querier

import (
	"flag"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"statnet/crypto/he"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestMain(m *testing.M) {
	flag.Parse()
	fsmtest.SkipsRestoreCheck = level.Quick()
	m.Run()
}

func init() { time.Local = time.UTC } // messages show local times

// fakeCluster adds to the shared fixture the helpers that only this package's tests need.
type fakeCluster struct{ *queriertest.Cluster }

// newFakeCluster returns a cluster that has a collective key, and its querier dr-a.
func newFakeCluster(t *testing.T) (*fakeCluster, *Querier) {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	return fakeClusterOf(t, l)
}

func fakeClusterOf(t *testing.T, l *fsmtest.Ledger) (*fakeCluster, *Querier) {
	t.Helper()
	w := &fakeCluster{queriertest.New(l)}
	return w, querierOf(t, w.Cluster)
}

// querierOf returns the querier dr-a of a cluster.
func querierOf(t *testing.T, w *queriertest.Cluster) *Querier {
	t.Helper()
	hctx, err := he.New(he.Std4096())
	must.OK(t, err)
	f := w.Follower(t)
	return &Querier{ID: "dr-a", Dir: t.TempDir(), Cluster: w.L.Cluster, Created: time.UnixMilli(fsmtest.StartMS), Origin: w.L.State.Origin(), Policy: f.Policy(1),
		Signer: fsmtest.Signer("querier/dr-a"), Ledger: f, Verifiers: w, ServerUp: w.ServerUp, HE: hctx, Now: w.Now, Log: slog.New(slog.DiscardHandler)}
}

// checkError checks the exit code of an error, and the three lines that a command prints for it.
func checkError(t *testing.T, err error, code cli.Code, words ...string) {
	t.Helper()
	queriertest.CheckError(t, explain.Error(err), code, words...)
}

// codeOf returns the exit code of a command that ends with err.
func codeOf(err error) cli.Code { return cli.CodeOf(explain.Error(err)) }

// textOf returns the terminal's text of an error on one line.
func textOf(err error) string { return fmt.Sprint(explain.Error(err)) }
