package intake

import (
	"slices"
	"time"
)

const (
	maxCrashes     = 3                // within crashWindow; from then on patches are added one by one
	crashWindow    = 60 * time.Second // also: so long without a crash, and all start together again
	addEvery       = 5 * time.Second
	maxSuspicions  = 2 // crashes shortly after the same patch was added
	quarantineTime = 10 * time.Minute
)

// quarantine finds the patch that crashes the radio. Once crashes come often,
// patches are added one by one, in an order that rotates, and the one that was
// added last before a crash is suspected; twice, and it is left out for a while.
//
// It does not prove anything: a patch that crashes the radio only now and then
// keeps everybody's gaps short, but is not found.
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

// next returns those of all patches that are in the next run, in the order in which they begin.
func (q *quarantine) next(now time.Time, all []int) (patches []int) {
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

// delay is how long after the start the i-th patch of a run is dialled.
func (q *quarantine) delay(i int) time.Duration {
	if !q.oneByOne {
		return 0
	}
	return time.Duration(i) * addEvery
}

// crash notes that a run of these patches crashed after so long. It returns the
// patch to leave out from now on, if that is clear.
func (q *quarantine) crash(now time.Time, patches []int, after time.Duration) (patch int, ok bool) {
	q.crashes = append(slices.DeleteFunc(q.crashes, func(t time.Time) bool { return now.Sub(t) > crashWindow }), now)
	if !q.oneByOne {
		q.oneByOne = len(q.crashes) >= maxCrashes
		return 0, false
	}
	allAdded := time.Duration(len(patches)) * addEvery
	if after > allAdded+crashWindow {
		q.oneByOne, q.suspicions = false, map[int]int{} // it ran well for long: begin anew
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
