package ble

import "math"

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
