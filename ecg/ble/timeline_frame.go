package ble

import (
	"cmp"
	"math"
)

// verdict is what the tests of a frame come to.
type verdict int

const (
	goesOn  verdict = iota // continues the segment
	isGap                  // begins a new one; the device's clock goes on
	isFresh                // begins a new one; the device's clock is read anew
	isDrop                 // was seen before
)

// Frame takes the next decoded notification, with the time of its arrival.
func (t *Timeline) Frame(d *Decoded, at Stamp) {
	n := int64(len(d.Counts))
	if n == 0 {
		return
	}
	v, cause, dev, lost := t.judge(d, at, n)
	if v == isDrop {
		t.count.Duplicates++
		return
	}
	t.stepped(t.wall.system(at))
	t.count.Frames++
	t.count.Lost += uint64(lost)
	if t.broken && v == goesOn {
		v, cause = isGap, t.cause
	}
	if v != goesOn {
		t.flushHeld()
		t.stop(cause)
	}
	if v == isFresh {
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

// anchor begins a new device time at an arrival, behind all that was before.
func (t *Timeline) anchor(at Stamp, n int64) (dev int64) {
	t.count.Anchors++
	dev = t.devLast + int64(float64(n)*t.period)
	if t.arrival != 0 {
		dev = max(dev, t.devLast+int64(at.Boot)-t.arrival)
	}
	t.wall.anchor(at, t.lastOf(dev, n))
	t.blocks.reset()
	return dev
}

// lastOf is the time of the last of a frame's n samples, whose stamped one has dev.
func (t *Timeline) lastOf(dev, n int64) int64 {
	if t.hasTime() && t.p.Frame.Time.Of == "first" {
		return dev + int64(float64(n-1)*t.period)
	}
	return dev
}

func (t *Timeline) hasSeq() bool  { return t.p.Frame.Seq.Type.Bytes > 0 }
func (t *Timeline) hasTime() bool { return t.p.Frame.Time.Type.Bytes > 0 }
func (t *Timeline) fine() bool    { return t.p.Frame.Time.Of == "last" && t.p.Frame.Time.UnitNS <= 10_000 }

// judge applies the gap tests, in this order: seq, time, arrival; then asks
// whether the frame arrived at a plausible time. dev is the device time of the
// stamped sample (without a device clock: of the last), lost the frames known
// to be missing.
func (t *Timeline) judge(d *Decoded, at Stamp, n int64) (v verdict, cause string, dev, lost int64) {
	if !t.started {
		return isFresh, t.cause, 0, 0
	}
	if t.repeated(d) {
		return isDrop, "", 0, 0
	}
	step := t.step(d.Time)
	v = goesOn
	if t.hasSeq() {
		v, cause, lost = t.judgeSeq(d.Seq)
	}
	if t.hasTime() && v != isDrop {
		v, cause = t.judgeTime(v, cause, step, n)
	}
	if !t.hasSeq() && !t.hasTime() {
		v, cause = t.judgeArrival(at, n)
	}
	if v == isDrop {
		// A device that restarted its counter would be dropped for ever.
		if t.back++; t.back <= len(t.recent) || t.p.Resend > 0 {
			return v, "", 0, 0
		}
		v, cause = isFresh, GapDevice
	}
	t.back = 0
	if v == isFresh {
		return v, cause, 0, 0
	}
	if dev = t.dev + step; !t.hasTime() {
		dev = t.devLast + int64(math.Round(float64(n*(lost+1))*t.period))
	}
	v, cause = t.judgeLate(v, cause, at, dev, n)
	if v == isFresh {
		lost = 0
	}
	return v, cause, dev, lost
}

// repeated reports whether the frame is among the last ones.
func (t *Timeline) repeated(d *Decoded) bool {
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

// step is how far the device's clock went on, ns, modulo its width.
func (t *Timeline) step(raw uint64) int64 {
	if !t.hasTime() {
		return 0
	}
	bits := 8 * t.p.Frame.Time.Type.Bytes
	diff := int64((raw-t.raw)<<(64-bits)) >> (64 - bits)
	most := farFuture / 2 / t.p.Frame.Time.UnitNS
	return min(max(diff, -most), most) * t.p.Frame.Time.UnitNS
}

func (t *Timeline) judgeSeq(seq uint64) (v verdict, cause string, lost int64) {
	mask := t.p.Frame.Seq.Type.mask()
	diff, half := (seq-t.seq)&mask, mask/2+1
	switch {
	case diff == 1:
		return goesOn, "", 0
	case diff >= 2 && diff <= half && diff < 1<<31:
		return isGap, GapLost, int64(diff - 1)
	case t.hasTime():
		return isGap, GapDevice, 0 // its clock decides
	case t.seen == 0 && (t.seq-seq)&mask < uint64(len(t.recent)):
		return isDrop, "", 0 // among the last before this process started
	case t.broken && t.p.Resend == 0:
		return isFresh, GapDevice, 0
	}
	return isDrop, "", 0
}

func (t *Timeline) judgeTime(v verdict, cause string, step, n int64) (verdict, string) {
	recent := float64(n) * nsPerS / float64(t.p.RateHz) * float64(len(t.recent))
	if t.p.Frame.Time.Of == "first" {
		n = t.n // the step is that of the frame before
	}
	span := float64(n) * nsPerS / float64(t.p.RateHz)
	switch {
	case step <= 0 && -step <= int64(t.p.Resend) && t.p.Resend > 0:
		return isDrop, ""
	case step <= 0 && t.seen == 0 && float64(-step) < recent:
		return isDrop, "" // among the last before this process started
	case step <= 0:
		return isFresh, GapDevice
	case v != goesOn || t.broken:
		return v, cause
	case float64(step) > 1.5*span:
		return isGap, GapLost
	case float64(step) < 0.5*span:
		return isFresh, GapDevice
	}
	return goesOn, ""
}

func (t *Timeline) judgeArrival(at Stamp, n int64) (verdict, string) {
	span := 3 * float64(n) * nsPerS / float64(t.p.RateHz)
	if t.broken {
		return isFresh, t.cause
	}
	if float64(int64(at.Boot)-t.arrival) > max(float64(t.p.Gap), span) {
		return isFresh, GapSilence
	}
	return goesOn, ""
}

// judgeLate asks whether the frame arrived when its device time says. A frame
// that continues the last may be as late as it likes.
func (t *Timeline) judgeLate(v verdict, cause string, at Stamp, dev, n int64) (verdict, string) {
	r, ok := t.wall.late(at, t.lastOf(dev, n))
	continues := v == goesOn && !t.broken && (t.hasSeq() || t.hasTime())
	switch {
	case !ok:
		return v, cause
	case r < earlyMost, r > lateMost && !continues:
		return isFresh, cmp.Or(cause, GapDevice)
	case r > lateMost:
		t.count.Late++
	}
	return v, cause
}

// stepped handles a step of the system clock. Forwards, only the labels change,
// and the time between them was not observed. Backwards, the labels are taken:
// nothing is kept until the clock has come back to them.
func (t *Timeline) stepped(by int64) {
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
