package store_test

import (
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

// TestDiscardSparesClosedEpochsAndEarlierRows also checks that data still in the buffer is deleted.
func TestDiscardSparesClosedEpochsAndEarlierRows(t *testing.T) {
	const next = start + epochUs
	for name, tt := range map[string]struct {
		from     int64
		beats    int    // that stay
		observed uint64 // seconds that stay
	}{
		"from a closed epoch on":     {start, 3, 300},
		"from inside an open one on": {next + 12*second, 5, 312},
	} {
		s := open(t)
		add(t, s, paused(epoch0))
		add(t, s, store.PatientBatch{Segments: []store.Segment{{From: start, To: next + epochUs}}})
		closeTo(t, s, epoch0+1)
		add(t, s, paused(epoch0+1))
		late := paused(epoch0 + 2)
		late.Gaps = []store.Gap{{From: next + epochUs, To: next + epochUs + second, Cause: "missing"}}
		fresh := ecg.Beat{At: next + 20*second, Flags: ecg.First}
		b := store.NewBuffer(s, time.Minute)
		for _, d := range []store.PatientBatch{late, {DiscardFrom: tt.from, Beats: []ecg.Beat{fresh}}} {
			must.OK(t, b.Add(store.Batch{patient: d}))
		}
		_, err := b.Flush()
		must.OK(t, err)
		closeTo(t, s, epoch0+3)
		want := append(slices.Concat(paused(epoch0).Beats, paused(epoch0+1).Beats)[:tt.beats], fresh)
		if got := stored(t, s, 0, 1<<62); !slices.Equal(got, want) {
			t.Errorf("%s: beats = %v, want %v", name, got, want)
		}
		if got := window(t, s, epoch0, epoch0+3).OBS; got != tt.observed {
			t.Errorf("%s: %d observed seconds, want %d", name, got, tt.observed)
		}
		gaps, _ := s.Gaps(patient)
		kept, _ := s.Strip(patient, epoch0)
		gone, _ := s.Strip(patient, epoch0+2)
		if len(gaps) > 0 || kept == nil || gone != nil {
			t.Errorf("%s: gaps %v, strips %v and %v; want only the strip of the closed epoch", name, gaps, kept, gone)
		}
	}
}
