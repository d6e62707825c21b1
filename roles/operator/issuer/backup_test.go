package issuer

import (
	"path/filepath"
	"testing"

	"statnet/roles/node/backup"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// startBackupOffice returns an office with a backup folder, whose rounds the test runs itself.
func startBackupOffice(t *testing.T) *office {
	w, nodes, public := wardtest.WithIssuer(t)
	o := &office{Written: w}
	var err error
	o.Issuer, err = OpenIssuer(wardtest.OpenWith(t, w, "op-1", o.log.Logger()), nodes, public)
	must.OK(t, err)
	t.Cleanup(func() { _ = o.Close() })
	must.OK(t, backup.NewKey().Save(filepath.Join(o.node.Config.Dir, backup.KeyFile)))
	o.keeper.moveTo(t.TempDir())
	must.OK(t, o.keeper.holder.Folder().Create())
	testkit.Run(t, o.Run)
	return o
}

func TestAnIssuerOutsideAWardHoldsDepositsInItsDataDirectory(t *testing.T) {
	o := startOffice(t)
	gateway := wardtest.Open(t, o.Written, "gw-1").Issuer()
	held, err := gateway.Deposits(t.Context())
	must.OK(t, err)
	must.Equal(t, held, wire.Deposits{Machine: o.node.Machine})
	must.Equal(t, o.keeper.holder.Folder().Dir, backup.FolderIn(o.node.Config.DataDir))
	status, err := gateway.Status(t.Context())
	must.OK(t, err)
	must.Equal(t, backup.ReportIn(status.Detail).Dir, "") // only operators learn of the folder
}

func TestKeysThatCannotBeRepairedAreReportedUntilTheyAreSaved(t *testing.T) {
	o := startBackupOffice(t)
	folder := o.keeper.holder.Folder()
	testkit.Write(t, filepath.Join(folder.Dir, "keys.age"), "")
	o.keeper.checkKeys(folder)
	must.HasSuffix(t, o.keeper.currentReport().KeysFault, "keys.age: it is truncated or altered")
	must.OK(t, folder.WriteKeys(backup.NewPassphrase(), nil))
	o.keeper.checkKeys(folder)
	must.Equal(t, o.keeper.currentReport().HasBadFiles(), false)
}
