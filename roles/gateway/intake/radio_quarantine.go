package intake

import (
	"maps"
	"slices"
	"time"
)

const (
	maxCrashes     = 3                // within crashWindow; from then on patches are added one by one
	crashWindow    = 60 * time.Second // also the crash-free time after which all patches start together again
	addEvery       = 5 * time.Second
	maxSuspicions  = 2 // crashes shortly after the same patch was added
	quarantineTime = 10 * time.Minute
)

// quarantine identifies a patch that crashes the radio. Once crashes are frequent, patches are
// connected one by one in a rotating order, and the last one connected before a crash is
// suspected. A patch that is suspected twice is excluded for quarantineTime.
//
// That search interrupts the other patches for about a minute. It is therefore skipped if the radio
// crashes just after exactly one patch has returned, and that patch is excluded again at once.
//
// This is a heuristic. A patch that crashes the radio only occasionally causes short gaps for
// all patches, but is not identified.
type quarantine struct {
	crashes    []time.Time // within the window
	oneByOne   bool
	rotation   int
	suspicions map[int]int       // by patch
	excluded   map[int]time.Time // until when, by patch
	returned   map[int]time.Time // when its exclusion ended, by patch; only since the last crash
}

func newQuarantine() *quarantine {
	return &quarantine{suspicions: map[int]int{}, excluded: map[int]time.Time{}, returned: map[int]time.Time{}}
}

// readmit ends the exclusions that are over. all lists the patches that the gateway still has.
func (q *quarantine) readmit(now time.Time, all []int) {
	for p, until := range q.excluded {
		if now.Before(until) {
			continue
		}
		delete(q.excluded, p)
		if slices.Contains(all, p) {
			q.returned[p] = now
		}
	}
}

func (q *quarantine) excludes(patch int) bool {
	_, ok := q.excluded[patch]
	return ok
}

// nextReturn returns a channel that delivers when the first exclusion is over, or nil if there is none.
func (q *quarantine) nextReturn() <-chan time.Time {
	if len(q.excluded) == 0 {
		return nil
	}
	first := slices.MinFunc(slices.Collect(maps.Values(q.excluded)), time.Time.Compare)
	return time.After(time.Until(first))
}

// nextPatches returns the patches for the next run, in the order in which they are connected.
func (q *quarantine) nextPatches(all []int) []int {
	patches := slices.DeleteFunc(slices.Clone(all), q.excludes)
	if q.oneByOne && len(patches) > 0 {
		k := q.rotation % len(patches)
		patches = append(patches[k:len(patches):len(patches)], patches[:k]...)
		q.rotation++
	}
	return patches
}

// delay returns how long after the start of a run its i-th patch is connected.
func (q *quarantine) delay(i int) time.Duration {
	if !q.oneByOne {
		return 0
	}
	return time.Duration(i) * addEvery
}

// recordCrash records that a run with these patches crashed after the given time. If that
// identifies a patch to exclude, it returns the patch and true.
func (q *quarantine) recordCrash(now time.Time, patches []int, after time.Duration) (patch int, ok bool) {
	if suspects := q.takeJustReturned(now); len(suspects) == 1 {
		q.excluded[suspects[0]] = now.Add(quarantineTime)
		q.oneByOne = false
		return suspects[0], true
	}
	q.crashes = append(slices.DeleteFunc(q.crashes, func(t time.Time) bool { return now.Sub(t) > crashWindow }), now)
	if !q.oneByOne {
		q.oneByOne = len(q.crashes) >= maxCrashes
		return 0, false
	}
	allAdded := time.Duration(len(patches)) * addEvery
	if after > allAdded+crashWindow {
		q.oneByOne, q.suspicions = false, map[int]int{} // the run was stable, so start afresh
		return 0, false
	}
	p := patches[min(int(after/addEvery), len(patches)-1)]
	q.suspicions[p]++
	if q.suspicions[p] < maxSuspicions {
		return 0, false
	}
	delete(q.suspicions, p)
	q.excluded[p] = now.Add(quarantineTime)
	q.oneByOne = len(patches) > 1
	return p, true
}

// takeJustReturned returns the patches that have returned within crashWindow, and forgets all returns.
func (q *quarantine) takeJustReturned(now time.Time) (patches []int) {
	for p, at := range q.returned {
		if now.Sub(at) <= crashWindow {
			patches = append(patches, p)
		}
	}
	clear(q.returned)
	return patches
}
