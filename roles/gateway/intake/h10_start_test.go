package intake

import (
	"math"
	"testing"
	"time"

	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/polar"
)

// TestAnH10ThatSettlesLosesNoObservedBeats checks that the time in which beats are missed does not count as observed.
func TestAnH10ThatSettlesLosesNoObservedBeats(t *testing.T) {
	batch, _ := listen(t, radioOf(t, "polar-pmd"), sourceState{}, polar.H10Link(t, radioStart, time.Minute, synth.Config{Seed: 7, MeanMS: 1000}))
	observed, _ := secondsOf(batch)
	if rate := 60 * float64(len(batch.Beats)) / observed; math.Abs(rate-60) > 2 || observed < 57 {
		t.Errorf("%d beats in %.1f observed seconds, want 60/min in at least 57 s", len(batch.Beats), observed)
	}
}

// TestAnH10ThatSettlesAddsNoBeats uses a slow heart, whose long intervals leave room for false beats.
func TestAnH10ThatSettlesAddsNoBeats(t *testing.T) {
	level.SkipIfQuick(t)
	const meanMS = 1430
	for seed := range uint64(40) {
		batch, _ := listen(t, radioOf(t, "polar-pmd"), sourceState{}, polar.H10Link(t, radioStart, 15*time.Second, synth.Config{Seed: seed, MeanMS: meanMS}))
		if len(batch.Beats) < 7 {
			t.Fatalf("seed %d: %d beats in 15 s, want at least 7", seed, len(batch.Beats))
		}
		for _, b := range batch.Beats[1:] {
			if b.RR < meanMS*3/4 || b.RR > meanMS*5/4 {
				t.Errorf("seed %d: an interval of %d ms, want about %d", seed, b.RR, meanMS)
			}
		}
	}
}
