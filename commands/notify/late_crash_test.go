package notify

import (
	"fmt"
	"math"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
)

func (c crash) String() string { return fmt.Sprintf("from %v to %v", c.at, c.restart) }

var lateCrash = crash{74 * minute, 74*minute + 20*second}

// crashes lie in the epoch that begins at 01:10.
var crashes = []crash{{70 * minute, 70*minute + 20*second}, {72 * minute, 72*minute + 20*second}, {73 * minute, 73*minute + 30*second},
	lateCrash, {74 * minute, 74*minute + 50*second}, {74 * minute, 75*minute + 30*second}}

func pWavesAlone() trace {
	return trace(func(i int) float64 {
		x := (math.Mod(1000*float64(i)/strapHz, 800) - 400) / 25
		return 120 * math.Exp(-x*x/2)
	}).plus(hiss(8))
}

// At 01:16, after the crash, the resident is out of range for 70 s.
func TestALateCrashSendsNoNotice(t *testing.T) {
	level.SkipIfQuick(t)
	for _, c := range crashes {
		r := wearThroughCrash(t, sinus().during(76*minute, 76*minute+70*second, outOfRange), 100*minute, c)
		if got := nursesWatch(t, 5*minute, dayHours{}, r).told("1:39", "No heartbeat"); len(got) > 0 {
			t.Errorf("crash %s: notices about a beating heart: %q", c, got)
		}
		for m := 70; m < 100; m++ {
			if age := midnight.Add(time.Duration(m) * minute).Sub(r.heartbeat[m]); age > minute+5*second {
				t.Errorf("crash %s, minute %d: the last heartbeat is %v old", c, m, age)
			}
		}
	}
}

// noticeOfArrest returns the minute after midnight in which the nurses are told.
func noticeOfArrest(t *testing.T, rest trace, arrest time.Duration, c crash) int {
	t.Helper()
	r := wearThroughCrash(t, sinus().during(arrest, 2*hour, rest), 100*minute, c)
	got := nursesWatch(t, outageAfter, dayHours{}, r).told("1:39", "No heartbeat")
	if len(got) == 0 {
		t.Fatalf("crash %s: no notice of the arrest at %v", c, arrest)
	}
	told, err := time.Parse("15:04", got[0][:5])
	must.OK(t, err)
	return 60*told.Hour() + told.Minute()
}

func TestACrashDelaysNoNoticeOfPWaves(t *testing.T) {
	level.SkipIfQuick(t)
	for _, arrest := range []time.Duration{66 * minute, 69 * minute, 70*minute + 10*second, 73 * minute} {
		if got, due := noticeOfArrest(t, pWavesAlone(), arrest, lateCrash), int(arrest/minute)+16; got > due {
			t.Errorf("arrest at %v: a notice in minute %d, want one by %d", arrest, got, due)
		}
	}
}

// TestNoArrestIsToldLaterThanInRelease010 has an arrest before, within and after the epoch of a crash.
// Only the long form has every crash.
func TestNoArrestIsToldLaterThanInRelease010(t *testing.T) {
	level.SkipUnlessHeavy(t, "analyses 58 hours of ECG")
	arrests := []time.Duration{69 * minute, 70*minute + 10*second, 73 * minute, 74*minute + 40*second, 76 * minute, 78*minute + 30*second, 81 * minute}
	for _, tt := range []struct {
		name string
		rest func(*testing.T) trace
		want [7][7]int // as statnet 0.10.0 gives them: a row without a crash, then one for each crash, and a column for each arrest
	}{
		{"flat", func(*testing.T) trace { return func(int) float64 { return 0 } }, [7][7]int{
			{84, 85, 88, 90, 91, 94, 96},
			{84, 85, 88, 90, 91, 94, 96},
			{84, 85, 85, 90, 91, 94, 96},
			{84, 85, 85, 85, 85, 85, 96},
			{84, 85, 85, 85, 85, 85, 96},
			{84, 85, 85, 85, 85, 85, 96},
			{84, 85, 88, 89, 89, 94, 96},
		}},
		{"P waves", func(*testing.T) trace { return pWavesAlone() }, [7][7]int{
			{84, 85, 88, 90, 90, 94, 95},
			{84, 85, 88, 90, 90, 94, 95},
			{84, 85, 85, 88, 88, 94, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{89, 89, 88, 89, 89, 93, 95},
		}},
		{"faint noise", func(t *testing.T) trace { return recordedNoise(t, "ma", 20).plus(hiss(8)) }, [7][7]int{
			{84, 85, 88, 90, 90, 94, 95},
			{85, 85, 88, 90, 90, 94, 95},
			{84, 85, 85, 88, 88, 94, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{84, 89, 88, 89, 89, 93, 95},
		}},
		{"muscle noise", func(t *testing.T) trace { return recordedNoise(t, "ma", 100) }, [7][7]int{
			{84, 85, 89, 90, 90, 94, 95},
			{85, 85, 88, 90, 90, 94, 95},
			{84, 85, 85, 88, 88, 94, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{84, 85, 85, 85, 85, 85, 95},
			{89, 89, 89, 89, 89, 93, 95},
		}},
		{"no link", func(*testing.T) trace { return outOfRange }, [7][7]int{
			{84, 85, 88, 90, 91, 94, 96},
			{84, 85, 88, 90, 91, 94, 96},
			{84, 85, 85, 90, 91, 94, 96},
			{84, 85, 88, 85, 85, 85, 96},
			{84, 85, 88, 85, 85, 85, 96},
			{84, 85, 88, 89, 85, 85, 96},
			{84, 85, 88, 89, 89, 94, 96},
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for i, c := range append([]crash{{}}, crashes...) {
				if !level.Long && c != lateCrash {
					continue
				}
				var got [7]int
				for j, arrest := range arrests {
					if got[j] = noticeOfArrest(t, tt.rest(t), arrest, c); got[j] > tt.want[i][j] {
						t.Errorf("crash %s, arrest at %v: a notice in minute %d, want one by %d", c, arrest, got[j], tt.want[i][j])
					}
				}
				t.Logf("crash %s: notices in the minutes %v", c, got)
			}
		})
	}
}
