package issuer

import (
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/backup"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// TestFiguresOfTheIssuer checks the metric for the expiry of each issuing certificate.
func TestFiguresOfTheIssuer(t *testing.T) {
	o := startOffice(t)
	s, err := o.status(t.Context())
	if err != nil || s.Path != "operator/op-1" || s.Health != "ok" || s.LedgerSize != 1 || s.Detail["issuer"] != "signs for gateway, server, verifier, querier, operator" {
		t.Errorf("status = %+v, %v", s, err)
	}
	got := map[string]float64{}
	for _, m := range o.Metrics() {
		got[m.Name+" "+m.Of] = m.Value
	}
	delete(got, "deposit_saved_seconds gw-1") // it appears with the first listing
	if ends := time.Unix(int64(got["issuer_expires_seconds gateway"]), 0); len(got) != 6 || got["ledger_size "] != 1 || !ends.After(time.Now()) {
		t.Errorf("figures = %v", got)
	}
}

// TestFailedStartClosesItsListeners checks that the ports are free for the next attempt.
func TestFailedStartClosesItsListeners(t *testing.T) {
	o := startOffice(t)
	n := wardtest.Open(t, o.Written, "op-1")
	fails := func(want string) {
		t.Helper()
		nodes, public := testkit.Listen(t), testkit.Listen(t)
		if _, err := OpenIssuer(n, nodes, public); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("OpenIssuer = %v, want %q", err, want)
		}
		for _, lis := range []net.Listener{nodes, public} {
			if err := lis.Close(); !errors.Is(err, net.ErrClosed) {
				t.Errorf("%s still listens: %v", lis.Addr(), err)
			}
		}
	}
	fails("in use by another process") // one of the same node runs
	n.Config.Issuer.Dir = t.TempDir()
	fails("no ROLE.key in it")
	n.Config.Issuer.Dir = o.node.Config.Issuer.Dir
	n.Config.Keys.Root = n.Config.File // not a certificate
	fails("root")
	n.Config.Keys.Root = filepath.Join(t.TempDir(), "root.pem")
	fails("root.pem: no such file")
}

// TestCloseReleasesTheLedger checks that the issuer can be restarted at once.
func TestCloseReleasesTheLedger(t *testing.T) {
	n := wardtest.Open(t, wardtest.Small(t, provision.Spec{Issuer: true}).Written, "op-1")
	for range 2 {
		nodes, public := testkit.Listen(t), testkit.Listen(t)
		i, err := OpenIssuer(n, nodes, public)
		must.OK(t, errors.Join(err, nodes.Close(), public.Close()))
		if err := i.Close(); err != nil {
			t.Errorf("Close = %v", err)
		}
	}
}

func TestAnOperatorGetsTheReportOfTheBackup(t *testing.T) {
	o, then := startBackupOffice(t), time.Unix(1_800_000_000, 0)
	o.keeper.mu.Lock()
	o.keeper.report = backup.Report{Dir: "/mnt/nas", Saved: then, Fault: "not mounted"}
	o.keeper.mu.Unlock()
	must.OK(t, o.keeper.holder.Keep(o.node.Cluster))
	status, err := o.node.Issuer().Status(t.Context())
	must.OK(t, err)
	got := backup.ReportIn(status.Detail)
	if got.Dir != "/mnt/nas" || !got.Saved.Equal(then) || got.Fault != "not mounted" || len(got.Deposits) != 1 {
		t.Errorf("report = %+v", got)
	}
}
