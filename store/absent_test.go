package store_test

import (
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

func erasedBefore(t *testing.T, s *file, id string) int64 {
	t.Helper()
	absent, err := s.Absent(id)
	must.OK(t, err)
	return absent.Erased
}

// TestDeletedTimeIsMarked checks that the mark covers an open epoch, that it survives a restart and a
// second deletion, and that a patient without data gets none.
func TestDeletedTimeIsMarked(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: []ecg.Beat{{At: start + 2*epochUs, RR: 800}}})
	for range 2 {
		must.OK(t, s.Forget(patient))
		s.restart(t)
		must.Equal(t, erasedBefore(t, s, patient), epoch0+3)
	}
	must.OK(t, s.CloseEpochs(other, epoch0))
	_, err := s.BeginErasure(other, epoch0+5)
	must.OK(t, err)
	must.Equal(t, erasedBefore(t, s, other), 0)
}

func TestAnErasedStayTakesNoDataAgain(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: []ecg.Beat{{At: start + second, RR: 800}}})
	_, err := s.BeginErasure(patient, epoch0+5)
	must.OK(t, err)
	must.Equal(t, erasedBefore(t, s, patient), epoch0+5)
	got := add(t, s, store.PatientBatch{Beats: []ecg.Beat{{At: start + 5*epochUs - 1, RR: 800}, {At: start + 5*epochUs, RR: 800}}})
	must.Equal(t, got, store.Report{Late: 1, Stored: 1})
}

func TestALossIsDecidedOnce(t *testing.T) {
	expect := func(s *file, want store.Loss, wantDecided bool) {
		t.Helper()
		got, decided, err := s.Loss()
		must.OK(t, err)
		must.Equal(t, got, want)
		must.Equal(t, decided, wantDecided)
	}
	s, first := open(t), store.Loss{Until: 7, Leaf: 9}
	s.restart(t)
	expect(s, store.Loss{}, false)
	must.OK(t, s.DecideLoss(first))
	must.OK(t, s.DecideLoss(store.Loss{Until: 8}))
	s.restart(t)
	expect(s, first, true)

	s.restart(t, func(tx *bolt.Tx) error { return tx.Bucket([]byte("meta")).Delete([]byte("loss")) }) // as an earlier release creates it
	must.OK(t, s.DecideLoss(first))
	expect(s, store.Loss{}, true)
}

func TestAReplacementLeavesTheOldRecordingOrTheNewOne(t *testing.T) {
	s := open(t)
	recording := func(state string, at int64) store.PatientBatch {
		return store.PatientBatch{Beats: []ecg.Beat{{At: at, RR: 800}}, State: []byte(state), Until: at + 2*epochUs}
	}
	expect := func(state string, at int64) {
		t.Helper()
		s.restart(t)
		got, err := s.State(patient)
		must.OK(t, err)
		must.Equal(t, string(got), state)
		runs, err := s.Recorded(patient, 0, epoch0+10)
		must.OK(t, err)
		must.Equal(t, runs, []store.Run{{From: at / epochUs, To: at/epochUs + 1}})
	}
	add(t, s, recording("old", start+epochUs))
	must.Is(t, s.Replace(patient, []store.PatientBatch{recording("new", start), recording("new", -1)}), store.ErrBatch)
	expect("old", start+epochUs)
	must.OK(t, s.Replace(patient, []store.PatientBatch{recording("new", start)}))
	expect("new", start)
}
