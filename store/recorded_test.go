package store_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

const firstHour = (epoch0/12 + 1) * 12 // an epoch

// wearing stores and closes the epochs [from, to) of a patch that comes and goes, and returns those
// with a beat in a good signal. Some of these have rejected beats only, and some others have noise.
func wearing(t *testing.T, s *file, r *rand.Rand, from, to int64) (worn []int64) {
	t.Helper()
	var beats []ecg.Beat
	for k := from; k < to; k++ {
		beat := ecg.Beat{At: k*epochUs + second, RR: 800}
		switch r.IntN(10) {
		case 0:
			continue
		case 1:
			beat.Flags = ecg.Quality
		case 2:
			beat.RR = 100
		}
		if beats = append(beats, beat); beat.Flags == 0 {
			worn = append(worn, k)
		}
	}
	add(t, s, store.PatientBatch{Beats: beats})
	closeTo(t, s, to)
	return worn
}

func recordedEpochs(t *testing.T, s *file, from, to int64) (epochs []int64) {
	t.Helper()
	runs, err := s.Recorded(patient, from, to)
	must.OK(t, err)
	for i, run := range runs {
		if run.From >= run.To || i > 0 && run.From <= runs[i-1].To {
			t.Fatalf("runs are not ascending and apart: %v", runs)
		}
		for k := run.From; k < run.To; k++ {
			epochs = append(epochs, k)
		}
	}
	return epochs
}

// withoutRuns makes the file look as if an earlier release had written it.
func withoutRuns(tx *bolt.Tx) error {
	b := bucketOf(tx, patient)
	return errors.Join(b.DeleteBucket([]byte("runs")), b.Delete([]byte("indexed")))
}

// TestRecordedEpochsSurviveUpdateAndTidy follows a store from an earlier release through the update to the
// time when its beats are deleted and its sums are kept by the hour.
func TestRecordedEpochsSurviveUpdateAndTidy(t *testing.T) {
	level.SkipIfQuick(t)
	const middle, end = firstHour + 20*288, firstHour + 21*288
	s, r := open(t), rand.New(rand.NewPCG(6, 1))
	worn := wearing(t, s, r, firstHour, middle)
	check := func(when string) {
		t.Helper()
		for i := range 40 {
			from, to := firstHour-5, end+5
			if i > 0 {
				from += r.Int64N(21 * 288)
				to = from + 1 + r.Int64N(600)
			}
			want := slices.DeleteFunc(slices.Clone(worn), func(k int64) bool { return k < from || k >= to })
			if got := recordedEpochs(t, s, from, to); !slices.Equal(got, want) {
				t.Fatalf("%s: epochs [%d, %d): got %d recorded ones, want %d", when, from, to, len(got), len(want))
			}
		}
	}
	check("after an import")
	s.restart(t, withoutRuns)
	check("right after the update")
	for k := middle; k < end; k += 72 {
		worn = append(worn, wearing(t, s, r, k, k+72)...)
		check("while recording")
	}
	s.restart(t, withoutRuns)
	tidy(t, s, time.UnixMicro(end*epochUs).Add(100*oneDay), 30*oneDay)
	if left := stored(t, s, 0, end*epochUs); len(left) > 0 {
		t.Fatalf("%d beats are left, want none", len(left))
	}
	check("after beats were deleted")
}

// TestThinnedHoursOfAnOlderBuild checks that an hour of which only the sums are left counts as one
// recorded epoch.
func TestThinnedHoursOfAnOlderBuild(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: history(firstHour*epochUs, 8900)}) // into the last epoch of two hours
	closeTo(t, s, firstHour+24)
	tidy(t, s, time.UnixMicro(firstHour*epochUs).Add(100*oneDay), 30*oneDay)
	s.restart(t, withoutRuns)
	if got, want := recordedEpochs(t, s, firstHour+12, firstHour+24), []int64{firstHour + 23}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestDamagedRunsDoNotStopRecording(t *testing.T) {
	for name, damage := range map[string]func(*bolt.Tx) error{
		"index mark": func(tx *bolt.Tx) error { return bucketOf(tx, patient).Put([]byte("indexed"), make([]byte, 12)) },
		"last run": func(tx *bolt.Tx) error {
			runs := bucketOf(tx, patient).Bucket([]byte("runs"))
			key, _ := runs.Cursor().Last()
			return runs.Put(key, make([]byte, 12))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, r := open(t), rand.New(rand.NewPCG(6, 2))
			wearing(t, s, r, firstHour, firstHour+12)
			s.restart(t, damage)
			wearing(t, s, r, firstHour+12, firstHour+24)
			if window(t, s, firstHour+12, firstHour+24).N == 0 {
				t.Error("nothing was recorded after the damage")
			}
			if _, err := s.Recorded(patient, firstHour, firstHour+24); !store.IsUnreadable(err) {
				t.Errorf("got %v, want the damage reported", err)
			}
		})
	}
}
