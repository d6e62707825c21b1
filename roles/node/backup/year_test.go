package backup_test

import (
	"errors"
	"io/fs"
	"path/filepath"
	"testing"

	"statnet/roles/node/backup"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/oldward"
	"statnet/test/testkit"
)

// BenchmarkRebuildAYear rebuilds the ledger and the index of commitments from the backup of a simulated year with proofs:
// 30 beds at five gateways, and two queries a day.
func BenchmarkRebuildAYear(b *testing.B) {
	level.SkipUnlessLong(b, "three million commitments")
	l := fsmtest.New(b, fsmtest.Options{Proofs: true, Gateways: 5, Patients: 6})
	folder := backup.Folder{Dir: backup.FolderIn(b.TempDir()), Origin: l.State.Origin(), Key: backup.NewKey()}
	genesis, past := l.Leaves[0], oldward.New(l, folder)
	past.LiveUntil(365)
	past.Forget()
	var dir string
	var peak int64
	for b.Loop() {
		dir = b.TempDir()
		peak = testkit.PeakMemory(func() {
			r, err := backup.StartRebuild(b.Context(), dir, folder, genesis, l.Cluster)
			must.OK(b, err)
			_, err = r.RebuildLists()
			must.OK(b, errors.Join(err, r.Close()))
		})
	}
	b.ReportMetric(float64(peak)/1e6, "peak-MB")
	b.ReportMetric(float64(sizeOf(b, folder.Dir))/1e6, "folder-MB")
	b.ReportMetric(float64(sizeOf(b, dir))/1e6, "verifier-MB")
}

func sizeOf(b *testing.B, dir string) (size int64) {
	must.OK(b, filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	}))
	return size
}
