package intake

import (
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
// This is a heuristic. A patch that crashes the radio only occasionally causes short gaps for
// all patches, but is not identified.
type quarantine struct {
	crashes    []time.Time // within the window
	oneByOne   bool
	rotation   int
	suspicions map[int]int       // by patch
	excluded   map[int]time.Time // until when, by patch
}

func newQuarantine() *quarantine {
	return &quarantine{suspicions: map[int]int{}, excluded: map[int]time.Time{}}
}

// nextPatches returns the patches for the next run, in the order in which they are connected.
func (q *quarantine) nextPatches(now time.Time, all []int) (patches []int) {
	for _, p := range all {
		if until, ok := q.excluded[p]; ok && now.Before(until) {
			continue
		}
		delete(q.excluded, p)
		patches = append(patches, p)
	}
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
