package rhythm_test

import (
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/must"
)

// detections returns the number of beats that the QRS detector finds.
func detections(t *testing.T, record *wfdb.Record) (n int) {
	t.Helper()
	must.OK(t, record.Beats(0, t0, ecg.DefaultTuning(), ecg.Sink{Beat: func(ecg.Peak, ecg.Beat) error { n++; return nil }}))
	return n
}

func (h *heart) sampled(hz int64) *wfdb.Record {
	n := int64(len(h.signal)) * hz / 1000
	return wfdb.Microvolts("heart", 1000*hz, n, func(sink func(int32) error) (err error) {
		for i := int64(0); i < n && err == nil; i++ {
			err = sink(h.signal[i*1000/hz])
		}
		return err
	})
}

// tallT adds beats whose T wave is higher than the QRS complex, and follows it by delay ms.
func (h *heart) tallT(delay, rr, count int) *heart {
	for range count {
		h.beat([]wave{{0, 70, 600}}, rr-delay, 1).beat([]wave{{0, 120, 870}}, delay, 1)
		h.beats = h.beats[:len(h.beats)-1]
	}
	return h
}

func TestTallTWavesAreNoBeatsButEctopicBeatsAre(t *testing.T) {
	bigeminy := func(ectopic []wave) *heart {
		h := new(heart)
		for range 40 {
			h.beat([]wave{{0, 70, 600}}, 1150, 1).beat(ectopic, 450, 1)
		}
		return h
	}
	for name, h := range map[string]*heart{
		"T waves after 450 ms":         new(heart).tallT(450, 1600, 40),
		"T waves after 560 ms":         new(heart).tallT(560, 1600, 40),
		"T waves after 380 ms":         new(heart).tallT(380, 1000, 40),
		"an ectopic beat on a T wave":  new(heart).tallT(450, 1600, 20).beat(ventricular, 100, 1).tallT(450, 1600, 20),
		"bigeminy":                     bigeminy(scaled(ventricular, 40)),
		"bigeminy as blunt as T waves": bigeminy([]wave{{0, 120, 870}, {240, 150, -200}}),
		"a regular wide rhythm":        new(heart).beat([]wave{{0, 120, 750}}, 520, 100),
	} {
		for _, hz := range []int64{130, 500} {
			if got := detections(t, h.sampled(hz)); got != len(h.beats) {
				t.Errorf("%s at %d Hz: got %d beats, want %d", name, hz, got, len(h.beats))
			}
		}
	}
}

func TestTallTWavesHideNeitherBradycardiaNorVT(t *testing.T) {
	expectAll(t, map[string]scenario{
		"37/min": {new(heart).tallT(450, 1620, 50), []found{{event.Bradycardia, 0, 81, 3, 37}}},
		"VT": {new(heart).tallT(450, 1200, 50).rhythm(ventricular, 150, 20).tallT(450, 1200, 20),
			[]found{{event.VentricularTachycardia, 60, 80, 2, 150}}},
	}, event.Bradycardia, event.VentricularTachycardia, event.Artefact)
}

// The record has 182 beats. The first T waves pass before they are known, and so does some muscle noise.
func TestRecordedTallTWaves(t *testing.T) {
	for _, hz := range []int{250, 130} {
		record := openAt(t, ecgtest.RhythmCase(t, "t_waves"), hz)
		if got := detections(t, record); got < 182 || got > 189 {
			t.Errorf("%d Hz: got %d beats, want 182 to 189", hz, got)
		}
		var slow time.Duration
		for _, e := range analyse(t, record, 0).only(event.Bradycardia).events {
			slow += e.Duration()
		}
		if slow < 200*time.Second {
			t.Errorf("%d Hz: got %v of bradycardia, want at least 200 s", hz, slow)
		}
	}
}
