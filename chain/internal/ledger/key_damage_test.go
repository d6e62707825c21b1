package ledger_test

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/must"
)

// TestADamagedKeyIndexIsNeitherReadNorWritten shortens the index's page after the start, which a start that skips the
// page amounts to. Plain bbolt would not find its keys, and would store the page without them.
func TestADamagedKeyIndexIsNeitherReadNorWritten(t *testing.T) {
	t.Parallel()
	src := ledgertest.Tallied(t, 1)
	last := len(src.Leaves) - 1
	known, err := record.Command(src.Leaves[1])
	must.OK(t, err)
	for name, use := range map[string]func(*ledger.Ledger){
		"read": func(l *ledger.Ledger) { l.FindLeaf(known) },
		"write": func(l *ledger.Ledger) {
			_ = l.DB.Update(func(tx *bolt.Tx) error { return l.ReplayLeaves(tx, src.Leaves[last]) })
		},
	} {
		path := filepath.Join(t.TempDir(), "ledger.db")
		l := ledgertest.Open(t, path, src)
		ledgertest.Extend(t, l, src.Leaves[1:last]...)
		must.OK(t, l.DB.Update(func(tx *bolt.Tx) error { // a long row gives the bucket a page of its own
			return tx.Bucket([]byte(ledger.BucketKey)).Put([]byte("x"), make([]byte, os.Getpagesize()/4))
		}))
		must.OK(t, l.DB.View(func(tx *bolt.Tx) error {
			const countAt = 10 // in a page's header
			page := int64(tx.Bucket([]byte(ledger.BucketKey)).Root()) * int64(os.Getpagesize())
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			must.OK(t, err)
			_, err = f.WriteAt(binary.NativeEndian.AppendUint16(nil, 1), page+countAt)
			return errors.Join(err, f.Close())
		}))
		use(l)
		if got := ledgertest.DamagedFile(l.DB.Damage()); got != path {
			t.Errorf("%s: damage in %q, want %s", name, got, path)
		}
	}
}
