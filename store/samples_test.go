package store_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"

	"github.com/fxamacker/cbor/v2"
	bolt "go.etcd.io/bbolt"

	"statnet/store"
	"statnet/test/must"
)

// twoPatients is a store in which both have beats.
func twoPatients(t *testing.T) *file {
	t.Helper()
	s := open(t)
	_, err := s.Append(store.Batch{patient: {Beats: train(start, 800, 800)}, other: {Beats: train(start, 800, 800)}})
	must.OK(t, err)
	return s
}

const other = "p-0002"

func commitment(k, previous int64) store.Commitment {
	return store.Commitment{Epoch: k, Previous: previous, State: []byte{byte(k)}, Value: []byte{byte(k), 1}, Proof: []byte{byte(k), 2}}
}

// commit commits to consecutive epochs for both patients.
func commit(t *testing.T, s *file, epochs ...int64) {
	t.Helper()
	for _, k := range epochs {
		made := map[string]store.Commitment{}
		for _, id := range []string{patient, other} {
			made[id] = commitment(k, newestOf(t, s, id, k))
		}
		must.OK(t, s.Commit(k, made))
	}
}

// send signs SAMPLEs.
func send(t *testing.T, s *file, epochs ...int64) {
	t.Helper()
	for _, k := range epochs {
		must.OK(t, s.SealSample(k, []byte{byte(k), 3}))
	}
}

// statusOf returns the status of an epoch's SAMPLE, or "none".
func statusOf(t *testing.T, s *file, k int64) string {
	t.Helper()
	sm, ok, err := s.Sample(k)
	must.OK(t, err)
	if !ok {
		return "none"
	}
	return sm.Status.String()
}

func newestOf(t *testing.T, s *file, id string, k int64) int64 {
	t.Helper()
	c, _, err := s.Newest(id, k)
	must.OK(t, err)
	return c.Epoch
}

// TestAnEpochIsCommittedOnce checks that an epoch cannot be committed twice. A second commitment
// would open the same sums in two ways, and a second record would be evidence of equivocation.
func TestAnEpochIsCommittedOnce(t *testing.T) {
	s := twoPatients(t)
	commit(t, s, 5)
	again := func(k int64) error { return s.Commit(k, map[string]store.Commitment{patient: commitment(k, 0)}) }
	if err := again(5); !errors.Is(err, store.ErrSample) {
		t.Errorf("commit again = %v, want ErrSample", err)
	}
	if err := again(4); !errors.Is(err, store.ErrSample) {
		t.Errorf("commit to an epoch before it = %v, want ErrSample", err)
	}
	send(t, s, 5)
	if err := s.SealSample(5, []byte("another record")); !errors.Is(err, store.ErrSample) {
		t.Errorf("seal again = %v, want ErrSample", err)
	}
	s.restart(t) // as after a power cut
	c, ok, err := s.Commitment(patient, 5)
	if err != nil || !ok || !bytes.Equal(c.Proof, []byte{5, 2}) {
		t.Errorf("after reopening: %+v, %t, %v, want the proof", c, ok, err)
	}
	reopened, ok, err := s.Sample(5)
	must.OK(t, err)
	must.Equal(t, ok, true)
	must.Equal(t, reopened.Status, store.SampleSealed)
	must.Equal(t, reopened.Leaf, []byte{5, 3})
	must.Equal(t, reopened.Patients[0], patient)
	must.OK(t, s.AcceptSample(5, 105))
	if c, _, _ := s.Commitment(patient, 5); c.Proof != nil || c.State == nil {
		t.Errorf("after acceptance: proof %x, state %x, want no proof and the state", c.Proof, c.State)
	}
	if err := errors.Join(s.AcceptSample(5, 106), s.CutSamples(5)); err != nil { // the acceptance arrives late
		t.Error(err)
	}
	if sm, _, err := s.Sample(5); err != nil || sm.Status != store.SampleAccepted || sm.Index != 105 {
		t.Errorf("SAMPLE after acceptance = %+v, %v; want it to stay", sm, err)
	}
	if last, err := s.LastSample(); err != nil || last != 5 {
		t.Errorf("the newest SAMPLE is of epoch %d, %v; want 5", last, err)
	}
	if err := s.Check(); err != nil {
		t.Error(err)
	}
}

// TestARefusedSampleTakesWhatIsBehindIt checks that later SAMPLEs are withdrawn too, and that
// the chain continues from the last accepted commitment.
func TestARefusedSampleTakesWhatIsBehindIt(t *testing.T) {
	s := twoPatients(t)
	commit(t, s, 5, 6, 7, 8, 9)
	send(t, s, 5, 6, 7)
	must.OK(t, errors.Join(s.AcceptSample(5, 105), s.CutSamples(6), s.CutSamples(6)))
	for k, want := range map[int64]string{5: "accepted", 6: "rejected", 7: "rejected", 8: "none", 9: "none"} {
		if got := statusOf(t, s, k); got != want {
			t.Errorf("SAMPLE %d is %s, want %s", k, got, want)
		}
	}
	for _, id := range []string{patient, other} {
		if got := newestOf(t, s, id, 10); got != 5 {
			t.Errorf("head of %s = %d, want 5, the last accepted", id, got)
		}
	}
	commit(t, s, 8) // again, on 5
	must.OK(t, s.CutSamples(7))
	if c, ok, err := s.Commitment(other, 8); err != nil || !ok || c.Previous != 5 {
		t.Errorf("epoch 8 made anew = %+v, %t, %v; want it behind 5, whoever hears again that 7 is refused", c, ok, err)
	}
	if err := s.CutSamples(8); err != nil || statusOf(t, s, 8) != "none" {
		t.Errorf("taken back: %v; SAMPLE 8 is %s, want none", err, statusOf(t, s, 8))
	}
}

// TestSamplesOfEarlierBuilds covers states that earlier releases could leave: an undecided SAMPLE
// before an accepted one, a dead commitment in either, and a commitment without a SAMPLE.
func TestSamplesOfEarlierBuilds(t *testing.T) {
	s := twoPatients(t)
	commit(t, s, 5, 6, 7, 8)
	send(t, s, 5, 6, 7)
	must.OK(t, errors.Join(s.AcceptSample(5, 105), s.AcceptSample(7, 107)))
	s.restart(t, func(tx *bolt.Tx) error {
		dead, key := commitment(7, 6), binary.BigEndian.AppendUint64(nil, 7)
		dead.Dead = true
		body, err := cbor.Marshal(dead)
		return errors.Join(err, tx.Bucket([]byte("samples")).Delete(binary.BigEndian.AppendUint64(nil, 8)),
			bucketOf(tx, other).Bucket([]byte("commits")).Put(key, withChecksum("commits", other, key, body)))
	})
	if got := newestOf(t, s, patient, 9); got != 7 {
		t.Errorf("head = %d, want 7: 8 has no SAMPLE", got)
	}
	if got := newestOf(t, s, other, 9); got != 6 {
		t.Errorf("head = %d, want 6: 7 is dead", got)
	}
	if err := s.CutSamples(6); err != nil || statusOf(t, s, 6) != "rejected" || statusOf(t, s, 7) != "accepted" {
		t.Errorf("%v; SAMPLEs 6 and 7 are %s and %s, want rejected and accepted", err, statusOf(t, s, 6), statusOf(t, s, 7))
	}
	commit(t, s, 8)
}

// TestAllPatientsOrNone checks that an epoch is committed in one transaction.
func TestAllPatientsOrNone(t *testing.T) {
	s := twoPatients(t)
	if err := s.Commit(5, map[string]store.Commitment{patient: commitment(5, 0), "p-9999": commitment(5, 0)}); !errors.Is(err, store.ErrPatient) {
		t.Errorf("a stranger among the patients = %v, want %v", err, store.ErrPatient)
	}
	if _, ok, err := s.Commitment(patient, 5); ok || err != nil || statusOf(t, s, 5) != "none" {
		t.Errorf("a commitment is stored after that: %t, %v", ok, err)
	}
}

func TestSamplesRefuse(t *testing.T) {
	s := twoPatients(t)
	commit(t, s, 5)
	one := func(k int64, id string, c store.Commitment) error {
		return s.Commit(k, map[string]store.Commitment{id: c})
	}
	for name, tt := range map[string]struct {
		got, want error
	}{
		"a SAMPLE without commitments":   {s.Commit(6, nil), store.ErrSample},
		"accepted before it is sealed":   {s.AcceptSample(5, 7), store.ErrSample},
		"accepted, of an unknown epoch":  {s.AcceptSample(9, 7), store.ErrSample},
		"an empty record":                {s.SealSample(5, nil), store.ErrBatch},
		"of an unknown epoch":            {s.SealSample(9, []byte{1}), store.ErrSample},
		"epoch 0":                        {one(0, patient, commitment(0, 0)), store.ErrBatch},
		"a commitment of another epoch":  {one(9, patient, commitment(8, 0)), store.ErrBatch},
		"before its predecessor":         {one(7, patient, commitment(7, 8)), store.ErrBatch},
		"a long state":                   {one(9, patient, store.Commitment{Epoch: 9, State: make([]byte, 4<<10+1)}), store.ErrBatch},
		"of an unknown patient":          {one(9, "p-9999", commitment(9, 0)), store.ErrPatient},
		"an epoch of an unknown patient": {second3(s.Epoch("p-9999", 9, store.Chain{})), store.ErrPatient},
	} {
		if !errors.Is(tt.got, tt.want) {
			t.Errorf("%s = %v, want %v", name, tt.got, tt.want)
		}
	}
}

func second3(_ store.Epoch, _ bool, err error) error { return err }
