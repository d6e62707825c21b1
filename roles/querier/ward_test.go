package querier

import (
	"log/slog"
	"testing"
	"time"

	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func init() { time.Local = time.UTC } // messages show local times

// ward adds to the shared fixture the helpers that only this package's tests need.
type ward struct{ *queriertest.Cluster }

// newWard returns a cluster that has a collective key, and its querier dr-a.
func newWard(t *testing.T) (*ward, *Querier) {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	return wardOf(t, l)
}

func wardOf(t *testing.T, l *fsmtest.Ledger) (*ward, *Querier) {
	t.Helper()
	hctx, err := he.New(he.Std4096())
	must.OK(t, err)
	w := &ward{queriertest.New(l)}
	f := w.Follower(t)
	return w, &Querier{ID: "dr-a", Dir: t.TempDir(), Cluster: l.Cluster, Origin: l.State.Origin(), Policy: f.Policy(1),
		Signer: fsmtest.Signer("querier/dr-a"), Ledger: f, Verifiers: w, ServerUp: w.ServerUp, HE: hctx, Now: w.Now, Log: slog.New(slog.DiscardHandler)}
}
