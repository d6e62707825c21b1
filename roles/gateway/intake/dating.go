package intake

import "time"

const epochsPerDay = 24 * 3600 * microsPerSecond / microsPerEpoch

// Room is the time, in epochs, that a study's gateway has for a new recording.
type Room struct {
	Earliest  int64 // nothing may begin before
	Preferred int64 // what begins before may expire until it is proven
	Passed    int64 // a query can reach what ends before
}

// place returns the first epoch of a recording with a true start, which may be zero. It is the earliest one that is
// safe, so that later recordings have room too, and a less safe one only if the recording would otherwise have to wait.
//
// A recording begins with an epoch, so that the gateway divides it as `statnet ecg` does and finds the same figures.
func (r Room) place(start time.Time, length time.Duration) int64 {
	first, step := r.Earliest, int64(1)
	if !start.IsZero() {
		first, step = start.UnixMicro()/microsPerEpoch, epochsPerDay
	}
	first += (max(r.Earliest-first, 0) + step - 1) / step * step
	epochs := (length.Microseconds() + microsPerEpoch - 1) / microsPerEpoch
	for first < r.Preferred && first+step+epochs <= r.Passed {
		first += step
	}
	return first
}
