package store_test

import (
	"crypto/sha256"
	"errors"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/store"
	"statnet/test/must"
)

// paused returns an epoch with one pause of 4 s that ends after 14 s, and the notes from its ECG.
func paused(k int64) store.PatientBatch {
	at, packed := k*epochUs+10*second, []byte{1, 2, byte(k)}
	return store.PatientBatch{
		Beats: []ecg.Beat{{At: at - 800_000, Flags: ecg.First}, {At: at, RR: 800}, {At: at + 4*second, RR: 4000, Flags: ecg.Range}},
		Traces: []strip.Trace{{Epoch: k, Strip: packed, Notes: strip.Notes{Strip: sha256.Sum256(packed),
			Pauses: []strip.Pause{{End: 3, Ms: 3100, Moves: 1}, {End: 14_000, Ms: 4000, Moves: 2}}}}},
	}
}

func notes(t testing.TB, s *file, k int64) (strip.Opening, bool) {
	t.Helper()
	o, ok, err := s.Notes(patient, k)
	must.OK(t, err)
	return o, ok
}

// TestNotes checks that notes list the pauses that the sums count, whatever the source reports.
// They exist once the epoch is closed and are then final, even after a restart.
func TestNotes(t *testing.T) {
	s := open(t)
	add(t, s, paused(epoch0))
	if _, ok := notes(t, s, epoch0); ok {
		t.Error("an open epoch has notes")
	}
	closeTo(t, s, epoch0+1)
	first, ok := notes(t, s, epoch0)
	want := strip.Notes{Pauses: []strip.Pause{{End: 14_000, Ms: 4000, Moves: 2}}, Strip: sha256.Sum256([]byte{1, 2, byte(epoch0 & 255)})}
	must.Equal(t, ok, true)
	must.Equal(t, first.Notes, want)
	must.Equal(t, window(t, s, epoch0, epoch0+1).Pauses, 1)
	late := paused(epoch0)
	late.Traces[0].Strip = []byte("another")
	add(t, s, late)
	s.restart(t)
	again, _ := notes(t, s, epoch0)
	must.Equal(t, again, first)
	if packed, err := s.Strip(patient, epoch0); err != nil || sha256.Sum256(packed) != want.Strip {
		t.Errorf("ECG %x, %v", packed, err)
	}

	// A list of intervals has no ECG, and no two epochs share a secret.
	b := paused(epoch0 + 1)
	b.Traces = nil
	add(t, s, b)
	closeTo(t, s, epoch0+2)
	second, ok := notes(t, s, epoch0+1)
	must.Equal(t, ok, true)
	must.Equal(t, second.Notes, strip.Notes{Pauses: []strip.Pause{{End: 14_000, Ms: 4000, Moves: strip.NoECG}}})
	if second.R == first.R {
		t.Errorf("two epochs share the secret %x", first.R)
	}
	if packed, err := s.Strip(patient, epoch0+1); err != nil || packed != nil {
		t.Errorf("ECG of a list: %x, %v", packed, err)
	}
	if err := s.Check(); err != nil {
		t.Error(err)
	}
}

// TestNotesOfAnEarlierBuild checks that epochs closed by an earlier release have no notes, and
// that its file stays usable.
func TestNotesOfAnEarlierBuild(t *testing.T) {
	s := open(t)
	add(t, s, paused(epoch0))
	closeTo(t, s, epoch0+1)
	s.restart(t, func(tx *bolt.Tx) error {
		p := bucketOf(tx, patient)
		return errors.Join(p.DeleteBucket([]byte("notes")), p.DeleteBucket([]byte("strips")))
	})
	if _, ok := notes(t, s, epoch0); ok {
		t.Error("an epoch of an earlier release has notes")
	}
	add(t, s, paused(epoch0+1))
	closeTo(t, s, epoch0+2)
	if _, ok := notes(t, s, epoch0+1); !ok {
		t.Error("the next epoch has none")
	}
}

// TestOldNotesGo checks that strips are deleted after their retention period, or at once without
// a grant, and notes once no query can cover them.
func TestOldNotesGo(t *testing.T) {
	s := open(t)
	for k := epoch0; k < epoch0+4; k++ {
		add(t, s, paused(k))
	}
	closeTo(t, s, epoch0+4)
	left := func(now time.Time, keep store.Keep) (notesLeft, stripsLeft int) {
		_, err := s.Tidy(now, keep)
		must.OK(t, err)
		for k := epoch0; k < epoch0+4; k++ {
			if _, ok := notes(t, s, k); ok {
				notesLeft++
			}
			if b, err := s.Strip(patient, k); err != nil {
				t.Fatal(err)
			} else if b != nil {
				stripsLeft++
			}
		}
		return notesLeft, stripsLeft
	}
	fortnight := store.Keep{Strips: func(string) time.Duration { return 14 * oneDay }}
	begin := time.UnixMicro(start)
	for _, tt := range []struct {
		now           time.Time
		keep          store.Keep
		notes, strips int
	}{
		{begin.Add(14 * oneDay), fortnight, 4, 4}, {begin.Add(14*oneDay + 10*time.Minute), fortnight, 4, 2},
		{begin.Add(time.Hour), store.Keep{}, 4, 0}, {begin.Add(91*oneDay + 5*time.Minute), fortnight, 3, 0},
	} {
		if n, strips := left(tt.now, tt.keep); n != tt.notes || strips != tt.strips {
			t.Errorf("after %v: notes of %d epochs and ECG of %d, want %d and %d", tt.now.Sub(begin), n, strips, tt.notes, tt.strips)
		}
	}
}
