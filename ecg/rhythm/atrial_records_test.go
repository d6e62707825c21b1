package rhythm_test

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/rhythm/evaluate"
)

func TestRecordedAtrialRhythms(t *testing.T) {
	for _, hz := range []int{0, 130} {
		for _, phase := range []time.Duration{0, 270 * time.Second} {
			t.Run(fmt.Sprint(hz, " Hz from ", phase), func(t *testing.T) {
				of := func(name string) result { return analyse(t, openAt(t, ecgtest.RhythmCase(t, name), hz), phase) }
				of("data_101_8").near(af, 140).expect(t, found{af, 18, 71, 2, 140})
				of("sinus_arrhythmia").expect(t)
				of("ventricular_ectopy").near(af, 0).expect(t)
				r := of("svt")
				r.near(svt, 158).expect(t, found{svt, 16, 44, 1.5, 158}, found{svt, 59, 82, 1.5, 158}, found{svt, 194, 209, 1.5, 158}, found{svt, 253, 262, 1.5, 158})
				if n := r.supraventricular(); n < 203 || n > 223 {
					t.Errorf("got %d supraventricular beats, want about 213", n)
				}
			})
		}
	}
}

// Record sel50 is in slow, fine AF throughout (model-labelled), and record 113 has sinus arrhythmia.
func TestFineAF(t *testing.T) {
	level.SkipIfQuick(t)
	episodes := analyse(t, openAt(t, recordIn(t, "ambulatory", "sel50"), 0), 0).only(af).events
	must.Equal(t, len(episodes), 1)
	const least = 455 // seconds, of 505
	if got := (episodes[0].To - episodes[0].From) / second; got < least {
		t.Errorf("got %d s of AF, want at least %d", got, least)
	}
	analyse(t, openAt(t, recordIn(t, "ecg/mitdb", "113"), 0), 0).only(af).expect(t)
}

// secondsOfAF returns the time that one lead of a record shows AF between two times, in seconds.
func secondsOfAF(t *testing.T, path string, lead int, from, to int64) int64 {
	t.Helper()
	record := openAt(t, path, 0)
	a := rhythm.NewAnalyzer(record.Rate(lead), nil)
	must.OK(t, record.Beats(lead, t0, ecg.DefaultTuning(), sinkOf(a)))
	r := result{epochs: a.Take(math.MaxInt64)}
	r.join(t, t0, t0+record.Length(lead).Microseconds())
	var sum int64
	for _, e := range r.only(af).events {
		sum += max(min(e.To, to*second)-max(e.From, from*second), 0)
	}
	return sum / second
}

// The AF of record 804 is model-labelled. The other rhythms follow from their databases' labels.
func TestAFAmongEctopicBeatsAndRepeatedWaves(t *testing.T) {
	level.SkipIfQuick(t)
	for name, c := range map[string]struct {
		dir, record string
		lead        int
		from, to    int64 // seconds
		least, most int64 // seconds of AF in that time
	}{
		"very frequent ectopy is mostly no AF":       {"long", "868", 0, 0, 1800, 0, 270},
		"it is no AF in the second lead":             {"long", "868", 1, 0, 1800, 0, 0},
		"AF of the same database is found":           {"long", "804", 0, 0, 1800, 1750, 1800},
		"few intervals among ventricular beats":      {"ecg/mitdb", "208", 1, 0, 1806, 0, 0},
		"a wave that repeats does not hide AF":       {"long", "p46", 0, 1800, 2100, 280, 300},
		"there is no AF before that onset":           {"long", "p46", 0, 0, 1790, 0, 0},
		"wide complexes do not hide all of their AF": {"long", "104", 0, 106, 637, 200, 531},
	} {
		t.Run(name, func(t *testing.T) {
			got := secondsOfAF(t, recordIn(t, c.dir, c.record), c.lead, c.from, c.to)
			t.Logf("record %s has %d s of AF", c.record, got)
			if got < c.least || got > c.most {
				t.Errorf("got %d s of AF, want %d to %d", got, c.least, c.most)
			}
		})
	}
}

// Four days of the Long Term AF Database have frequent ectopic beats between their episodes of AF.
func TestEctopyIsNoAF(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses four days of intervals")
	}
	set := evaluate.AtrialSet{Name: "ltafdb", Dirs: []string{"ltafdb"}}
	labels, err := set.Read(ecgtest.File(t, "atrial"))
	must.OK(t, err)
	days := []string{"13", "22", "47", "58"}
	labels = slices.DeleteFunc(labels, func(l *evaluate.AtrialLabels) bool { return !slices.Contains(days, l.Name) })
	must.Equal(t, len(labels), len(days))
	var c evaluate.AtrialCounts
	for _, l := range labels {
		c.Add(l, epochsOf(t, l, set.ECG, 0))
	}
	if f := c.Figures().Get("af_episodes_ppv"); f.Of-f.Count > 25 {
		t.Errorf("got %v, want at most 25 false episodes", f)
	}
	if f := c.Figures().Get("af_episodes_se"); f.Of-f.Count > 2 {
		t.Errorf("got %v, want at most 2 missed episodes", f)
	}
}

// The least figures of the development sets, in per cent, at their own rate and at 130 Hz.
var atrialFloors = map[string]map[string]float64{
	"afdb":     {"af_time_se": 99, "af_time_ppv": 99, "af_episodes_se": 90, "af_episodes_ppv": 85},
	"ltafdb":   {"af_time_se": 97.5, "af_time_ppv": 98.5, "af_episodes_se": 92, "af_episodes_ppv": 90, "af_onsets": 80},
	"mitdb":    {"af_time_se": 98, "af_time_ppv": 89, "af_episodes_se": 100, "sv_beats_se": 27, "sv_beats_ppv": 90, "svt_se": 64, "svt_ppv": 90},
	"cpsc2021": {"af_time_se": 83, "af_time_ppv": 99, "af_episodes_se": 100, "af_episodes_ppv": 100},
	"qtdb":     {"sv_beats_se": 90, "sv_beats_ppv": 90},
}

func TestAtrialGates(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses 40 days of intervals and 16 hours of ECG")
	}
	for _, set := range evaluate.AtrialSets {
		labels, err := set.Read(filepath.Dir(ecgtest.File(t, "atrial")))
		must.OK(t, err)
		rates := []int{0}
		if set.ECG {
			rates = append(rates, 130)
		}
		for _, hz := range rates {
			var c evaluate.AtrialCounts
			for _, l := range labels {
				c.Add(l, epochsOf(t, l, set.ECG, hz))
			}
			t.Logf("%s, %d Hz:\n%v", set.Name, hz, c.Figures())
			for name, least := range atrialFloors[set.Name] {
				if f := c.Figures().Get(name); f.Of == 0 || f.Value() < least {
					t.Errorf("%s, %d Hz: got %v, want at least %g", set.Name, hz, f, least)
				}
			}
			if f := c.Figures().Get("false_af_records"); f.Value() > 5 {
				t.Errorf("%s, %d Hz: got %v, want at most 5 %%", set.Name, hz, f)
			}
		}
	}
}

func epochsOf(t *testing.T, l *evaluate.AtrialLabels, hasECG bool, hz int) []event.Epoch {
	t.Helper()
	if hasECG {
		record := openAt(t, l.Path, hz)
		a := rhythm.NewAnalyzer(record.Rate(0), nil)
		must.OK(t, record.Beats(0, 0, ecg.DefaultTuning(), sinkOf(a)))
		return a.Take(math.MaxInt64)
	}
	a := rhythm.NewIntervalAnalyzer()
	for i := range l.Beats {
		a.Beat(l.Listed(i))
	}
	return a.Take(math.MaxInt64)
}
