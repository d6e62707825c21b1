package intake

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/ecg/wfdb"
	"statnet/store"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

// These tests pass signals through the detector and the analysis, and check [store.Store.LastHeartbeat].

// report is the last heartbeat after one flush. Both times count from listStart.
type report struct{ at, heartbeat time.Duration }

// flushEachMinute stores a recording as a live source does, with a flush every minute.
func flushEachMinute(t *testing.T, all store.PatientBatch, length time.Duration) (reports []report) {
	t.Helper()
	st, start := openStore(t), listStart.UnixMicro()
	var cache store.HeartbeatCache
	for at := time.Minute; at <= length; at += time.Minute {
		now := start + at.Microseconds()
		b := store.PatientBatch{Until: now - Delay.Microseconds()}
		b.Beats = takeWhile(&all.Beats, func(b ecg.Beat) bool { return b.At < now })
		b.Traces = takeWhile(&all.Traces, func(t strip.Trace) bool { return (t.Epoch+1)*microsPerEpoch <= b.Until })
		_, err := st.Append(store.Batch{patient: b})
		must.OK(t, err)
		heartbeat, _, err := st.LastHeartbeat(patient, &cache)
		must.OK(t, err)
		restarted, _, err := st.LastHeartbeat(patient, new(store.HeartbeatCache))
		must.OK(t, err)
		must.Equal(t, restarted, heartbeat)
		reports = append(reports, report{at, time.Duration(max(heartbeat-start, 0)) * time.Microsecond})
	}
	return reports
}

func takeWhile[T any](list *[]T, wanted func(T) bool) (taken []T) {
	n := 0
	for n < len(*list) && wanted((*list)[n]) {
		n++
	}
	taken, *list = (*list)[:n], (*list)[n:]
	return taken
}

func (s ecgSignal) replay(t *testing.T) []report {
	t.Helper()
	return flushEachMinute(t, s.analyse(t), time.Duration(len(s.samples)/s.hz)*time.Second)
}

// arrests returns signals without a heartbeat, by name. It omits those that docs/reference/patches.md lists as limits.
func arrests(t *testing.T, hz int) map[string]wave {
	t.Helper()
	muscle, motion := recordedNoise(t, "ma", hz), recordedNoise(t, "em", hz)
	vf := readSignal(t, ecgtest.File(t, "events", "cudb", "cu01.hea"))
	vf.samples = vf.samples[220*vf.hz : 500*vf.hz]
	live := func(waves ...wave) wave { return sumOf(append(waves, whiteNoise(8))...) }
	all := map[string]wave{
		"flat":                  sumOf(),
		"arrest":                live(muscle.played(20)),
		"collapse":              live(muscle.played(20), collapse(motion)),
		"collapse with P waves": live(pWaves(100), collapse(motion)),
		"white noise of 80 µV":  whiteNoise(80),
	}
	if !level.Long {
		return all
	}
	for _, rms := range []float64{10, 20, 30, 40, 50, 60, 70, 90, 100, 120, 150, 200, 300, 500} {
		all[fmt.Sprintf("white noise of %v µV", rms)] = whiteNoise(rms)
		all[fmt.Sprintf("muscle noise of %v µV", rms)] = live(muscle.played(rms))
	}
	for _, rms := range []float64{10, 30, 40, 300, 500} {
		all[fmt.Sprintf("electrode motion of %v µV", rms)] = live(motion.played(rms))
	}
	for _, size := range []float64{50, 150} {
		all[fmt.Sprintf("P waves of %v µV", size)] = live(pWaves(size))
	}
	for _, size := range []float64{100, 1000} {
		all[fmt.Sprintf("hum at 50 Hz of %v µV", size)] = live(sine(50, size))
		all[fmt.Sprintf("hum at 60 Hz of %v µV", size)] = live(sine(60, size))
		all[fmt.Sprintf("wander of %v µV", size)] = live(sine(0.3, size))
		all[fmt.Sprintf("flutter of %v µV", size)] = live(sine(4, size))
		all[fmt.Sprintf("sine of 2 Hz of %v µV", size)] = live(sine(2, size))
	}
	for _, gain := range []float64{1, 0.3, 0.1} {
		all[fmt.Sprintf("VF times %v", gain)] = live(vf.played(gain))
	}
	for _, period := range []float64{15, 30, 120} {
		all[fmt.Sprintf("white noise with a gap every %v s", period)] = withLostFrames(whiteNoise(80), 1, period)
		all[fmt.Sprintf("muscle noise with a gap every %v s", period)] = withLostFrames(live(muscle.played(100)), 1, period)
	}
	return all
}

func TestNoiseIsNoHeartbeat(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of ECG")
	}
	const arrest = 401 * time.Second
	for _, hz := range []int{130, 250} {
		heart := heartUntilArrest(t, hz)
		for name, w := range arrests(t, hz) {
			t.Run(fmt.Sprintf("%s at %d Hz", name, hz), func(t *testing.T) {
				reports := heart.then(2299, w).replay(t)
				for _, r := range reports[:6] { // the minutes before the arrest
					if r.at-r.heartbeat > 5*time.Second {
						t.Fatalf("after %v the last heartbeat is at %v, want a new one", r.at, r.heartbeat)
					}
				}
				for _, r := range reports[15:] { // a whole epoch without a heartbeat has closed
					if (r.heartbeat - arrest).Abs() > 200*time.Second {
						t.Fatalf("after %v the last heartbeat is at %v, want about %v", r.at, r.heartbeat, arrest)
					}
				}
			})
		}
	}
}

func TestAPatchThatIsPutOnAgainIsHeard(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of ECG")
	}
	heart := heartUntilArrest(t, 130)
	for _, tt := range []struct {
		name   string
		off    wave
		within time.Duration
	}{
		{"no link", func(float64) float64 { return math.NaN() }, 2 * time.Minute},
		{"flat", sumOf(), 2 * time.Minute},
		{"white noise", whiteNoise(80), 2 * time.Minute},
		{"muscle noise, which misleads the flags", recordedNoise(t, "ma", 130).played(100), 10 * time.Minute},
	} {
		for _, back := range []int{1210, 1290, 1370, 1450} {
			t.Run(fmt.Sprintf("%s until %d s", tt.name, back), func(t *testing.T) {
				due := time.Duration(back)*time.Second + tt.within
				for _, r := range heart.then(back-401, tt.off).then(900, heart.played(1)).replay(t) {
					if r.at >= due && r.at-r.heartbeat > time.Minute {
						t.Fatalf("after %v the last heartbeat is at %v, want a new one", r.at, r.heartbeat)
					}
				}
			})
		}
	}
}

// longestSilence returns the greatest age of the last heartbeat, just before a flush.
func longestSilence(reports []report) (longest time.Duration) {
	for _, r := range reports {
		longest = max(longest, r.at+time.Minute-r.heartbeat)
	}
	return longest.Truncate(time.Second)
}

// replayIntervals replays a list of beats, as a heart rate patch delivers them.
func replayIntervals(t *testing.T, beats []ecg.Beat) []report {
	t.Helper()
	b := batcher{intervals: newIntervalAnalysis()}
	for _, beat := range beats {
		b.addInterval(beat)
	}
	end := beats[len(beats)-1].At
	return flushEachMinute(t, b.takeBatch(closingMark(end), sourceState{}, false), time.UnixMicro(end).Sub(listStart))
}

// labelledBeats returns the beats that the labels of a record give.
func labelledBeats(t *testing.T, record string) (beats []ecg.Beat) {
	t.Helper()
	header, err := wfdb.ReadHeader(record + ".hea")
	must.OK(t, err)
	labels, err := wfdb.ReadAnnotations(record + ".atr")
	must.OK(t, err)
	labels = slices.DeleteFunc(labels, func(a wfdb.Annotation) bool { return !a.IsBeat() })
	var cleaner ecg.Cleaner
	for _, a := range labels {
		us := (a.Sample - labels[0].Sample) * microsPerSecond * 1000 / header.RateMilliHz // the labels may begin late
		b, err := cleaner.Put(ecg.Peak{}, us*1000, listStart.UnixMicro()+us)
		must.OK(t, err)
		beats = append(beats, b)
	}
	return beats
}

// replayRecording replays a file of the data directory. A short ECG is repeated for 30 minutes.
func replayRecording(t *testing.T, path string) []report {
	t.Helper()
	switch {
	case filepath.Ext(path) == ".csv":
		st := openStore(t)
		collect(t, st, config.Source{Kind: config.SourceRR, File: path, Start: listStart})
		return replayIntervals(t, stored(t, st))
	case filepath.Base(filepath.Dir(path)) == "ltafdb":
		return replayIntervals(t, labelledBeats(t, strings.TrimSuffix(path, ".hea")))
	}
	s := readSignal(t, path)
	return s.looped(max(1800, len(s.samples)/s.hz)).replay(t)
}

// unreadable lists the records that count as silent, because their first lead shows no readable, beating heart for
// long. The first group follows the databases' descriptions and labels. The others are model-labelled from plots.
var unreadable = []string{
	// Noise alone, long VF, or pacing that ends in asystole.
	"nstdb/em", "nstdb/ma", "cudb/cu01", "vfdb/422", "vfdb/426", "vfdb/430", "alarms/a670s",
	// No signal.
	"alarms/a382s", "alarms/a608s", "alarms/v400s", "alarms/v623l", "alarms/v774s",
	// Mostly artefact or lost signal.
	"alarms/a178s", "alarms/a306s", "alarms/a377l", "alarms/a385l", "alarms/a396s", "alarms/a462s", "alarms/a527l", "alarms/a650s",
	"alarms/a668s", "alarms/a750s", "alarms/a798s", "alarms/a825l", "alarms/b330s", "alarms/b835l", "alarms/f144s", "alarms/f450s",
	"alarms/f529l", "alarms/f799l", "alarms/v148s", "alarms/v204s", "alarms/v233l", "alarms/v244s", "alarms/v296s", "alarms/v405l",
	"alarms/v491l", "alarms/v535l", "alarms/v540s", "alarms/v727l", "alarms/v743l", "cinc2014/2203", "cinc2014/42511",
	// Artefact for about half of the time.
	"alarms/a105l", "cinc2014/1683",
}

func TestABeatingHeartIsNeverSilentFor15Minutes(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of ECG")
	}
	// Pacing, bigeminy, AF, flutter, electrode motion, a real patch, complexes with the flag Quality, and AF without ECG.
	patterns := []string{"ecg/mitdb/104.hea", "ecg/mitdb/119.hea", "ecg/mitdb/203.hea", "ecg/mitdb/207.hea", "events/nstdb/119e00.hea",
		"events/polar/h10.hea", "alarms/t817l.hea", "af/04126.csv"}
	if level.Long {
		patterns = []string{"ecg/*/*.hea", "events/*/*.hea", "atrial/*/*.hea", "ambulatory/*.hea", "alarms/*.hea", "af/?????.csv"}
	}
	for _, pattern := range patterns {
		t.Run(pattern, func(t *testing.T) {
			for _, path := range ecgtest.Glob(t, pattern) {
				name := filepath.Base(filepath.Dir(path)) + "/" + strings.TrimSuffix(filepath.Base(path), ".hea")
				if slices.Contains(unreadable, name) {
					continue
				}
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					got := longestSilence(replayRecording(t, path))
					t.Logf("longest silence: %v", got)
					if got >= 15*time.Minute {
						t.Errorf("silent for %v, want less than 15 minutes", got)
					}
				})
			}
		})
	}
}
