package intake

import (
	"maps"
	"slices"
	"testing"
	"time"

	"statnet/test/must"
)

// TestQuarantine checks that after the third crash in a minute patches are added one by one, and
// that the one added last before two crashes is quarantined.
func TestQuarantine(t *testing.T) {
	q, now := newQuarantine(), time.Unix(0, 0)
	next := func(want ...int) {
		t.Helper()
		q.readmit(now, []int{0, 1, 2})
		if got := q.nextPatches([]int{0, 1, 2}); !slices.Equal(got, want) {
			t.Fatalf("at %v: patches %v, want %v", now.Sub(time.Unix(0, 0)), got, want)
		}
	}
	crash := func(patches []int, after time.Duration, want int) {
		t.Helper()
		now = now.Add(after)
		if got, out := q.recordCrash(now, patches, after); out != (want >= 0) || out && got != want {
			t.Fatalf("crash after %v of %v: leaves out %d (%t), want %d", after, patches, got, out, want)
		}
	}
	all := []int{0, 1, 2}
	for range 4 { // a crash every 31 s: never three in a minute
		next(all...)
		if d := q.delay(2); d != 0 {
			t.Errorf("delay = %v, want all at once", d)
		}
		crash(all, 31*time.Second, -1)
	}
	next(all...)
	crash(all, time.Second, -1)
	next(all...)
	if d := q.delay(2); d != 2*addEvery {
		t.Errorf("delay of the third patch = %v, want %v", d, 2*addEvery)
	}
	crash(all, addEvery-1, -1) // patch 0 was there alone
	next(1, 2, 0)
	crash([]int{1, 2, 0}, addEvery, -1) // 2 had just been added
	next(2, 0, 1)
	crash([]int{2, 0, 1}, time.Minute, -1) // all had been: 1 was the last
	next(0, 1, 2)
	crash(all, 2*addEvery, 2)
	next(0, 1)
	now = now.Add(quarantineTime - 1)
	next(1, 0)
	now = now.Add(1)
	next(0, 1, 2)
	crash(all, 3*addEvery+crashWindow+1, -1) // it ran well for long
	if q.oneByOne || len(q.suspicions) != 0 {
		t.Errorf("one by one %t, suspicions %v, want a new beginning", q.oneByOne, q.suspicions)
	}
}

// TestTheOnlyPatchIsLeftOut checks that a sole patch is quarantined too.
func TestTheOnlyPatchIsLeftOut(t *testing.T) {
	q, now := newQuarantine(), time.Unix(0, 0)
	for i := range 5 {
		if got := q.nextPatches([]int{0}); len(got) != 1 {
			t.Fatalf("run %d serves %v", i, got)
		}
		if _, out := q.recordCrash(now, []int{0}, time.Second); out != (i == 4) {
			t.Fatalf("left out after %d crashes: %t", i+1, out)
		}
	}
	if got := q.nextPatches([]int{0}); len(got) != 0 || q.oneByOne {
		t.Errorf("patches %v, one by one %t, want none", got, q.oneByOne)
	}
}

func TestACrashExcludesAPatchAtOnceOnlyIfItAloneHasJustReturned(t *testing.T) {
	all, now := []int{0, 1, 2}, time.Unix(1000, 0)
	for name, tt := range map[string]struct {
		returned map[int]time.Duration // how long before the crash
		want     []int
	}{
		"one":                    {map[int]time.Duration{1: crashWindow}, []int{1}},
		"one, too long ago":      {map[int]time.Duration{1: crashWindow + 1}, nil},
		"two":                    {map[int]time.Duration{1: time.Second, 2: crashWindow}, nil},
		"two, one too long ago":  {map[int]time.Duration{1: time.Second, 2: crashWindow + 1}, []int{1}},
		"one that was removed":   {map[int]time.Duration{9: time.Second}, nil},
		"two, of which one left": {map[int]time.Duration{1: time.Second, 9: time.Second}, []int{1}},
	} {
		t.Run(name, func(t *testing.T) {
			q := newQuarantine()
			for p, ago := range tt.returned {
				q.excluded[p] = now.Add(-ago)
				q.readmit(now.Add(-ago), all)
			}
			q.recordCrash(now, all, time.Hour)
			q.recordCrash(now.Add(time.Second), all, time.Second) // by now only one of two has just returned
			must.Equal(t, slices.Sorted(maps.Keys(q.excluded)), tt.want)
		})
	}
}
