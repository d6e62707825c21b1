package notify

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// stretch is so many intervals of one length, in seconds.
type stretch struct {
	count    int
	interval float64
}

// atRate returns a stretch with a rate, 1/min.
func atRate(rate float64, d time.Duration) stretch {
	return stretch{int(rate*d.Minutes()) + 1, 60 / rate}
}

// noticesAfter returns the times of the notices about a heart at 60/min that has one stretch from 01:06, and
// the others from 01:36. Its signal passes through the detector, the analysis and the store.
func noticesAfter(t *testing.T, until string, first stretch, then ...stretch) (times []string) {
	length := at(until).Sub(midnight)
	heart := beating(length, func(at time.Duration) float64 {
		if len(then) > 0 && then[0].count == 0 {
			then = then[1:]
		}
		switch {
		case at > 96*minute && len(then) > 0:
			then[0].count--
			return then[0].interval
		case at > 66*minute && at <= 96*minute && first.count > 0:
			first.count--
			return first.interval
		}
		return 1
	})
	for _, notice := range doctorsWatch(t, wear(t, heart, length)).told(until, "finding") {
		times = append(times, notice[:5])
	}
	return times
}

// TestNoFirstNoticeIsLaterThanInTheRelease reads the first notice after 01:36 of statnet 0.8.0, or "none", from a
// table. A row has the number and the length of the intervals of both stretches.
func TestNoFirstNoticeIsLaterThanInTheRelease(t *testing.T) {
	level.SkipUnlessLong(t, "it analyses ten days of ECG")
	for row := range strings.Lines(string(testkit.Read(t, "testdata/first-notices-16354a25.txt"))) {
		var first, then stretch
		var released string
		_, err := fmt.Sscan(row, &first.count, &first.interval, &then.count, &then.interval, &released)
		must.OK(t, err)
		got := "none"
		for _, notice := range noticesAfter(t, "2:05", first, then) {
			if notice > "01:36" {
				got = min(got, notice)
			}
		}
		t.Logf("%s, now %s", strings.TrimSpace(row), got)
		// Two runs under 10 s have one grade. The release joined pauses only if their rounded times overlapped,
		// so it missed the first run of the table, and deferred nothing.
		isShortRun := func(s stretch) bool { return s.count > 1 && s.interval > 3 && float64(s.count)*s.interval < 10 }
		hasSameGrade := isShortRun(first) && isShortRun(then)
		if got > released && !hasSameGrade {
			t.Errorf("%v after %v: the first notice is %s, and was %s", then, first, got, released)
		}
	}
}
