package ble

import (
	"cmp"
	"math"
)

// Out receives what a timeline makes of the frames. All functions are required
// and are called in the order of time by the goroutine that calls the timeline.
type Out struct {
	// Samples are the next ones of the current segment. TimeOf answers for them.
	Samples func(counts []int32)
	// End says that the segment is over: no interval may span this. TimeOf
	// answers for its samples until End returns.
	End func()
	// Gap reports that nothing was observed from one label to another, Unix
	// microseconds. It comes when the next segment begins.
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

// Counts says what happened to the frames of a patch.
type Counts struct {
	Frames     uint64 // taken
	Duplicates uint64 // dropped: seen before
	Late       uint64 // more than 2 s after their time, kept
	Lost       uint64 // known to be lost, by counter
	Anchors    uint64 // how often the device's clock had to be read anew
	Rates      uint64 // estimates of the rate that were not believed
	Waiting    uint64 // dropped: the system clock had gone back
}

// Resume is what a timeline must know to repeat nothing after a restart.
type Resume struct {
	Set    bool    `json:"set"`
	Dev    int64   `json:"dev"`    // anchor: device time of the last stamped sample, ns
	Time   uint64  `json:"time"`   // what the device called it
	Seq    uint64  `json:"seq"`    // counter of the last frame
	Shift  int64   `json:"shift"`  // label minus device time, ns
	Period float64 `json:"period"` // of one sample, ns
	End    int64   `json:"end"`    // label of the end of the last segment, Unix microseconds
}

// Valid reports whether the numbers can be worked with.
func (r Resume) Valid() bool {
	inside := func(x int64) bool { return x > -farFuture && x < farFuture }
	return inside(r.Dev) && inside(r.Shift) && inside(r.Dev+r.Shift/2) && r.End >= 0 && r.End < farFuture/1000 &&
		(r.Period == 0 || r.Period > 5e5 && r.Period < 2e7)
}

// Timeline finds gaps and duplicates in the frames of one patch and gives every
// sample its time. A segment is an unbroken run of samples, counted from 0.
//
//	Frame ▸ duplicate? ▸ gap? (seq, time, arrival) ▸ plausible? ▸ times ▸ Out.Samples
//	                                                               └ wall: labels
//
// Intervals are differences of TimeOf; the time of day only labels beats. It is
// not safe for concurrent use.
//
// It cannot tell a device whose clock runs wrong by a few percent from a right
// one, and does not try: intervals are then off by as much.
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
}

// NewTimeline returns the timeline of a patch with a samples profile, which
// must have passed Faults. resume is what State returned when the last beats
// were committed; one that is not valid counts as none.
func NewTimeline(p *Profile, resume Resume, out Out) *Timeline {
	t := &Timeline{p: p, out: out, period: nsPerS / float64(p.RateHz), broken: true, cause: GapRestart}
	if !resume.Valid() {
		return t
	}
	if resume.Period != 0 && !t.far(resume.Period) {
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

// State is what to commit with the beats found so far.
func (t *Timeline) State() Resume {
	return Resume{Set: t.started, Dev: t.dev, Time: t.raw, Seq: t.seq, Shift: t.wall.shift, Period: t.period, End: max(t.end, t.endNow())}
}

// Counts returns what happened so far.
func (t *Timeline) Counts() Counts { return t.count }

// Period is the estimated time of one sample, ns.
func (t *Timeline) Period() float64 { return t.period }

// TimeOf returns when a sample of the current segment was taken, ns of device
// time. It rises strictly with the index.
func (t *Timeline) TimeOf(index int64) int64 { return t.times.of(index) }

// Label returns the time of day of a device time, Unix microseconds. Labels of
// rising times may go back by a fraction of a second while the offset settles.
func (t *Timeline) Label(dev int64) int64 { return t.wall.micros(dev) }

// Now is the label behind the last sample, 0 if there is none.
func (t *Timeline) Now() int64 { return max(t.endNow(), t.end) }

func (t *Timeline) endNow() int64 {
	if t.index == 0 {
		return 0
	}
	return max(t.wall.micros(t.devLast+int64(t.period)), t.from)
}

// Break ends the segment: the link went down or up, the child ended, frames
// overflowed. The next frame begins a new one.
func (t *Timeline) Break(cause string) {
	t.flushHeld()
	t.stop(cause)
	t.broken = true
}

// stop closes the segment that is open. The first cause of a gap counts.
func (t *Timeline) stop(cause string) {
	if t.index == 0 {
		t.cause = cmp.Or(t.cause, cause)
		return
	}
	t.end, t.cause = max(t.endNow(), t.end), cause
	t.out.End()
	t.index = 0
	t.times.reset()
}

// far reports a period that is not believed; NaN is none, and cannot be stored.
func (t *Timeline) far(period float64) bool {
	return !(math.Abs(period*float64(t.p.RateHz)/nsPerS-1) <= offMost)
}
