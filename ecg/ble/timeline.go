package ble

import (
	"cmp"
	"math"
	"time"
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

// MaxSilence is how long a link may deliver no data before it is ended. Interference, or Wi-Fi on
// the same chip, can hold up a good link for several seconds.
const MaxSilence = 10 * time.Second

const (
	maxBacklogAge = 2 * int64(MaxSilence) // a backlog must have drained by then, ns
	maxBacklog    = 4096                  // notifications
)

// backlog holds the notifications that follow a silence of a device without counter or clock,
// until their arrival times show whether they were delayed or others were lost. The lateness of a
// notification is reckoned as if nothing had been lost:
//
//	it falls to zero       nothing was lost, and the segment continues
//	it stays level         the notifications are current, and begin a segment
//	it falls and levels    some were lost, at an unknown place, so none can be dated
type backlog[T any] struct {
	held        []arrived[T]
	unit        int64 // the least time that a lost notification would have covered, ns
	least, most int64 // lateness, ns
	level       int64 // lateness after its last change by more than unit
	levelSince  int64 // boot ns
}

type arrived[T any] struct {
	value T
	at    Stamp
}

// add holds a notification. unit is the shortest frame or interval in it, in ns.
func (b *backlog[T]) add(value T, at Stamp, lateness, unit int64) {
	if len(b.held) == 0 {
		*b = backlog[T]{unit: unit, least: lateness, most: lateness, level: lateness, levelSince: int64(at.Boot)}
	}
	b.held = append(b.held, arrived[T]{value, at})
	b.unit, b.least, b.most = min(b.unit, unit), min(b.least, lateness), max(b.most, lateness)
	if lateness < b.level-b.unit || lateness > b.level+b.unit {
		b.level, b.levelSince = lateness, int64(at.Boot)
	}
}

// isComplete reports whether the notifications leave no room for a lost one. The margin of a
// quarter allows for the drift of the device's clock.
func (b *backlog[T]) isComplete() bool { return len(b.held) > 0 && b.least < b.unit*3/4 }

// isDecided reports whether further notifications would tell no more: the backlog is complete, or
// its lateness has been level for wait ns, or it has reached its bounds.
func (b *backlog[T]) isDecided(now Stamp, wait int64) bool {
	return len(b.held) > 0 && (b.isComplete() || int64(now.Boot)-b.levelSince >= wait ||
		int64(now.Boot-b.held[0].at.Boot) >= maxBacklogAge || len(b.held) >= maxBacklog)
}

// take empties the backlog. It returns the notifications that can be dated, and whether they
// continue the segment.
func (b *backlog[T]) take() (dated []arrived[T], continues bool) {
	if continues = b.isComplete(); continues || b.most-b.least <= b.unit {
		dated = b.held
	}
	*b = backlog[T]{}
	return dated, continues
}

// place timestamps the samples of a frame and delivers them. step is the
// advance of the device's clock since the previous frame.
func (t *Timeline) place(d *Decoded, at Stamp, v verdict, step int64) {
	n := int64(len(d.Counts))
	switch {
	case !t.hasTime():
		t.placeCounted(d, at, n)
		return
	case !t.hasFineClock():
		t.placeCoarse(d, at, n)
		return
	case v != frameContinues:
		t.hold(d)
	default:
		period := float64(step) / float64(n)
		t.period += float64((period - t.period) / 16) // smooth: for the first frame of a segment that has no second
		t.release(period)
		t.emit(d.Counts, d.hole[:n], t.times.add(piece{t.index, n, t.dev - int64(math.Round(float64(n-1)*period)), step}))
	}
	t.devLast = t.dev
	t.wall.arrive(at, t.dev)
}

// hold keeps the first frame of a segment until the second gives its period.
func (t *Timeline) hold(d *Decoded) {
	t.held = append(t.held[:0], d.Counts...)
	t.heldHoles = append(t.heldHoles[:0], d.hole[:len(d.Counts)]...)
	t.heldTS = t.dev
}

func (t *Timeline) release(period float64) {
	if n := int64(len(t.held)); n > 0 {
		p := t.times.add(piece{t.index, n, t.heldTS - int64(math.Round(float64(n-1)*period)), int64(math.Round(float64(n) * period))})
		held := t.held
		t.held = t.held[:0]
		t.emit(held, t.heldHoles, p)
	}
}

// flushHeld delivers a held first frame that no second frame follows.
func (t *Timeline) flushHeld() { t.release(t.period) }

func (t *Timeline) placeCoarse(d *Decoded, at Stamp, n int64) {
	stamped := t.index
	if t.p.Frame.Time.Of == "last" {
		stamped += n - 1
	}
	p, period := t.times.addCoarse(t.index, n, stamped, t.dev, t.period)
	if !t.implausiblePeriod(period) {
		t.period = period
	}
	t.devLast = p.at(p.first + n - 1)
	t.wall.arrive(at, t.devLast)
	t.emit(d.Counts, d.hole[:n], p)
}

// placeCounted places the samples of a device without a clock by counting them.
func (t *Timeline) placeCounted(d *Decoded, at Stamp, n int64) {
	t.clock += n
	span := int64(math.Round(float64(n) * t.period))
	p := t.times.add(piece{t.index, n, t.dev - int64(math.Round(float64(n-1)*t.period)), span})
	t.devLast = t.dev
	t.wall.arrive(at, t.devLast)
	t.emit(d.Counts, d.hole[:n], p)
	estimate, ok := t.blocks.arrive(t.clock, int64(at.Boot), t.period)
	switch {
	case !ok:
	case t.implausiblePeriod(estimate):
		t.count.Rates++
		t.blocks.reset()
		t.endSegment(GapRate)
		t.broken = true
	default:
		t.period = estimate
	}
}

// emit delivers the samples in runs, ending the segment at each missing one.
func (t *Timeline) emit(counts []int32, holes []bool, p piece) {
	for i := 0; i < len(counts); {
		j := i
		for j < len(counts) && holes[j] == holes[i] {
			j++
		}
		if holes[i] {
			t.endAtHole(p, int64(i))
		} else {
			t.emitRun(counts[i:j], p, int64(i))
		}
		i = j
	}
}

// endAtHole ends the segment before sample i of a frame.
func (t *Timeline) endAtHole(p piece, i int64) {
	if t.index == 0 {
		return
	}
	t.end, t.cause = max(t.wall.micros(p.at(p.first+i)), t.end), GapInvalid
	t.index = 0 // before End, for which Now is the hole's begin, not the frame's end
	t.out.End()
	t.times.reset()
}

// emitRun delivers consecutive samples, starting at sample i of a frame. It
// begins a segment if none is open.
func (t *Timeline) emitRun(counts []int32, p piece, i int64) {
	if t.index == 0 {
		from := t.wall.micros(p.at(p.first + i))
		if from < t.end-int64(sysStep)/1000 {
			t.count.Waiting++ // the clock went back to labels that are taken
			t.times.reset()
			return
		}
		if from < t.end {
			t.wall.push(t.end - from + 1)
			from = t.end
		}
		t.from = from
		if t.end != 0 && from > t.end {
			t.out.Gap(t.end, from, t.cause)
		}
		t.cause = ""
		if p.first+i != 0 { // behind a hole, the frame's rest counts from 0
			t.times.reset()
			q := piece{0, p.n - i, p.at(p.first + i), p.span * (p.n - i) / p.n}
			t.times.add(q)
		}
	}
	t.index += int64(len(counts))
	t.out.Samples(counts)
}
