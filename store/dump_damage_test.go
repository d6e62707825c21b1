package store_test

import (
	"bytes"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/store"
	"statnet/test/must"
)

// flipLast changes one bit of a single value, or of the last row of a bucket.
func flipLast(t *testing.T, s *file, parent func(*bolt.Tx) *bolt.Bucket, name string) {
	s.restart(t, func(tx *bolt.Tx) error {
		b, key := parent(tx), []byte(name)
		value := b.Get(key)
		if rows := b.Bucket(key); rows != nil {
			b = rows
			key, value = rows.Cursor().Last()
			if name == "samples" { // the last one is dumped only once another follows
				key, value = rows.Cursor().First()
			}
		}
		value = bytes.Clone(value)
		value[0] ^= 1
		return b.Put(bytes.Clone(key), value)
	})
}

func ofPatient(tx *bolt.Tx) *bolt.Bucket { return bucketOf(tx, patient) }
func ofStore(tx *bolt.Tx) *bolt.Bucket   { return tx.Cursor().Bucket() }

// TestADumpOfChangesDamagesNoEarlierRow damages each kind of row after a dump. A whole dump must name the row, and the
// dumps of changes must still load the rows as they were.
func TestADumpOfChangesDamagesNoEarlierRow(t *testing.T) {
	for _, name := range []string{"beats", "segments", "sums", "rhythm", "commits", "notes", "strips", "runs", "closed", "budget", "samples"} {
		t.Run(name, func(t *testing.T) {
			s := open(t)
			for k := epoch0; k < epoch0+2; k++ {
				recordEpoch(t, s, k, true)
				commit(t, s, k)
				send(t, s, k)
			}
			must.OK(t, s.SaveAnswer([32]byte{1}, store.Answer{Spent: []store.Spending{{Patient: patient, Day: 20_000, Units: 3}}}))
			var d, whole series
			d.add(t, s)
			must.Equal(t, len(d.mark.Damage), 0)
			want := allRows(t, d.load(t, epoch0+1))
			if slices.Contains([]string{"budget", "samples"}, name) {
				flipLast(t, s, ofStore, name)
			} else {
				flipLast(t, s, ofPatient, name)
			}
			d.add(t, s)
			loaded := d.load(t, epoch0+1)
			must.Equal(t, allRows(t, loaded), want)
			units, err := loaded.Spent(patient, 20_000)
			must.OK(t, err)
			must.Equal(t, units, 3)

			whole.add(t, s)
			must.Equal(t, len(whole.mark.Damage), 1)
			whole.load(t, epoch0+1)
		})
	}
}

// An erasure forces a whole dump of a damaged store, and an absent NAS delays the changes. Both must have all closed epochs.
func TestADumpHasTheEpochsOfAPatientWhoseEndIsDamaged(t *testing.T) {
	s := open(t)
	var changes, whole series
	recordEpoch(t, s, epoch0, true)
	changes.add(t, s)
	recordEpoch(t, s, epoch0+1, true)
	want, err := s.Window(patient, epoch0, epoch0+2)
	must.OK(t, err)
	flipLast(t, s, ofPatient, "closed")
	for _, d := range []series{changes, whole} {
		d.add(t, s)
		got, err := d.load(t, 0).Window(patient, epoch0, epoch0+2)
		must.OK(t, err)
		must.Equal(t, got, want)
	}
}
