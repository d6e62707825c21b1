package holder

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// backupOffice is a holder that gw-1 can reach. The test runs its listings and read-backs itself.
type backupOffice struct {
	*Holder
	*provision.Written
	t      *testing.T
	client *wire.IssuerClient // of gw-1
	own    backup.Deposits
}

func startOffice(t *testing.T, open func(*node.Node) *Holder) *backupOffice {
	w, nodes, public := wardtest.WithIssuer(t)
	must.OK(t, public.Close())
	n := wardtest.Open(t, w, "op-1")
	o := &backupOffice{Holder: open(n), Written: w, t: t, client: wardtest.Open(t, w, "gw-1").Issuer()}
	s := wire.NewServer(n.Credentials, n.Log, n.Known)
	s.RegisterDeposits(o.Holder)
	s.RegisterStatus(o.WithReport(func(context.Context) (wire.NodeStatus, error) {
		return wire.NodeStatus{Path: n.Config.Path(), Detail: map[string]string{}}, nil
	}))
	wardtest.Serve(t, s, nodes)
	o.useFolder(o.Folder())
	return o
}

// startBackupOffice returns the holder of a ward with a backup folder.
func startBackupOffice(t *testing.T) *backupOffice {
	o := startOffice(t, New)
	must.OK(t, o.useNewFolder().Create())
	return o
}

func (o *backupOffice) useNewFolder() backup.Folder {
	o.useFolder(backup.Folder{Dir: backup.FolderIn(o.t.TempDir()), Origin: o.node.Origin, Key: backup.NewKey()})
	return o.Folder()
}

func (o *backupOffice) useFolder(f backup.Folder) {
	o.MoveTo(f)
	key, _ := o.node.Cluster.RecordKey("gateway/gw-1")
	o.own = f.DepositsOf("gw-1", key)
}

func (o *backupOffice) put(series, number uint64) error {
	return o.client.PutDeposit(o.t.Context(), series, number, func(w io.Writer) error {
		_, err := io.WriteString(w, "rows")
		return err
	})
}

func (o *backupOffice) putSeries(series uint64) {
	must.OK(o.t, o.put(series, 0))
	must.OK(o.t, o.put(series, 1))
}

func (o *backupOffice) file(series, number uint64) string {
	return filepath.Join(o.own.Path(), backup.DepositName(series, number))
}

// report lists the deposits, and returns the report as an operator gets it.
func (o *backupOffice) report() backup.Report {
	must.OK(o.t, o.Keep(o.node.Cluster))
	detail := map[string]string{}
	o.Complete(backup.Report{Dir: o.Folder().Dir}).AddTo(detail)
	return backup.ReportIn(detail)
}

// restart makes the holder forget what it has only in memory.
func (o *backupOffice) restart() {
	stored := readFindings(o.findings.file, o.node.Log)
	o.findings.mu.Lock()
	o.findings.byPath = stored.byPath
	o.findings.mu.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.newest, o.listed = nil, nil
}

func (o *backupOffice) readBackAt(now time.Time) {
	o.report()
	o.readBackIfDue(o.t.Context(), func() time.Time { return now })
}

// requireDamage checks that the gateway and the operator both learn of a bad file, or of none if file is "".
func (o *backupOffice) requireDamage(file string) {
	o.t.Helper()
	held, err := o.client.Deposits(o.t.Context())
	must.OK(o.t, err)
	must.Equal(o.t, held.HasGap, file != "")
	got, _ := strings.CutSuffix(o.report().Damaged["gw-1"], " is missing or damaged")
	must.Equal(o.t, filepath.FromSlash(got), file)
}

var monday = time.Date(2026, 11, 30, 3, 0, 0, 0, time.UTC)

func TestAnEmptyDepositIsReportedUntilANewSeriesHasArrived(t *testing.T) {
	o := startBackupOffice(t)
	o.putSeries(5)
	o.requireDamage("")
	must.OK(t, os.Truncate(o.file(5, 1), 0))
	must.OK(t, o.put(5, 2))
	o.requireDamage(o.file(5, 1))
	o.putSeries(6)
	o.requireDamage("")
}

func TestDepositsAreReadBackWeeklyDespiteRestarts(t *testing.T) {
	o := startBackupOffice(t)
	o.putSeries(5)
	o.readBackAt(monday)
	testkit.Write(t, o.file(5, 1), "rowz")
	o.restart()
	o.readBackAt(monday.Add(readBackEvery - time.Second))
	o.requireDamage("")
	o.restart()
	o.readBackAt(monday.Add(readBackEvery))
	o.requireDamage(o.file(5, 1))
	o.restart()
	must.OK(t, o.put(6, 0))
	o.requireDamage(o.file(5, 1))
	must.OK(t, o.put(6, 1))
	o.requireDamage("")
}

func TestADepositThatIsPutBackIsGoodAfterUp(t *testing.T) {
	o := startBackupOffice(t)
	o.putSeries(5)
	testkit.Write(t, o.file(5, 0), "rowz")
	o.readBackAt(monday)
	o.requireDamage(o.file(5, 0))
	testkit.Write(t, o.file(5, 0), "rows")
	o.findings.askForReadBack(monday.Add(time.Minute))
	o.readBackAt(monday.Add(time.Minute))
	o.requireDamage("")
}

func TestAClockThatWasAheadDoesNotPutOffTheReadBack(t *testing.T) {
	o := startBackupOffice(t)
	o.putSeries(5)
	o.readBackAt(monday.AddDate(1, 0, 0))
	testkit.Write(t, o.file(5, 1), "rowz")
	o.readBackAt(monday)
	o.requireDamage(o.file(5, 1))
}

func TestDepositsThatVanishAreReported(t *testing.T) {
	o := startBackupOffice(t)
	must.Equal(t, o.report().HasBadFiles(), false)
	o.putSeries(5)
	must.Equal(t, o.report().HasBadFiles(), false)
	must.OK(t, os.RemoveAll(o.own.Path()))
	for range 2 {
		must.Equal(t, o.report().Damaged["gw-1"], o.own.Path()+" has lost its deposits")
		o.restart()
	}
	o.putSeries(6)
	must.Equal(t, o.report().HasBadFiles(), false)
}

func TestLostDepositsCanBeGivenUp(t *testing.T) {
	for name, giveUp := range map[string]func(*backupOffice){
		"a new folder": func(o *backupOffice) {
			must.OK(o.t, o.useNewFolder().Create())
		},
		"a backup that ends and begins again": func(o *backupOffice) {
			chosen := o.Folder()
			o.MoveTo(backup.Folder{})
			o.restart()
			o.MoveTo(chosen)
		},
		"a restart without the findings": func(o *backupOffice) {
			must.OK(o.t, os.Remove(o.findings.file))
			o.restart()
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := startBackupOffice(t)
			o.putSeries(5)
			o.report()
			must.OK(t, os.RemoveAll(o.own.Path()))
			must.Equal(t, o.report().HasBadFiles(), true)
			giveUp(o)
			must.Equal(t, o.report().HasBadFiles(), false)
		})
	}
}

func TestARefusedDepositIsReportedUntilOneLikeItIsStored(t *testing.T) {
	o := startBackupOffice(t)
	o.putSeries(5)
	must.Equal(t, wire.Code(o.put(5, 7)), wire.CodeConflict)
	must.Equal(t, wire.Code(o.client.PutDeposit(t.Context(), 5, 2, func(io.Writer) error { return nil })), wire.CodeUnavailable)
	must.Equal(t, o.report().HasBadFiles(), false) // those are not the disk's faults

	obstacle := filepath.Join(o.own.Path(), "incoming-whole")
	must.OK(t, os.Mkdir(obstacle, 0o700))
	must.Equal(t, wire.Code(o.put(6, 0)), wire.CodeUnavailable)
	must.OK(t, o.put(5, 2))
	o.restart()
	must.Contains(t, o.report().Refused["gw-1"], obstacle)
	must.OK(t, os.Remove(obstacle))
	must.OK(t, o.put(7, 0))
	must.Equal(t, o.report().HasBadFiles(), false)
}

func TestARefusalEndsIfTheGatewayDoesNotTryAgain(t *testing.T) {
	found := finding{Whole: refusal{"full", monday}}
	must.Equal(t, found.refusal(monday.Add(refusalLife-time.Second)), "full")
	must.Equal(t, found.refusal(monday.Add(refusalLife)), "")
}

func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "json", map[string]reflect.Type{"finding": reflect.TypeFor[finding]()})
}
