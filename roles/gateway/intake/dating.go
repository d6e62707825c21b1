package intake

import (
	"time"

	"statnet/roles/node/filesource"
	"statnet/store"
)

const epochsPerDay = 24 * 3600 * microsPerSecond / microsPerEpoch

// Room is the time, in epochs, that a study's gateway has for a new recording.
type Room struct {
	Earliest  int64 // nothing may begin before
	Preferred int64 // what begins before may expire until it is proven
	Passed    int64 // a query can reach what ends before

	// Without proofs, one window must have a recording together with those that are there. These override Earliest, and may be empty.
	Kept     store.Run // the other imports that have kept dates from before the study's window
	Demanded store.Run // the window of the earlier results
}

// place returns the first epoch of a recording with a true start, which may be zero. It is the earliest one that is
// safe, so that later recordings have room too, and a less safe one only if the recording would otherwise have to wait.
//
// A recording begins with an epoch, so that the gateway divides it as `statnet ecg` does and finds the same figures.
func (r Room) place(start time.Time, length time.Duration) int64 {
	first, step := int64(0), int64(1)
	if !start.IsZero() {
		first, step = start.UnixMicro()/microsPerEpoch, epochsPerDay
	}
	stepsOver := func(distance int64) int64 { return (max(distance, 0) + step - 1) / step * step }
	epochs := (length.Microseconds() + microsPerEpoch - 1) / microsPerEpoch
	switch {
	case r.Kept.To == 0:
		first += stepsOver(r.Earliest - first)
		for first < r.Preferred && first+step+epochs <= r.Passed {
			first += step
		}
	case max(r.Kept.To, first+epochs)-min(r.Kept.From, first) > filesource.MaxWindow.Microseconds()/microsPerEpoch-2*epochsPerDay: // a window may have whole days
		first -= stepsOver(first - r.Kept.From)
		first += stepsOver(r.Kept.From - first)
	}
	within := first - stepsOver(first+epochs-r.Demanded.To)
	if within += stepsOver(r.Demanded.From - within); within+epochs <= r.Demanded.To && r.Demanded.To > 0 {
		return within
	}
	return first
}
