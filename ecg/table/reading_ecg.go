package table

import (
	"cmp"
	"math"
)

// asECG reads numbers as the samples of an ECG.
func (r *reading) asECG(h hints) {
	c, known := &r.values, sorted(r.values.sample)
	said := cmp.Or(unit(h.Unit), c.unit, h.above.unit)
	if c.unit = said; !said.volts() {
		c.unit = voltsOf(known)
	}
	if c.scale = unitSize[c.unit]; h.Unit == "" && allIntegers(known) && cmp.Or(c.perCount, h.above.perCount) > 0 {
		c.unit, c.scale = "uV", cmp.Or(c.perCount, h.above.perCount)
	}
	negative := r.observe(known[0] < 0, "some are negative")
	// A short list of intervals may stand below the header of the ECG that it was taken from.
	if !r.labelled && (h.above.namesECG() || h.above.unit.volts()) && (negative || h.isLong(c)) && !c.rises() && len(h.measured) == 1 {
		r.labelled = r.observe(true, "the lines above them say so")
	}
	r.findRate(h)
	r.fits = negative || r.rateHz > 0
	expected := r.labelled || h.declares()
	switch flat := known[0] == known[len(known)-1]; {
	case !r.labelled && !h.chosen && (flat || c.rises()) && (len(h.measured) > 0 || !expected && !flat):
		r.excluded = true
	case r.rateHz == 0:
		r.excluded, r.needsRate = !expected && !negative && len(known) < 2*minRate, true
		r.requireConfirmation("%w", ErrRate)
	case !(r.rateHz >= minRate && r.rateHz <= maxRate):
		r.refuse("sampled at %.4g Hz: want %d to %d Hz", r.rateHz, minRate, maxRate)
	}
}

// findRate takes the rate of an ECG from the user, from its times or from the lines above it.
func (r *reading) findRate(h hints) {
	timed, other := 0.0, 0.0
	if t := r.times; t != nil {
		if timed = t.rate(); timed == 0 && r.labelled && t.unit.seconds() && t.hasEvenSteps() && quantile(sorted(t.steps()), 0) > 0 {
			other = 1e9 / (t.step() * t.unit.size()) // outside the rates that are read
		}
	}
	r.rateHz = cmp.Or(h.RateHz, timed, h.above.rateHz, other)
	if !r.observe(timed > 0, "the times beside them are those of samples") {
		if !r.values.inPackets() { // whose times show which of them are lost
			r.times = nil // they are those of messages
		}
		r.observe(r.rateHz > 0, "their sampling rate is known")
		return
	}
	if r.confirmed = true; math.Abs(r.rateHz/timed-1) > 0.02 {
		r.remark("the times in column %d are those of %.6g Hz, but the declared rate of %.6g Hz is used", r.times.places[0]+1, timed, r.rateHz)
		r.times = nil
	}
}

// voltsOf infers the unit of samples from their range. Integers are microvolts
// or counts, and no ECG spans 20 mV.
func voltsOf(sorted []float64) unit {
	switch reach := sorted[len(sorted)-1] - sorted[0]; {
	case allIntegers(sorted) || reach >= 20:
		return "uV"
	case reach >= 0.02:
		return "mV"
	}
	return "V"
}
