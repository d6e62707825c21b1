package store_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestForget checks that none of the patient's data remains, that the other patient keeps
// everything, and that committed epochs are not recorded a second time.
func TestForget(t *testing.T) {
	s := twoPatients(t)
	must.OK(t, errors.Join(s.CloseEpochs(patient, epoch0+1), s.CloseEpochs(other, epoch0+1)))
	if err := s.Forget("p-9999"); err != nil {
		t.Errorf("a patient without recordings: %v", err)
	}
	for _, tt := range []struct {
		before func()
		late   int
	}{
		{func() {}, 0},
		{func() { commit(t, s, epoch0) }, 1},
	} {
		tt.before()
		must.OK(t, s.Forget(patient))
		if b, ok, err := s.LastBeat(patient); ok || err != nil {
			t.Errorf("a heartbeat is left: %v, %v", b, err)
		}
		if _, ok, err := s.Newest(patient, 1<<23); ok || err != nil {
			t.Errorf("a commitment is left: %v", err)
		}
		r, err := s.Append(store.Batch{patient: {Beats: []ecg.Beat{{At: start + 1, RR: 700}}}})
		if err != nil || r.Late != tt.late || r.Stored != 1-tt.late {
			t.Errorf("the first real heartbeat: %+v, %v; want %d late", r, err, tt.late)
		}
	}
	if sums, err := s.Window(other, 0, epoch0+1); err != nil || sums == (stat.Totals{}) {
		t.Errorf("the other patient's sums: %+v, %v", sums, err)
	}
}

// TestDropCommitments checks that commitments are dropped only within a run, which is then lost.
func TestDropCommitments(t *testing.T) {
	s := twoPatients(t)
	commit(t, s, 5, 6, 8)
	must.OK(t, s.DropCommitments(patient, store.Run{From: 6, To: 7}))
	for k, want := range map[int64]bool{5: true, 6: false, 8: true} {
		if _, ok, err := s.Commitment(patient, k); ok != want || err != nil {
			t.Errorf("commitment of epoch %d is there: %v, %v; want %v", k, ok, err, want)
		}
	}
	if got := newestOf(t, s, other, 7); got != 6 {
		t.Errorf("the other patient's head is epoch %d, want 6", got)
	}
	must.OK(t, s.DropCommitments("p-9999", store.Run{To: 3})) // a new disk has no data of her
	s.restart(t)
	for id, want := range map[string][]store.Run{patient: {{From: 6, To: 7}}, "p-9999": {{To: 3}}, other: nil} {
		absent, err := s.Absent(id)
		must.OK(t, err)
		must.Equal(t, absent, store.Absent{Lost: want})
	}
}

// TestErase checks that no byte of the patient's heartbeats, sums or openings is left in the file,
// and that the other patient's chain continues.
func TestErase(t *testing.T) {
	s := open(t)
	secret := bytes.Repeat([]byte("her opening "), 8)
	var beats []ecg.Beat
	for i := range int64(2000) { // more than one transaction writes over
		beats = append(beats, ecg.Beat{At: start + i*second, RR: 813})
	}
	_, err := s.Append(store.Batch{patient: {Beats: beats}, other: {Beats: train(start, 800, 800)}})
	must.OK(t, err)
	made := map[string]store.Commitment{patient: commitment(epoch0, 0), other: commitment(epoch0, 0)}
	hers := made[patient]
	hers.State = secret
	made[patient] = hers
	query := [32]byte{7}
	must.OK(t, errors.Join(s.Commit(epoch0, made), s.SaveAnswer(query, sampleAnswer())))
	send(t, s, epoch0)
	must.OK(t, s.AcceptSample(epoch0, 9))
	for range 2 { // again, as after a full disk
		_, err := s.erase(t.Context(), patient)
		must.OK(t, err)
	}
	if data := testkit.Read(t, s.path); bytes.Contains(data, secret) || bytes.Contains(data, binary.BigEndian.AppendUint32(nil, 813)) {
		t.Errorf("something of the patient is left in %d bytes", len(data))
	}
	answer, ok, err := s.Answer(query)
	must.OK(t, err)
	must.Equal(t, ok, true)
	must.Equal(t, len(answer.Spent), 1)
	must.Equal(t, answer.Spent[0].Patient, other)
	must.Equal(t, string(answer.Leaf), "sealed ANSWER")
	must.Equal(t, spent(t, s, patient), 0)
	must.Equal(t, spent(t, s, other), 1)
	if k := newestOf(t, s, patient, 1<<23); k != 0 {
		t.Errorf("a commitment of epoch %d is left", k)
	}
	if err := s.Commit(epoch0+1, map[string]store.Commitment{other: commitment(epoch0+1, newestOf(t, s, other, epoch0+1))}); err != nil {
		t.Errorf("the other patient's next commitment: %v", err)
	}
	if err := errors.Join(s.Close(), openAt(t, s.path).Check()); err != nil {
		t.Error(err)
	}
	if files, err := os.ReadDir(filepath.Dir(s.path)); len(files) != 1 || err != nil {
		t.Errorf("files %v, %v", files, err)
	}
}
