package ble

import (
	"cmp"
	"math"
)

// Out receives the output of a [Timeline]. All functions are required. They are
// called in time order, on the goroutine that calls the timeline.
type Out struct {
	// Samples delivers the next samples of the current segment.
	// [Timeline.TimeOf] gives their times.
	Samples func(counts []int32)
	// End reports the end of the segment, which no RR interval may span. TimeOf
	// remains valid for its samples until End returns.
	End func()
	// Gap reports an unobserved period in Unix microseconds. It is called when
	// the next segment begins.
	Gap func(fromUs, toUs int64, cause string)
}

// Causes of gaps that the timeline itself finds.
const (
	GapLost    = "lost frames"
	GapSilence = "silence"
	GapDevice  = "device clock"
	GapClock   = "system clock"
	GapInvalid = "no sample"
	GapRestart = "restart"
	GapRate    = "rate"
)

// Counts holds the frame counters of a patch.
type Counts struct {
	Frames     uint64 // taken, or discarded while the device settles
	Duplicates uint64 // dropped: seen before
	Late       uint64 // more than 2 s after their time, kept
	Lost       uint64 // known to be lost, by counter
	Anchors    uint64 // resynchronisations with the device's clock
	Rates      uint64 // rejected estimates of the sampling rate
	Waiting    uint64 // dropped: the system clock had gone back
}

// Resume is the state that a timeline needs to avoid duplicates after a
// restart.
type Resume struct {
	Set    bool    `json:"set"`
	Dev    int64   `json:"dev"`    // anchor: device time of the last stamped sample, ns
	Time   uint64  `json:"time"`   // that sample's raw device timestamp
	Seq    uint64  `json:"seq"`    // counter of the last frame
	Shift  int64   `json:"shift"`  // label minus device time, ns
	Period float64 `json:"period"` // of one sample, ns
	End    int64   `json:"end"`    // label of the end of the last segment, Unix microseconds
}

// Valid reports whether all fields are in range.
func (r Resume) Valid() bool {
	inside := func(x int64) bool { return x > -farFuture && x < farFuture }
	return inside(r.Dev) && inside(r.Shift) && inside(r.Dev+r.Shift/2) && r.End >= 0 && r.End < farFuture/1000 &&
		(r.Period == 0 || r.Period > 5e5 && r.Period < 2e7)
}

// Timeline detects gaps and duplicates in the frames of one patch and
// timestamps every sample. A segment is an unbroken run of samples, indexed
// from 0.
//
//	Frame ▸ duplicate? ▸ gap? (seq, time, arrival) ▸ plausible? ▸ times ▸ Out.Samples
//	                                                               └ wall: labels
//
// RR intervals are differences of [Timeline.TimeOf]; wall time only labels
// beats, so adjustments of the system clock do not affect the intervals.
// A Timeline is not safe for concurrent use.
//
// It does not detect a device clock that is off by a few percent. Intervals are
// then off by the same factor.
type Timeline struct {
	p      *Profile
	out    Out
	count  Counts
	period float64 // ns of one sample

	started bool // dev, seq and raw hold a frame
	dev     int64
	devLast int64 // time of the last sample, ns
	raw     uint64
	seq     uint64
	n       int64 // samples of the last frame
	arrival int64 // boot ns of the last frame
	recent  [64]struct{ seq, raw uint64 }
	seen    int // frames ever put into recent
	back    int // frames in a row that were dropped as going back

	unsettled int64 // samples of this link that are still to be discarded

	broken bool   // the next frame begins a segment
	cause  string // why
	index  int64  // of the next sample in the segment; 0: none is open
	clock  int64  // of the next sample, lost ones included; no device clock only
	from   int64  // label of the segment's begin, Unix microseconds
	end    int64  // label of the end of the last segment; 0: none
	times  times
	blocks blocks
	wall   wall

	held      []int32 // first frame of a segment that waits for the second
	heldHoles []bool
	heldTS    int64

	backlog backlog[heldFrame] // of a device without counter or clock
	pending int64              // samples in backlog
}

// NewTimeline returns the timeline of a patch with a samples profile, which
// must have no [Profile.Faults]. resume is the result of State when beats were
// last stored; it is ignored if it is invalid.
func NewTimeline(p *Profile, resume Resume, out Out) *Timeline {
	t := &Timeline{p: p, out: out, period: nsPerS / float64(p.RateHz), broken: true, cause: GapRestart}
	if !resume.Valid() {
		return t
	}
	if resume.Period != 0 && !t.implausiblePeriod(resume.Period) {
		t.period = resume.Period
	}
	t.end = resume.End
	if resume.Set {
		t.started, t.dev, t.devLast, t.raw, t.seq = true, resume.Dev, resume.Dev, resume.Time, resume.Seq
		t.wall.shift, t.wall.set = resume.Shift, true
		t.n = 1
	}
	return t
}

// State returns the state to store with the beats detected so far.
func (t *Timeline) State() Resume {
	return Resume{Set: t.started, Dev: t.dev, Time: t.raw, Seq: t.seq, Shift: t.wall.shift, Period: t.period, End: max(t.end, t.endNow())}
}

// Counts returns the frame counters.
func (t *Timeline) Counts() Counts { return t.count }

// Period returns the estimated sample period in ns.
func (t *Timeline) Period() float64 { return t.period }

// TimeOf returns when a sample of the current segment was taken, ns of device
// time. It rises strictly with the index.
func (t *Timeline) TimeOf(index int64) int64 { return t.times.timeOf(index) }

// Label returns the time of day of a device time, Unix microseconds. Labels of
// rising times may go back by a fraction of a second while the offset settles.
func (t *Timeline) Label(dev int64) int64 { return t.wall.micros(dev) }

// Now returns the wall time just after the last sample in Unix microseconds, or
// 0 if there is none.
func (t *Timeline) Now() int64 { return max(t.endNow(), t.end) }

func (t *Timeline) endNow() int64 {
	if t.index == 0 {
		return 0
	}
	return max(t.wall.micros(t.devLast+int64(t.period)), t.from)
}

// Break ends the segment, and the next frame begins a new one. Call it when the
// link goes down or up, the child exits or frames are dropped.
func (t *Timeline) Break(cause string) {
	t.releaseBacklog()
	t.flushHeld()
	t.endSegment(cause)
	t.broken = true
}

// Settle discards the next frames, until they cover [Profile.Settle]. Call it when a link comes up, after Break.
func (t *Timeline) Settle() { t.unsettled = int64(t.p.Settle) * int64(t.p.RateHz) / nsPerS }

// endSegment closes the open segment, if any. A gap keeps its first cause.
func (t *Timeline) endSegment(cause string) {
	if t.index == 0 {
		t.cause = cmp.Or(t.cause, cause)
		return
	}
	t.end, t.cause = max(t.endNow(), t.end), cause
	t.out.End()
	t.index = 0
	t.times.reset()
}

// implausiblePeriod reports whether period is more than maxRateError from the
// nominal one. NaN, which cannot be stored, is implausible too.
func (t *Timeline) implausiblePeriod(period float64) bool {
	return !(math.Abs(period*float64(t.p.RateHz)/nsPerS-1) <= maxRateError)
}
