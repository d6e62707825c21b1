package ledgertest

import (
	"errors"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// Open opens a ledger file with l's GENESIS until the test ends. An empty
// path selects a temporary file.
func Open(t testing.TB, path string, l *fsmtest.Ledger) *ledger.Ledger {
	t.Helper()
	out, err := ledger.Open(path, disk.OpenLog, l.Leaves[0], l.Cluster, ledger.RealState)
	must.OK(t, err)
	t.Cleanup(func() { _ = out.Close() })
	return out
}

// Extend stores leaves in one transaction, as a follower does.
func Extend(t testing.TB, l *ledger.Ledger, leaves ...[]byte) {
	t.Helper()
	must.OK(t, l.DB.Update(func(tx *bolt.Tx) error { return errors.Join(l.ReplayLeaves(tx, leaves...), l.PutHead(tx)) }))
}

// Stored returns a ledger file with the leaves of a test ledger.
func Stored(t *testing.T, l *fsmtest.Ledger) *ledger.Ledger {
	t.Helper()
	out := Open(t, "", l)
	Extend(t, out, l.Leaves[1:]...)
	return out
}

// EditFile changes a bbolt file that is not open.
func EditFile(t *testing.T, path string, edit func(*bolt.Tx) error) {
	t.Helper()
	db, err := disk.OpenBolt(path)
	if err == nil {
		err = errors.Join(db.Update(edit), db.Close())
	}
	must.OK(t, err)
}

// DamagedFile returns the file that err reports as damaged, or "".
func DamagedFile(err error) string {
	if d, ok := errors.AsType[*disk.DamageError](err); ok {
		return d.File
	}
	return ""
}
