package issuer

import (
	"io"
	"path/filepath"
	"testing"

	"statnet/roles/node/backup"
	"statnet/test/must"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestDepositsNeedAFolderAndOutlastTheirGateway(t *testing.T) {
	o, ctx := startOffice(t), t.Context()
	gateway := wardtest.Open(t, o.Written, "gw-1").Issuer()
	writeRows := func(w io.Writer) error {
		_, err := io.WriteString(w, "rows")
		return err
	}
	held, err := gateway.Deposits(ctx)
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{AreOff: true})
	must.Equal(t, wire.Code(gateway.PutDeposit(ctx, 1, 0, writeRows)), wire.CodeNotAllowed)

	nas := t.TempDir()
	must.OK(t, backup.NewKey().Save(filepath.Join(o.node.Config.Dir, backup.KeyFile)))
	o.keeper.moveTo(nas)
	must.Equal(t, wire.Code(gateway.PutDeposit(ctx, 1, 0, writeRows)), wire.CodeUnavailable)
	must.OK(t, o.keeper.folder.Create())
	must.OK(t, gateway.PutDeposit(ctx, 1, 0, writeRows))
	held, err = gateway.Deposits(ctx)
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{Series: 1, Count: 1})
	status, err := gateway.Status(ctx)
	must.OK(t, err)
	must.Equal(t, backup.ReportIn(status.Detail).Dir, "") // only operators learn of the folder

	removed, err := o.node.Cluster.WithMembers(nil, []string{"gateway/gw-1"})
	must.OK(t, err)
	must.OK(t, o.keeper.keepDeposits(o.keeper.folder, removed))
	held, err = gateway.Deposits(ctx)
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{Series: 1, Count: 1})
}

func TestOnlyTheRostersEnrolmentReachesItsDeposits(t *testing.T) {
	o, ctx := startBackupOffice(t), t.Context()
	o.putSeries(5)
	card := wardtest.Open(t, o.Written, "gw-1")
	card.Key = wardtest.Open(t, o.Written, "op-1").Key // any key that the roster does not have for gw-1
	o.client = card.Issuer()
	_, errList := o.client.Deposits(ctx)
	errRead := o.client.GetDeposit(ctx, 5, 0, func(r io.Reader) error {
		_, err := io.ReadAll(r)
		return err
	})
	for _, err := range []error{errList, errRead, o.put(6, 0), o.put(5, 2)} {
		must.Equal(t, wire.Code(err), wire.CodeUnknownSigner)
		must.Contains(t, err.Error(), "gateway/gw-1 was enrolled again")
		must.HasSuffix(t, err.Error(), "docs/troubleshooting.md")
	}

	_, err := card.Dialer.Issuer("op-1").Deposits(ctx) // it names no key
	must.Equal(t, wire.Code(err), wire.CodeUnknownSigner)

	held, err := wardtest.Open(t, o.Written, "gw-1").Issuer().Deposits(ctx)
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{Series: 5, Count: 2})
}
