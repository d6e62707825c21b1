package ecg

// A bad contact drives the amplifier against a limit that no header declares. Monitors then
// blank the signal, and what they pass between such overloads is mostly movement.
//
//	        ┌──────┐   flat for overloadFlatMS
//	        │       ╲
//	────────┘        ╲─────   below it for stepHoldMS before
//	  overloadRiseMS
//
// A ventricular beat can be as large and as steep, but it has no flat top.
const (
	overloadUV     = 1200 // the least leap
	overloadRiseMS = 12
	overloadFlatMS = 50
	overloadRipple = 16 // the top moves by 1/16 of the leap at most

	distrustSeconds = 20  // each overload adds so many
	distrustMost    = 120 // seconds after the last overload
	steadyIntervals = 3   // in a row, before one counts again
	steadyLeastMS   = 300
)

// isOverload reports that the raw signal leaps to a flat top near the filtered peak at q.
func (f *filter) isOverload(q int64) bool {
	c, rise, flat := q-f.delay, divRound(overloadRiseMS*f.second, 1000), overloadFlatMS*f.second/1000
	at, jump := f.steepest(max(c-f.seek, 0), c+f.seek, rise)
	size, rung := abs(jump), at+3*rise // the recorder's filters have rung out
	if size < overloadUV || at < f.hold || rung+flat >= f.n {
		return false
	}
	below, above, top := f.span(at-f.hold, at), f.span(at+rise, at+rise+flat), f.span(rung, rung+flat)
	if jump < 0 {
		below, above = above, below
	}
	return overloadRipple*(top.high-top.low) <= size && 4*(above.low-below.high) > size && 2*size >= above.high-below.low
}

// distrust is the time after overloads. Beats are still reported then, so that no arrhythmia
// is hidden, but intervals and seconds count only while the rhythm is steady.
type distrust struct {
	until  int64 // sample
	steady int64 // intervals in a row
}

// extend notes an overload at sample p.
func (t *distrust) extend(p, second int64) {
	t.until, t.steady = min(max(p, t.until)+distrustSeconds*second, p+distrustMost*second), 0
}

// holds reports whether the signal is distrusted at sample n.
func (t *distrust) holds(n int64) bool { return n < t.until && t.steady < steadyIntervals }

// isSteady reports that the beat c has the height of the last and of the usual one, and
// that its interval is within 20 % of the last.
func (d *Detector) isSteady(c candidate) bool {
	alike := func(height int64) bool { return 2*c.f < 3*height && 2*height < 3*c.f }
	rr := c.index - d.last.index
	return d.recent && 1000*rr >= steadyLeastMS*d.f.second && d.rate.repeats(rr, 1) &&
		alike(d.last.f) && (d.usual.height == 0 || alike(d.usual.height))
}
