package store_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"testing"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// markedRR is the interval of the beats whose bytes the tests look for.
const markedRR = 0x7e57ab1e

// manyBeats returns a store in which the patient has more beats than one transaction reads or erases.
func manyBeats(t *testing.T) (s *file, n int) {
	t.Helper()
	s = open(t)
	beats := make([]ecg.Beat, 17_000)
	for i := range beats {
		beats[i] = ecg.Beat{At: start + int64(i)*second, RR: markedRR, Flags: ecg.Range}
	}
	add(t, s, store.PatientBatch{Beats: beats, State: []byte("her detector's state")})
	return s, len(beats)
}

// erase runs a whole erasure.
func (s *file) erase(ctx context.Context, id string) (found bool, err error) {
	if found, err = s.BeginErasure(id, 0); err != nil {
		return false, err
	}
	return found, s.FinishErasures(ctx)
}

func hasTraces(t *testing.T, s *file) bool {
	t.Helper()
	data := testkit.Read(t, s.path)
	return bytes.Contains(data, binary.BigEndian.AppendUint32(nil, markedRR)) || bytes.Contains(data, []byte("her detector's state"))
}

// interrupting is a context that calls do whenever an erasure checks it, between two transactions.
type interrupting struct {
	context.Context
	do func() error
}

func (b interrupting) Err() error { return b.do() }

// TestAnInterruptedErasureIsFinished records another patient between the transactions of an
// erasure, and interrupts the erasure one transaction later each time.
func TestAnInterruptedErasureIsFinished(t *testing.T) {
	s, _ := manyBeats(t)
	crash, recorded, steps, limit := errors.New("crash"), 0, 0, 1
	ctx := interrupting{t.Context(), func() error {
		if steps++; steps > limit {
			return crash
		}
		recorded++
		_, err := s.Append(store.Batch{other: {Beats: []ecg.Beat{{At: start + int64(recorded)*second, RR: 1000}}}})
		return err
	}}
	found, err := s.erase(ctx, patient)
	must.Is(t, err, crash)
	must.Equal(t, found, true)
	if _, left, _ := s.LastBeat(patient); left {
		t.Fatal("a beat is still readable after the first step")
	}
	if !hasTraces(t, s) {
		t.Fatal("the patient's rows are gone after the first step, want them moved aside")
	}
	for ; errors.Is(err, crash); limit *= 2 {
		s.restart(t)
		steps = 0
		err = s.FinishErasures(ctx)
	}
	if err != nil || hasTraces(t, s) {
		t.Errorf("finished with %v; traces are left: %t", err, hasTraces(t, s))
	}
	s.restart(t)
	got := 0
	if err := errors.Join(s.Check(), s.EachBeat(other, func(ecg.Beat) error { got++; return nil })); err != nil || got != recorded {
		t.Errorf("the other patient has %d of %d beats, %v", got, recorded, err)
	}
	if found, err := s.erase(t.Context(), patient); found || err != nil {
		t.Errorf("second erasure: found %t, %v, want nothing", found, err)
	}
}

// TestAnErasureWaitsForReaders checks that a transaction that began before the erasure keeps its
// pages.
func TestAnErasureWaitsForReaders(t *testing.T) {
	s := twoPatients(t)
	commit(t, s, epoch0)
	err := s.Samples(0, func(int64, store.Sample) error { return s.ZeroFirstPages() })
	if !errors.Is(err, store.ErrReaders) {
		t.Errorf("inside a read transaction: %v, want %v", err, store.ErrReaders)
	}
}

// TestAnExportHoldsNoTransaction checks that the file can grow during an export, whose reader may
// take any time. bbolt cannot remap the file while a transaction is open.
func TestAnExportHoldsNoTransaction(t *testing.T) {
	s, want := manyBeats(t)
	got := 0
	err := s.EachBeat(patient, func(b ecg.Beat) error {
		if b.At != start+int64(got)*second {
			t.Fatalf("beat %d is at %d", got, b.At)
		}
		if got++; got != 1 && got != want {
			return nil
		}
		return s.ZeroFirstPages()
	})
	if err != nil || got != want {
		t.Errorf("read %d of %d beats, %v", got, want, err)
	}
}
