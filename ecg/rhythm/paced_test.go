package rhythm_test

import (
	"testing"

	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestPacedBeatsAreNotVentricular(t *testing.T) {
	level.SkipIfQuick(t)
	// sinus returns a sinus rhythm, and wide such a rhythm that n wide beats interrupt.
	sinus := func(rr int) *heart { return new(heart).beat(normal, rr, 100) }
	wide := func(sinusRR, rr, n int) *heart {
		return sinus(sinusRR).beat(ventricular, rr, n).beat(normal, sinusRR, 10)
	}
	// ectopic adds n wide beats with the given intervals, each of which a normal beat follows.
	ectopic := func(h *heart, before, after, n int) *heart {
		for range n {
			h.beat(ventricular, before, 1).beat(normal, after, 1)
		}
		return h
	}
	drifting := func(last int) *heart {
		return sinus(800).beat(ventricular, 850, 14).beat(ventricular, 890, 14).beat(ventricular, last, 14).beat(normal, 800, 10)
	}
	gaps := sinus(800)
	for range 8 {
		gaps.beat(ventricular, 850, 6).drop(450)
	}
	for name, tt := range map[string]struct {
		heart *heart
		want  int
	}{
		"25 paced beats":                        {wide(800, 850, 25), 0},
		"24 are too few to tell":                {wide(800, 850, 24), 24},
		"pacing at 58/min":                      {wide(800, 1035, 40), 0},
		"an escape rhythm at 56/min":            {wide(800, 1070, 40), 40},
		"pacing at 88/min":                      {wide(640, 680, 40), 0},
		"slow VT at 92/min":                     {wide(640, 650, 40), 40},
		"pacing at the dominant beat's rate":    {wide(1000, 985, 40), 0},
		"an idioventricular rhythm, 5 % faster": {wide(1000, 950, 40), 40},
		"a rate that drifts by 8 %":             {drifting(920), 0},
		"an escape rhythm that drifts by 12 %":  {drifting(952), 42},
		"a third are ectopic":                   {ectopic(wide(800, 850, 30), 500, 850, 15), 15},
		"more than a third are":                 {ectopic(wide(800, 850, 30), 500, 850, 16), 46},
		"a fusion beat that is 13 % early":      {ectopic(wide(900, 950, 30), 783, 880, 1), 0},
		"an ectopic beat that is 17 % early":    {ectopic(wide(900, 950, 30), 747, 880, 1), 1},
		"the next interval is 17 % longer":      {ectopic(wide(800, 850, 30), 800, 936, 1), 0},
		"it is 23 % longer, a pause":            {ectopic(wide(800, 850, 30), 800, 984, 1), 1},
		"bigeminy":                              {ectopic(sinus(900), 600, 1200, 40), 40},
		"bigeminy late in diastole":             {ectopic(sinus(900), 840, 960, 40), 40},
		"interpolated bigeminy":                 {ectopic(sinus(700), 700, 700, 40), 40},
		"a quarter follow a wide beat":          {ectopic(wide(700, 700, 11), 700, 700, 29), 0},
		"fewer do":                              {ectopic(wide(700, 700, 10), 700, 700, 30), 40},
		"pacing with lost frames":               {gaps.beat(normal, 850, 10), 0},
	} {
		t.Run(name, func(t *testing.T) { must.Equal(t, patch{}.record(t, tt.heart).ventricular, tt.want) })
	}
}

// Record 104 is paced, and has two labelled ventricular beats.
func TestAPacedRecordHasFewVentricularBeats(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses an hour of ECG")
	}
	for _, hz := range []int{360, 130} {
		record := openAt(t, ecgtest.File(t, "ecg", "mitdb", "104.hea"), hz)
		if got := analyse(t, record, 0).ventricular; got > 30 {
			t.Errorf("%d Hz: got %d ventricular beats, want at most 30", hz, got)
		}
	}
}
