package rhythm_test

import (
	"encoding/csv"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func isVentricular(e event.Event) bool {
	return e.Kind == event.VentricularFibrillation || e.Kind == event.VentricularTachycardia
}

func isStill(e event.Event) bool { return e.Kind == event.Pause || e.Kind == event.Asystole }

func recordIn(t *testing.T, path ...string) string {
	t.Helper()
	path[len(path)-1] += ".hea"
	return strings.TrimSuffix(ecgtest.File(t, path...), ".hea")
}

// shake adds a wave of 4.3 Hz and 1.4 mV to the seconds [from, to).
func (h *heart) shake(from, to int) *heart {
	for ms := 1000 * from; ms < 1000*to; ms++ {
		h.signal[ms] += int32(700 * math.Sin(2*math.Pi*4.3*float64(ms)/1000))
	}
	return h
}

func TestTremorIsArtefactWhereverTheEpochEnds(t *testing.T) {
	level.SkipIfQuick(t)
	for _, bound := range []float64{58, 66, 84, 140} {
		r := patch{phase: time.Duration((300 - bound) * float64(time.Second))}.record(t, resting().rest().rest().shake(60, 85))
		r.expect(t, found{event.Artefact, 60, 85, 3, 0})
		must.Equal(t, r.ventricular, 0)
		if !slices.ContainsFunc(r.epochs, func(e event.Epoch) bool { return len(e.Dismissed) > 0 }) {
			t.Errorf("bound at %g s: no epoch has a dismissed episode", bound)
		}
	}
}

// The times of a file count from 0.
func TestTremorAtTheStartOfAFile(t *testing.T) {
	patch{phase: -time.Duration(t0) * time.Microsecond}.record(t, resting().rest().rest().shake(60, 85)).expect(t, found{event.Artefact, 60, 85, 3, 0})
}

// The spike is the sharp part of this paced beat, so its copies go on. Their mean lacks the QRS complex and the T wave.
func TestSpikesThatMarchThroughFibrillationAreNoBeats(t *testing.T) {
	spike := []wave{{0, 16, 1500}}
	paced := slices.Concat(spike, []wave{{80, 70, -600}, {270, 120, 450}})
	h := new(heart).rhythm(paced, 60, 60).rhythm(spike, 60, 25).rhythm(paced, 60, 60).shake(60, 85)
	if r := (patch{}).record(t, h); !slices.ContainsFunc(r.events, isVentricular) {
		t.Errorf("got %v, want a ventricular rhythm", r.events)
	}
}

func TestRecordedNoiseAndStandstill(t *testing.T) {
	for name, want := range map[string]found{
		"tremor":       {event.Artefact, 120, 145, 3, 0},
		"brushing":     {event.Artefact, 120, 165, 5, 0},
		"pause_muscle": {event.Pause, 119.1, 126.8, .2, 0},
		"p_standstill": {event.Asystole, 119.5, 132.3, .2, 0},
	} {
		for _, phase := range []time.Duration{0, 175 * time.Second} {
			t.Run(fmt.Sprint(name, " from ", phase), func(t *testing.T) {
				r := analyse(t, openAt(t, recordIn(t, "..", "cases", "rhythm2", name), 0), phase)
				r.expect(t, want)
				if r.ventricular > 10 { // record 118 has some
					t.Errorf("%d ventricular beats", r.ventricular)
				}
			})
		}
	}
}

// In both records something marches through a true episode: pacing spikes, and flutter waves that resemble the smooth beats.
func TestNoTrueEpisodeIsDismissed(t *testing.T) {
	level.SkipIfQuick(t)
	for _, path := range [][]string{{"..", "cases", "rhythm2", "paced_vf_small"}, {"events", "vfdb", "418"}} {
		name := recordIn(t, path...)
		for _, hz := range []int{0, 130} {
			record := openAt(t, name, hz)
			for _, phase := range []time.Duration{0, 110, 125, 140, 160, 215} {
				r := analyse(t, record, phase*time.Second)
				dismissed := slices.ContainsFunc(r.epochs, func(e event.Epoch) bool { return e.Dismissed != nil })
				if dismissed || !slices.ContainsFunc(r.events, isVentricular) {
					t.Errorf("%s at %d Hz from %d s: dismissed %t, events %v", name, hz, phase, dismissed, r.events)
				}
			}
		}
	}
}

// The gates are the most tremor that may count as VT or VF, and the fewest pauses that must be found.
func TestAmbulatoryGates(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of ECG")
	}
	labels, err := csv.NewReader(strings.NewReader(string(testkit.Read(t, ecgtest.File(t, "ambulatory", "labels.csv"))))).ReadAll()
	must.OK(t, err)
	for hz, gate := range map[int]struct{ tremor, pauses, inNoise int }{250: {14, 32, 93}, 130: {16, 32, 95}} {
		events, count := map[string][]event.Event{}, map[string]int{}
		for _, label := range labels[1:] {
			name, truth := label[0], label[3]
			if events[name] == nil {
				events[name] = analyse(t, openAt(t, recordIn(t, "ambulatory", name), hz), 0).events
			}
			from, _ := strconv.ParseFloat(label[1], 64)
			to, _ := strconv.ParseFloat(label[2], 64)
			reports := func(e event.Event) bool {
				shared := min(to, float64(e.To)/1e6) - max(from, float64(e.From)/1e6)
				if truth == "tremor" {
					return isVentricular(e) && shared > 0
				}
				return isStill(e) && shared > 1.5
			}
			if slices.ContainsFunc(events[name], reports) {
				count[truth]++
			}
		}
		t.Logf("%d Hz: %v", hz, count)
		if count["tremor"] > gate.tremor || count["pause"] < gate.pauses || count["pause_in_noise"] < gate.inNoise {
			t.Errorf("%d Hz: got %v, the gates are %+v", hz, count, gate)
		}
	}
}
