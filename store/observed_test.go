package store_test

import (
	"encoding/binary"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

// withGaps returns epoch k as 25 segments. Each has 8 s of intervals, and a second of signal beside them.
func withGaps(k int64) (d store.PatientBatch) {
	for i := range int64(25) {
		from := k*epochUs + 12*second*i
		d.Beats = append(d.Beats, train(from+second/2, slices.Repeat([]int32{1000}, 8)...)...)
		d.Segments = append(d.Segments, store.Segment{From: from, To: from + 9*second})
	}
	return d
}

// countAsBefore gives the only closed epoch the observed seconds that 0.11 counted.
func countAsBefore(seconds uint64) func(*bolt.Tx) error {
	return func(tx *bolt.Tx) error {
		b := bucketOf(tx, patient).Bucket([]byte("sums"))
		key, row := b.Cursor().First()
		body := slices.Clone(row[:len(row)-4])
		binary.BigEndian.PutUint64(body[9*8:], seconds)
		return b.Put(key, withChecksum("sums", patient, key, body))
	}
}

func TestOnlyNewlyClosedEpochsLoseTheTimeBesideGaps(t *testing.T) {
	s := open(t)
	add(t, s, withGaps(epoch0))
	add(t, s, withGaps(epoch0+1)) // it is open during the update
	closeTo(t, s, epoch0+1)
	s.restart(t, countAsBefore(225))
	closeTo(t, s, epoch0+2)
	var d series
	d.add(t, s)
	for _, s := range []*file{s, d.load(t, epoch0+1)} {
		epochs := walk(t, s)
		for i, want := range []uint64{225, 200} {
			k := epoch0 + int64(i)
			must.Equal(t, epochs[i].Observed, want)
			must.Equal(t, epochs[i].Totals, window(t, s, k, k+1))
		}
	}
}

// A strap that sends only intervals is observed from beat to beat, and each segment ends within a second.
func TestGapsDoNotRaiseTheRateOfAStrap(t *testing.T) {
	s := open(t)
	var d store.PatientBatch
	for i := range int64(30) {
		beats := train(start+10*second*i, slices.Repeat([]int32{750}, 10)...)
		beats[5].Flags = ecg.Quality
		d.Beats, d.Segments = append(d.Beats, beats...), append(d.Segments, store.Segment{From: beats[0].At, To: beats[10].At})
	}
	add(t, s, d)
	closeTo(t, s, epoch0+1)
	must.Equal(t, window(t, s, epoch0, epoch0+1).OBS, 225)
}
