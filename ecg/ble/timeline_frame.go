package ble

import (
	"cmp"
	"math"
	"slices"
)

// verdict is the classification of a frame.
type verdict int

const (
	frameContinues  verdict = iota // continues the segment
	frameAfterGap                  // begins a new one; the device's clock goes on
	frameAfterReset                // begins a new one; the device's clock is resynchronised
	frameDuplicate                 // was seen before
)

// Frame takes the next decoded notification, with the time of its arrival.
func (t *Timeline) Frame(d *Decoded, at Stamp) {
	n := int64(len(d.Counts))
	if n == 0 {
		return
	}
	if t.unsettled > 0 {
		t.unsettled -= n
		t.count.Frames++
		return
	}
	if t.pending == 0 && !t.followsSilence(at, n) {
		t.takeFrame(d, at, false)
		return
	}
	t.pending += n
	lateness, _ := t.wall.lateness(at, t.devLast+int64(float64(t.pending)*t.period))
	t.backlog.add(heldFrame{slices.Clone(d.Counts), slices.Clone(d.hole[:n])}, at, lateness, int64(float64(n)*t.period))
	if t.backlog.isDecided(at, nsPerS) {
		t.releaseBacklog()
	}
}

// heldFrame is a frame in the backlog.
type heldFrame struct {
	counts []int32
	holes  []bool
}

// followsSilence reports whether a frame of n samples ends a silence of a device that has neither
// counter nor clock.
func (t *Timeline) followsSilence(at Stamp, n int64) bool {
	span := 3 * float64(n) * nsPerS / float64(t.p.RateHz)
	return !t.hasSeq() && !t.hasTime() && !t.broken && float64(int64(at.Boot)-t.arrival) > max(float64(t.p.Gap), span)
}

// releaseBacklog delivers the frames of the backlog that can be dated.
func (t *Timeline) releaseBacklog() {
	if t.pending == 0 {
		return
	}
	frames, continues := t.backlog.take()
	if t.pending = 0; !continues {
		t.endSegment(GapSilence)
		t.broken = true
	}
	var d Decoded
	for _, f := range frames {
		d.Counts = f.value.counts
		copy(d.hole[:], f.value.holes)
		t.takeFrame(&d, f.at, continues)
	}
}

// takeFrame places a frame. delayed means that it is known to follow the previous one.
func (t *Timeline) takeFrame(d *Decoded, at Stamp, delayed bool) {
	n := int64(len(d.Counts))
	v, cause, dev, lost := t.classifyFrame(d, at, n, delayed)
	if v == frameDuplicate {
		t.count.Duplicates++
		return
	}
	t.handleClockStep(t.wall.observeSystemClock(at))
	t.count.Frames++
	t.count.Lost += uint64(lost)
	if t.broken && v == frameContinues {
		v, cause = frameAfterGap, t.cause
	}
	if v != frameContinues {
		t.flushHeld()
		t.endSegment(cause)
	}
	if v == frameAfterReset {
		dev = t.anchor(at, n)
	}
	t.clock += lost * n
	step := dev - t.dev
	t.started, t.broken = true, false
	t.dev, t.raw, t.seq, t.n, t.arrival = dev, d.Time, d.Seq, n, int64(at.Boot)
	t.recent[t.seen%len(t.recent)].seq, t.recent[t.seen%len(t.recent)].raw = d.Seq, d.Time
	t.seen++
	t.place(d, at, v, step)
}

// anchor restarts device time at an arrival, later than all earlier samples.
func (t *Timeline) anchor(at Stamp, n int64) (dev int64) {
	t.count.Anchors++
	dev = t.devLast + int64(float64(n)*t.period)
	if t.arrival != 0 {
		dev = max(dev, t.devLast+int64(at.Boot)-t.arrival)
	}
	t.wall.anchor(at, t.lastSampleTime(dev, n))
	t.blocks.reset()
	return dev
}

// lastSampleTime returns the time of the last of a frame's n samples, given the
// time dev of its stamped sample.
func (t *Timeline) lastSampleTime(dev, n int64) int64 {
	if t.hasTime() && t.p.Frame.Time.Of == "first" {
		return dev + int64(float64(n-1)*t.period)
	}
	return dev
}

func (t *Timeline) hasSeq() bool  { return t.p.Frame.Seq.Type.Bytes > 0 }
func (t *Timeline) hasTime() bool { return t.p.Frame.Time.Type.Bytes > 0 }
func (t *Timeline) hasFineClock() bool {
	return t.p.Frame.Time.Of == "last" && t.p.Frame.Time.UnitNS <= 10_000
}

// classifyFrame tests for a gap by sequence number and by device time,
// in that order, and then checks that the arrival time is plausible. dev
// is the device time of the stamped sample, or of the last sample if the device
// has no clock. lost is the number of frames known to be missing.
func (t *Timeline) classifyFrame(d *Decoded, at Stamp, n int64, delayed bool) (v verdict, cause string, dev, lost int64) {
	if !t.started {
		return frameAfterReset, t.cause, 0, 0
	}
	if t.isDuplicate(d) {
		return frameDuplicate, "", 0, 0
	}
	step := t.clockStep(d.Time)
	v = frameContinues
	if t.hasSeq() {
		v, cause, lost = t.classifyBySeq(d.Seq)
	}
	if t.hasTime() && v != frameDuplicate {
		v, cause = t.classifyByTime(v, cause, step, n)
	}
	if !t.hasSeq() && !t.hasTime() && t.broken {
		v, cause = frameAfterReset, t.cause
	}
	if v == frameDuplicate {
		// A device that restarted its counter would be dropped for ever.
		if t.back++; t.back <= len(t.recent) || t.p.Resend > 0 {
			return v, "", 0, 0
		}
		v, cause = frameAfterReset, GapDevice
	}
	t.back = 0
	if v == frameAfterReset {
		return v, cause, 0, 0
	}
	if dev = t.dev + step; !t.hasTime() {
		dev = t.devLast + int64(math.Round(float64(n*(lost+1))*t.period))
	}
	v, cause = t.checkLateness(v, cause, at, dev, n, delayed)
	if v == frameAfterReset {
		lost = 0
	}
	return v, cause, dev, lost
}

// isDuplicate reports whether the frame repeats a recent one.
func (t *Timeline) isDuplicate(d *Decoded) bool {
	if !t.hasSeq() && !t.hasTime() {
		return false
	}
	for i := range min(t.seen, len(t.recent)) {
		r := &t.recent[i]
		if (!t.hasTime() || r.raw == d.Time) && (!t.hasSeq() || r.seq == d.Seq) {
			return true
		}
	}
	return false
}

// clockStep returns the advance of the device's clock in ns, allowing for
// wrap-around.
func (t *Timeline) clockStep(raw uint64) int64 {
	if !t.hasTime() {
		return 0
	}
	bits := 8 * t.p.Frame.Time.Type.Bytes
	diff := int64((raw-t.raw)<<(64-bits)) >> (64 - bits)
	most := farFuture / 2 / t.p.Frame.Time.UnitNS
	return min(max(diff, -most), most) * t.p.Frame.Time.UnitNS
}

func (t *Timeline) classifyBySeq(seq uint64) (v verdict, cause string, lost int64) {
	mask := t.p.Frame.Seq.Type.mask()
	diff, half := (seq-t.seq)&mask, mask/2+1
	switch {
	case diff == 1:
		return frameContinues, "", 0
	case diff >= 2 && diff <= half && diff < 1<<31:
		return frameAfterGap, GapLost, int64(diff - 1)
	case t.hasTime():
		return frameAfterGap, GapDevice, 0 // its clock decides
	case t.seen == 0 && (t.seq-seq)&mask < uint64(len(t.recent)):
		return frameDuplicate, "", 0 // among the last before this process started
	case t.broken && t.p.Resend == 0:
		return frameAfterReset, GapDevice, 0
	}
	return frameDuplicate, "", 0
}

func (t *Timeline) classifyByTime(v verdict, cause string, step, n int64) (verdict, string) {
	recent := float64(n) * nsPerS / float64(t.p.RateHz) * float64(len(t.recent))
	if t.p.Frame.Time.Of == "first" {
		n = t.n // the step is that of the frame before
	}
	span := float64(n) * nsPerS / float64(t.p.RateHz)
	switch {
	case step <= 0 && -step <= int64(t.p.Resend) && t.p.Resend > 0:
		return frameDuplicate, ""
	case step <= 0 && t.seen == 0 && float64(-step) < recent:
		return frameDuplicate, "" // among the last before this process started
	case step <= 0:
		return frameAfterReset, GapDevice
	case v != frameContinues || t.broken:
		return v, cause
	case float64(step) > 1.5*span:
		return frameAfterGap, GapLost
	case float64(step) < 0.5*span:
		return frameAfterReset, GapDevice
	}
	return frameContinues, ""
}

// checkLateness checks a frame's arrival time against its device time. A frame
// that continues the previous one may be arbitrarily late.
func (t *Timeline) checkLateness(v verdict, cause string, at Stamp, dev, n int64, delayed bool) (verdict, string) {
	r, ok := t.wall.lateness(at, t.lastSampleTime(dev, n))
	continues := v == frameContinues && !t.broken && (t.hasSeq() || t.hasTime() || delayed)
	switch {
	case !ok:
		return v, cause
	case r < minLateness, !continues && r > t.latenessLimit(cause, n):
		return frameAfterReset, cmp.Or(cause, GapDevice)
	case r > maxLateness:
		t.count.Late++
	}
	return v, cause
}

// latenessLimit returns how late a frame of n samples may be if it begins a segment. After a loss
// on an unbroken link it may have waited in the device throughout a silence, unless a counter that
// has wrapped would explain its lateness too.
func (t *Timeline) latenessLimit(cause string, n int64) int64 {
	if t.broken || cause != GapLost {
		return maxLateness
	}
	limit := float64(MaxSilence + maxLateness)
	if !t.hasTime() {
		limit = min(limit, float64(t.p.Frame.Seq.Type.mask()/2)*float64(n)*t.period)
	}
	return max(int64(limit), maxLateness)
}

// handleClockStep handles a step of the system clock. After a forward step the
// skipped time is reported as a gap. After a backward step the wall times are
// already in use, so samples are dropped until the clock has caught up.
func (t *Timeline) handleClockStep(by int64) {
	if by == 0 || t.index == 0 {
		return
	}
	now := t.endNow()
	if by < 0 {
		t.end = max(now-by/1000, t.end)
		t.out.End()
		t.index, t.cause, t.broken = 0, GapClock, true
		t.times.reset()
		return
	}
	t.out.Gap(now-by/1000, now, GapClock)
}
