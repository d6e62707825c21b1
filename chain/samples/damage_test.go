package samples_test

import (
	"errors"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/internal/disk"
	"statnet/test/must"
)

// TestADamagedValueStopsTheIndexUntilItIsRebuilt also checks that a beatless commitment in no run is not taken for damage.
func TestADamagedValueStopsTheIndexUntilItIsRebuilt(t *testing.T) {
	p := record.Pseudonym([]byte("a patient's name"))
	newest := func(x *samples.Index) { x.Newest(p, 9, 100) }
	recorded := func(x *samples.Index) {
		_, _, _ = x.Recorded(fsm.ChainID{Patient: p, Span: record.Span{To: 9 * record.WindowGrain}}, record.Span{To: 9}, 100)
	}
	cut := func(n int) func([]byte) []byte { return func(v []byte) []byte { return v[:n] } }
	lateReset := func(v []byte) []byte { v[12] = 1; return v }
	garbage := func(v []byte) []byte { return append(v, "no record"...) }
	type edits map[string]func([]byte) []byte // by bucket
	for _, tt := range []struct {
		name    string
		edits   edits
		read    func(*samples.Index)
		damaged bool
	}{
		{"a commitment without its leaf", edits{"link": cut(12)}, newest, true},
		{"a commitment of another size", edits{"link": cut(40)}, newest, true},
		{"a missing SAMPLE", edits{"link": cut(10)}, newest, true},
		{"a SAMPLE that is no record", edits{"link": cut(10), "sample": garbage}, newest, true},
		{"a run of another size", edits{"run": cut(3)}, recorded, true},
		{"a commitment in no run", edits{"run": lateReset}, recorded, true},
		{"a beatless commitment in no run", edits{"link": cut(11), "run": lateReset}, recorded, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			x, path := begun(t, []samples.Commitment{{Patient: p, Epoch: 5, By: gw1}})
			must.OK(t, x.Close())
			for bucket, edit := range tt.edits {
				editFirstValue(t, path, bucket, edit)
			}
			x = open(t, path)
			tt.read(x)
			must.Equal(t, errors.As(x.Damage(), new(*disk.DamageError)), tt.damaged)
			must.OK(t, x.Close())
			for range 2 { // a refused opening must keep the mark
				x, err := samples.Open(path)
				must.Equal(t, errors.As(err, new(*disk.DamageError)), tt.damaged)
				if err == nil {
					must.OK(t, x.Close())
				}
			}
		})
	}
}

func editFirstValue(t *testing.T, path, bucket string, edit func([]byte) []byte) {
	t.Helper()
	db, err := disk.OpenBolt(path)
	must.OK(t, err)
	must.OK(t, db.Update(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(bucket))
		k, v := b.Cursor().First()
		return b.Put(k, edit(append([]byte(nil), v...)))
	}))
	must.OK(t, db.Close())
}
