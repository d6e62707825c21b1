package store_test

import (
	"crypto/sha256"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/store"
)

// TestAFlatEpochHasNotes although it changes no sum.
func TestAFlatEpochHasNotes(t *testing.T) {
	s, digest := open(t), sha256.Sum256([]byte{1})
	add(t, s, store.PatientBatch{Traces: []strip.Trace{{Epoch: epoch0 + 1, Strip: []byte{1}, Notes: strip.Notes{Strip: digest}}}})
	closeTo(t, s, epoch0+3)
	if got, ok := notes(t, s, epoch0+1); !ok || got.Notes.Strip != digest {
		t.Errorf("got %+v, %t; want closed notes that name the strip", got, ok)
	}
	if _, ok := notes(t, s, epoch0+2); ok {
		t.Error("an epoch without samples has notes")
	}
}

// TestRecordedWindow uses three observed hours in which epochs 0, 1 and 30 have a heartbeat and the
// others have noise.
func TestRecordedWindow(t *testing.T) {
	s := open(t)
	b := store.PatientBatch{Segments: []store.Segment{{From: firstHour * epochUs, To: (firstHour + 36) * epochUs}}}
	for k := range int64(36) {
		beat := ecg.Beat{At: (firstHour+k)*epochUs + second, RR: 800}
		if k > 1 && k != 30 {
			beat.Flags = ecg.Quality
		}
		b.Beats = append(b.Beats, beat)
	}
	add(t, s, b)
	closeTo(t, s, firstHour+36)
	check := func(from, to int64, beats, observed, rejected uint64) {
		t.Helper()
		got, err := s.RecordedWindow(patient, firstHour+from, firstHour+to)
		if err != nil || got.N != beats || got.OBS != observed || got.REJ != rejected {
			t.Errorf("epochs [%d, %d): got %d beats, %d s, %d rejected, %v; want %d, %d and %d", from, to, got.N, got.OBS, got.REJ, err, beats, observed, rejected)
		}
	}
	check(0, 36, 3, 900, 0)
	check(1, 30, 1, 300, 0)
	check(2, 30, 0, 0, 0)
	tidy(t, s, time.UnixMicro(firstHour*epochUs).Add(100*oneDay), 30*oneDay)
	check(0, 36, 3, 24*300, 21) // the two hours with heartbeats, whole
	check(12, 24, 0, 0, 0)
}
