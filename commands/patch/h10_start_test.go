package patch

import (
	"math"
	"testing"
	"time"

	"statnet/ecg/synth"
	"statnet/test/polar"
)

// TestTryFindsThePulseOfAnH10ThatSettles checks the manual's criterion, a heart rate that matches the pulse.
func TestTryFindsThePulseOfAnH10ThatSettles(t *testing.T) {
	for _, length := range []time.Duration{10 * time.Second, time.Minute} {
		got := try(t, "polar-pmd", polar.H10Link(t, time.Unix(1_800_000_000, 0), length, synth.Config{Seed: 7, MeanMS: 1000})...)
		if math.Abs(got.HeartRate-60) > 2 {
			t.Errorf("%d beats in %v, %.0f/min, want 60/min", got.Beats, length, got.HeartRate)
		}
	}
}
