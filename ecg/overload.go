package ecg

// Poor electrode contact drives the amplifier to a limit that no header
// declares. Monitors then blank the signal, and between such overloads they
// pass mostly motion artefact.
//
//	        ┌──────┐   flat for overloadFlatMS
//	        │       ╲
//	────────┘        ╲─────   below it for stepHoldMS before
//	  overloadRiseMS
//
// A ventricular beat can be as large and as steep, but it has no flat top.
const (
	overloadUV     = 1200 // the smallest jump
	overloadRiseMS = 12
	overloadFlatMS = 50
	overloadRipple = 16 // the plateau varies by at most 1/16 of the jump

	recoverySeconds    = 20  // added by each overload
	maxRecoverySeconds = 120 // seconds after the last overload
	steadyIntervals    = 3   // in a row, before one counts again
	steadyMinMS        = 300
)

// isOverload reports whether the raw signal jumps to a plateau near the
// filtered peak at q.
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

// overloadRecovery is the period after an amplifier overload. Beats are still
// reported, so that no arrhythmia is hidden, but intervals and seconds count
// only while the rhythm is steady.
type overloadRecovery struct {
	until  int64 // sample
	steady int64 // intervals in a row
}

// extend prolongs the period for an overload at sample p.
func (t *overloadRecovery) extend(p, second int64) {
	t.until, t.steady = min(max(p, t.until)+recoverySeconds*second, p+maxRecoverySeconds*second), 0
}

// active reports whether intervals and seconds are discounted at sample n.
func (t *overloadRecovery) active(n int64) bool { return n < t.until && t.steady < steadyIntervals }

// isSteady reports whether the amplitude of c is close to those of the last
// beat and the reference beat, and its interval within 20 % of the last.
func (d *Detector) isSteady(c candidate) bool {
	alike := func(height int64) bool { return 2*c.f < 3*height && 2*height < 3*c.f }
	rr := c.index - d.last.index
	return d.recent && 1000*rr >= steadyMinMS*d.f.second && d.rate.repeats(rr, 1) &&
		alike(d.last.f) && (d.reference.height == 0 || alike(d.reference.height))
}
