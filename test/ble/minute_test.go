//go:build e2e

package ble

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/lab/radio"
	"statnet/lab/radio/patch"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

// minute is a fault-free minute plus the start-up time.
const minute = 70 * time.Second

// kindsOfMinute are patches at 250 and at 130 Hz.
var kindsOfMinute = []patch.Kind{patch.Statnet, patch.PolarPMD}

// missingIn counts the frames that a patch's own counter or clock shows to be
// missing between the first and the last.
func missingIn(kind patch.Kind, frames []value) (n int64) {
	number := func(b []byte) int64 { return int64(little(b[:2])) }
	if kind == patch.PolarPMD {
		const span = 73e9 / 130.17 // ns
		number = func(b []byte) int64 {
			return int64(math.Round(float64(little(b[1:9])-little(frames[0].b[1:9])) / span))
		}
	}
	for i := 1; i < len(frames); i++ {
		n += max(number(frames[i].b)-number(frames[i-1].b), -1) - 1
	}
	return n
}

// little reads an integer, least significant byte first.
func little(b []byte) (v uint64) {
	for _, v0 := range slices.Backward(b) {
		v = v<<8 | uint64(v0)
	}
	return v
}

// TestEveryBeatOfAMinuteIsStored: a gateway stores every interval of the
// simulated hearts, right to milliseconds, and no gap.
func TestEveryBeatOfAMinuteIsStored(t *testing.T) {
	level.SkipUnlessLong(t, "listens for about a minute")
	t.Parallel()
	for _, kind := range kindsOfMinute {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			r := collect(t, radio.Config{Kind: kind, Remember: true}, minute+5*time.Second)
			for i, p := range r.patients {
				truth, _ := r.radio.Patches[i].SentIntervals(time.Time{}, time.Now())
				stored := intervals(p.beats)
				off, mean, ok := compare(stored, truth)
				if !ok || len(p.gaps) != 0 || p.observed < 60 || p.rising() != nil {
					t.Errorf("patient %d: %d intervals of %d true ones, gaps %v, %d s observed, %v\n%v\n%v\n%s",
						i, len(stored), len(truth), p.gaps, p.observed, p.rising(), stored, truth, r.log())
				}
				t.Logf("patient %d: %d of %d intervals, at most %.1f ms off, their mean %.4f %%, %d s observed, no gap", i, len(stored), len(truth), off, 100*mean, p.observed)
			}
		})
	}
}

// intervals are those of a run of beats, in ms.
func intervals(beats []ecg.Beat) (rr []int32) {
	for _, b := range beats {
		if b.Flags&ecg.First == 0 {
			rr = append(rr, b.RR)
		}
	}
	return rr
}

// compare puts stored intervals beside the true ones, which may begin
// earlier and end up to seven later, and returns the largest difference in ms and
// that of the means as a part of them.
func compare(stored []int32, truth []int64) (off, mean float64, ok bool) {
	for skip := max(0, len(truth)-len(stored)-7); len(stored) > 0 && skip+len(stored) <= len(truth); skip++ {
		off, mean = 0, 0
		sum := 0.0
		for i, rr := range stored {
			want := float64(truth[skip+i]) / 1e6
			off = max(off, math.Abs(float64(rr)-want))
			mean, sum = mean+float64(rr)-want, sum+want
		}
		if mean = math.Abs(mean / sum); off <= mostOff {
			return off, mean, true
		}
	}
	return off, mean, false
}

// mostOff is how many ms a stored interval may be off: the detector finds a peak
// to a sample's part, noise does the rest.
const mostOff = 4

// TestRecordThroughTheRadio: a simulated Polar H10 plays a record; the gateway
// stores the beats that the detector finds in the file, interval by interval.
func TestRecordThroughTheRadio(t *testing.T) {
	level.SkipUnlessLong(t, "listens for about a minute")
	t.Parallel()
	path := strings.TrimSuffix(ecgtest.File(t, "ecg", "mitdb130", "100_130.hea"), ".hea") // at the rate of a Polar H10
	rec, err := wfdb.Open(path)
	must.OK(t, err)
	var file []int32
	sink := ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error { file = append(file, b.RR); return nil }}
	must.OK(t, rec.Beats(0, 0, ecg.DefaultTuning(), sink))
	r := collect(t, radio.Config{Patches: 1, Kind: patch.PolarPMD, Record: path}, 40*time.Second)
	stored := intervals(r.patients[0].beats)
	if len(stored) < 35 || len(r.patients[0].gaps) != 0 {
		t.Fatalf("stored %d intervals, gaps %v, want about 45 and none\n%s", len(stored), r.patients[0].gaps, r.log())
	}
	// The gateway joins at some interval of the file, and all others follow.
	for skip := range len(file) - len(stored) {
		if alike(stored, file[skip:]) {
			t.Logf("%d intervals equal those of the file from number %d on, within 1 ms", len(stored), skip)
			return
		}
	}
	t.Errorf("stored %v\nfile   %v", stored, file[:len(stored)+10])
}

// alike allows a millisecond: the radio carries whole microvolts and the time
// line rounds once more.
func alike(a, b []int32) bool {
	for i, x := range a {
		if d := x - b[i]; d < -1 || d > 1 {
			return false
		}
	}
	return true
}
