package fit

import "fmt"

const (
	epoch     = 631_065_600 // the start of FIT's clock, 31 December 1989, in Unix seconds
	firstDate = 0x10000000  // a smaller timestamp counts from when the device was switched on

	// late is the time in milliseconds by which intervals may lag behind the timestamps without a gap.
	late = 3000
	// ahead is the number of batches from which their usual delay is estimated.
	ahead = 32
)

// timeline places intervals in time. They have no timestamps of their own, but arrive between messages
// that do. Their sum is the clock, and the timestamps only set it: at the start, and after a gap.
type timeline struct {
	intervals []uint16
	batches   []batch
	sum       int64 // of the intervals; all times are in milliseconds

	timed       bool
	first, last int64 // timestamps
}

// batch is the intervals between two timestamps. One that it lacks is -1.
type batch struct {
	count         int
	from, to      int64 // the sum of all intervals at its start and at its end
	before, after int64 // the timestamps
}

// addTime takes the next timestamp, unless it goes backwards.
func (t *timeline) addTime(seconds uint32) {
	at := 1000 * int64(seconds)
	if at < t.last {
		return
	}
	if !t.timed {
		t.timed, t.first = true, at
	}
	if n := len(t.batches); n > 0 && t.batches[n-1].after < 0 {
		t.batches[n-1].after = at
	}
	t.last = at
}

func (t *timeline) addInterval(ms uint16) {
	if n := len(t.batches); n == 0 || t.batches[n-1].after >= 0 {
		b := batch{from: t.sum, before: -1, after: -1}
		if t.timed {
			b.before = t.last
		}
		t.batches = append(t.batches, b)
	}
	b := &t.batches[len(t.batches)-1]
	t.intervals, t.sum = append(t.intervals, ms), t.sum+int64(ms)
	b.count, b.to = b.count+1, t.sum
}

// offset returns the time that belongs to a sum of 0, if batch i follows a gap. The batch begins at the
// timestamp before it, unless one of the next batches would then end after its arrival.
func (t *timeline) offset(i int) int64 {
	if len(t.batches) == 1 { // a converter has written all intervals in one place
		return t.first
	}
	offset := t.last
	if b := t.batches[i]; b.before >= 0 {
		offset = b.before - b.from
	}
	for _, b := range t.batches[i:min(i+ahead, len(t.batches))] {
		if b.after >= 0 {
			offset = min(offset, b.after-b.to)
		}
	}
	return offset
}

// format returns the results of [List].
func (t *timeline) format() (csv []byte, warning string) {
	if !t.timed {
		csv = []byte("rr_ms\n")
		for _, ms := range t.intervals {
			csv = fmt.Appendf(csv, "%d\n", ms)
		}
		return csv, ""
	}
	offset, origin := t.offset(0), int64(1000*epoch)
	if t.first < 1000*firstDate {
		origin = -offset
	}
	csv, rest := []byte("time_ms,rr_ms\n"), t.intervals
	excess := int64(0)
	for i, b := range t.batches {
		if lags := i > 0 && b.before-(offset+b.to) > late; lags && t.offset(i)-offset > late {
			offset = t.offset(i)
		}
		if b.after >= 0 && len(t.batches) > 1 {
			excess = offset + b.to - b.after
		}
		at := origin + offset + b.from
		for _, ms := range rest[:b.count] {
			if at += int64(ms); ms == 0 { // an artefact
				csv = append(csv, "# gap\n"...)
			} else {
				csv = fmt.Appendf(csv, "%d,%d\n", at, ms)
			}
		}
		rest = rest[b.count:]
	}
	if excess > (t.last-t.first)/25+late {
		warning = fmt.Sprintf("the file may repeat intervals: they run %d s ahead of its timestamps", excess/1000)
	}
	return csv, warning
}
