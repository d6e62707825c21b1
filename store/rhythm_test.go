package store_test

import (
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/store"
)

// rhythmAt fills an epoch with intervals that alternate: regular within 6 % of each
// other, irregular above.
func rhythmAt(t *testing.T, s *file, k int64, a, b int32) {
	t.Helper()
	at, from := k*epochUs, k*epochUs
	var beats []ecg.Beat
	for i := 0; at < (k+1)*epochUs-2*second; i++ {
		rr := a
		if i%2 == 1 {
			rr = b
		}
		at += int64(rr) * 1000
		beats = append(beats, ecg.Beat{At: at, RR: rr})
	}
	add(t, s, store.PatientBatch{Beats: beats, Segments: []store.Segment{{From: from, To: (k + 1) * epochUs}}})
}

// TestRhythmBesideThePrefixSums checks that epochs closed by an earlier release count as not
// analysable, and that nothing else is lost.
func TestRhythmBesideThePrefixSums(t *testing.T) {
	s := open(t)
	const k = 5984434
	rhythmAt(t, s, k, 800, 810)
	rhythmAt(t, s, k+1, 700, 900)
	closeTo(t, s, k+2)
	if w := window(t, s, k, k+2); w.Analysable != 2 || w.Irregular != 1 {
		t.Fatalf("%d epochs analysable, %d irregular; want 2 and 1", w.Analysable, w.Irregular)
	}
	before := window(t, s, k, k+2)
	s.restart(t, func(tx *bolt.Tx) error { return bucketOf(tx, patient).DeleteBucket([]byte("rhythm")) }) // as an earlier release writes it
	rhythmAt(t, s, k+2, 700, 900)
	closeTo(t, s, k+3)
	if w := window(t, s, k, k+3); w.Analysable != 1 || w.Irregular != 1 || w.N <= before.N {
		t.Errorf("%d epochs analysable, %d irregular, %d beats; want one of each, and more than %d", w.Analysable, w.Irregular, w.N, before.N)
	}
	before.Analysable, before.Irregular = 0, 0
	if w := window(t, s, k, k+2); w != before {
		t.Errorf("epochs of before: %+v, want %+v", w, before)
	}
}

// TestPauses checks that a pause needs more than three seconds in a good signal, and that a lost
// patch is not one.
func TestPauses(t *testing.T) {
	for _, tt := range []struct {
		name string
		rr   int32
		flag ecg.Flags // of the beat before, then of the one that ends it
		next ecg.Flags
		want uint64
	}{
		{"a pause", 3400, 0, ecg.Range, 1}, {"three seconds", 3000, 0, ecg.Jump, 0}, {"half a minute", 30_000, 0, ecg.Range, 1},
		{"a patch that was lost", 31_000, 0, ecg.Range, 0}, {"behind a bad signal", 3400, ecg.Quality, ecg.Range, 0},
		{"before a bad signal", 3400, 0, ecg.Range | ecg.Quality, 0}, {"a new segment", 0, 0, ecg.First, 0},
	} {
		s := open(t)
		const k = 5984434
		at := k*epochUs + 10*second
		beats := []ecg.Beat{{At: at, RR: 800, Flags: tt.flag}, {At: at + max(int64(tt.rr), 1)*1000, RR: tt.rr, Flags: tt.next}}
		add(t, s, store.PatientBatch{Beats: beats})
		closeTo(t, s, k+1)
		if got := window(t, s, k, k+1).Pauses; got != tt.want {
			t.Errorf("%s: %d pauses, want %d", tt.name, got, tt.want)
		}
	}
}
