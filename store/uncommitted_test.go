package store_test

import (
	"errors"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

// TestUncommitted covers two hours with an unworn stretch and with uncommitted epochs at the head, in the
// middle and at the tail, of which the last is pending. Indexing and thinning must not change the result.
func TestUncommitted(t *testing.T) {
	const first = (epoch0/12 + 1) * 12
	s := open(t)
	for i := range int64(24) {
		k := first + i
		if i == 8 || i == 9 {
			continue
		}
		add(t, s, store.PatientBatch{Beats: []ecg.Beat{{At: k*epochUs + second, RR: 800}}})
		closeTo(t, s, k+1)
		if i < 2 || i == 7 || i == 10 || i == 22 {
			continue
		}
		must.OK(t, errors.Join(s.Commit(k, map[string]store.Commitment{patient: {Epoch: k}}), s.SealSample(k, []byte{1})))
		if i == 15 {
			must.OK(t, s.CutSamples(k))
		} else if i != 23 {
			must.OK(t, s.AcceptSample(k, uint64(k)))
		}
	}
	expect := func(from, through int64, want ...store.Run) {
		t.Helper()
		got, err := s.Uncommitted(patient, first+from, first+24, first+through)
		must.OK(t, err)
		for i := range got {
			got[i] = store.Run{From: got[i].From - first, To: got[i].To - first}
		}
		must.Equal(t, got, want)
	}
	for range 2 {
		expect(0, 23, store.Run{0, 2}, store.Run{7, 8}, store.Run{10, 11}, store.Run{15, 16}, store.Run{22, 24})
		expect(12, 19, store.Run{15, 16}, store.Run{20, 24})
		tidy(t, s, time.UnixMicro(first*epochUs), 3650*oneDay)
	}
	must.OK(t, s.AcceptSample(first+23, 9))
	tidy(t, s, time.UnixMicro(first*epochUs).Add(100*oneDay), 3650*oneDay)
	expect(0, 23, store.Run{0, 2}, store.Run{7, 8}, store.Run{10, 11}, store.Run{15, 16}, store.Run{22, 23})

	// An earlier release has no index, and leaves one commitment of each hour.
	s.restart(t, func(tx *bolt.Tx) error {
		return errors.Join(bucketOf(tx, patient).DeleteBucket([]byte("accepted")), bucketOf(tx, patient).Delete([]byte("covered")))
	})
	expect(0, 23)
}
