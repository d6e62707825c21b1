package holder

import (
	"io"
	"math"
	"os"
	"testing"

	"statnet/config"
	"statnet/roles/node/backup"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestDepositsNeedAFolderAndOutlastTheirGateway(t *testing.T) {
	o, ctx := startOffice(t, New), t.Context()
	gateway := wardtest.Open(t, o.Written, "gw-1").Issuer()
	writeRows := func(w io.Writer) error {
		_, err := io.WriteString(w, "rows")
		return err
	}
	held, err := gateway.Deposits(ctx)
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{AreOff: true})
	must.Equal(t, wire.Code(gateway.PutDeposit(ctx, 1, 0, writeRows)), wire.CodeNotAllowed)

	folder := o.useNewFolder()
	must.Equal(t, wire.Code(gateway.PutDeposit(ctx, 1, 0, writeRows)), wire.CodeUnavailable)
	must.OK(t, folder.Create())
	must.OK(t, gateway.PutDeposit(ctx, 1, 0, writeRows))
	held, err = gateway.Deposits(ctx)
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{Series: 1, Count: 1})

	removed, err := o.node.Cluster.WithMembers(nil, []string{"gateway/gw-1"})
	must.OK(t, err)
	must.OK(t, o.Keep(removed))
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

func TestAHolderInADataDirectoryReportsToOperatorsAlone(t *testing.T) {
	o := startOffice(t, InDataDir)
	folder := o.Folder()
	folder.Reserve = 1
	o.useFolder(folder)
	reportFor := func(id string) backup.Report {
		status, err := wardtest.Open(t, o.Written, id).Issuer().Status(t.Context())
		must.OK(t, err)
		return backup.ReportIn(status.Detail)
	}
	must.Equal(t, reportFor("op-1").Dir, "")
	_, err := os.Stat(folder.Dir)
	must.Is(t, err, os.ErrNotExist)

	defer o.Start(t.Context())()
	o.putSeries(5)
	testkit.Eventually(t, "the deposits are listed", func() bool { return !o.Complete(backup.Report{}).Deposits["gw-1"].IsZero() })
	must.Equal(t, reportFor("op-1").IsInDataDir, true)
	must.Equal(t, reportFor("gw-1").Dir, "")
	held, err := o.client.Deposits(t.Context())
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{Series: 5, Count: 2, Machine: o.node.Machine})
}

func TestDepositsLeaveRoomForAVerifier(t *testing.T) {
	o := startOffice(t, InDataDir)
	folder := o.Folder()
	must.Equal(t, folder.Reserve, 3<<30)
	folder.Reserve = math.MaxInt64
	o.useFolder(folder)
	must.Equal(t, wire.Code(o.put(5, 0)), wire.CodeDiskLow)
	must.Equal(t, o.report().Refused["gw-1"], backup.ErrFull.Error())

	o.node.Config.Limits.BlobFree = config.Size(10 << 30)
	must.Equal(t, InDataDir(o.node).Folder().Reserve, 15<<30)
}
