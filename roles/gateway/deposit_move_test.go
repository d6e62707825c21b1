package gateway

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/holder"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// watchedHolder is a real holder on a machine of its own.
type watchedHolder struct {
	*holder.Holder
	own        backup.Deposits
	dumps      atomic.Int32           // how many have begun to arrive
	duringDump atomic.Pointer[func()] // is called while the next one does
}

func serveHolder(t *testing.T, n *node.Node, at net.Listener) *watchedHolder {
	n.Machine = n.Config.ID
	key, _ := n.Cluster.RecordKey("gateway/gw-1")
	h := &watchedHolder{Holder: holder.InDataDir(n)}
	h.own = h.Folder().DepositsOf("gw-1", key)
	h.keepFree(1)
	s := wire.NewServer(n.Credentials, n.Log, n.Known)
	s.RegisterDeposits(h)
	wardtest.Serve(t, s, at)
	return h
}

func (h *watchedHolder) keepFree(bytes int64) {
	folder := h.Folder()
	folder.Reserve = bytes
	h.MoveTo(folder)
}

func (h *watchedHolder) PutDeposit(ctx context.Context, series, number uint64, r io.Reader) error {
	if number == 0 {
		h.dumps.Add(1)
		if call := h.duringDump.Swap(nil); call != nil {
			(*call)()
		}
	}
	return h.Holder.PutDeposit(ctx, series, number, r)
}

// has checks how many whole dumps the holder was offered, and how many deposits its series has.
func (h *watchedHolder) has(t *testing.T, dumps int32, deposits uint64) {
	t.Helper()
	held, err := h.own.Held()
	must.OK(t, err)
	must.Equal(t, h.dumps.Load(), dumps)
	must.Equal(t, held.Count, deposits)
}

func TestAGatewayStaysWithTheCoordinatorUntilTheVerifierHasRoom(t *testing.T) {
	level.SkipIfQuick(t)
	issuerAt := testkit.Listen(t)
	w := wardtest.Small(t, provision.Spec{Issuer: true, Adjust: func(_ *config.Cluster, all map[string]*config.Node) {
		_, port, _ := net.SplitHostPort(issuerAt.Addr().String())
		all["gateway/gw-1"].Renew.Address = "localhost:" + port // the verifier has another host
	}})
	issuer, verifier := serveHolder(t, wardtest.Open(t, w.Written, "op-1"), issuerAt), serveHolder(t, wardtest.Open(t, w.Written, "v1"), w.API)
	n, key := wardtest.Open(t, w.Written, "gw-1"), backup.NewKey()
	run := func(steps func(*depositor), wantHolders ...string) {
		g, err := Open(n)
		must.OK(t, err)
		defer g.Close()
		g.DepositKey = func() (backup.Secret, error) { return key, nil }
		steps(g.depositor)
		for range 2 {
			_, err = g.depositor.replaceIfDue(t.Context())
			must.OK(t, err)
		}
		r, err := ReplacementOf(g.Store)
		must.OK(t, err)
		must.Equal(t, r.Holders, wantHolders)
		must.Equal(t, r.IsDone, true)
	}

	verifier.keepFree(1 << 60)
	run(func(*depositor) {}, "operator/op-1")
	verifier.has(t, 1, 0)
	issuer.has(t, 1, 2)

	t.Log("After a restart the verifier refuses again, and the series at the issuer goes on.")
	run(func(d *depositor) { must.OK(t, d.depositChanges(t.Context(), noSample)) }, "operator/op-1")
	verifier.has(t, 2, 0)
	issuer.has(t, 1, 3)

	t.Log("Changes go to the issuer while the first dump is on its way to the verifier.")
	verifier.keepFree(1)
	run(func(d *depositor) {
		verifier.duringDump.Store(new(func() { _ = d.depositChanges(t.Context(), noSample) }))
	}, "operator/op-1", "verifier/v1")
	verifier.has(t, 3, 2)
	issuer.has(t, 1, 4)
}
