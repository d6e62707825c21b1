package stat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/big"
)

// IrregularityPPM is the threshold of the screening flag on the irregularity of
// a window, (NIRR+REJ)/(M+REJ), in parts per million: the flag is raised at or
// above it.
//
// It was set by Youden's index against the raw rule (128 uncleaned intervals,
// irregular when 73 of 127 differences exceed 6.25 % of their median) on the
// annotated beats of 12 records of the MIT-BIH Arrhythmia Database, cut into
// five-minute epochs whose truth is the majority of their raw windows:
//
//	epochs   69: 25 flagged rightly, 1 missed, 40 quiet rightly, 3 flagged wrongly
//	             sensitivity 0.962, specificity 0.930 against the raw index
//	records  12: all 12 as the raw index (5 irregular; any threshold in 0.49..0.66)
//
// The threshold was chosen on the records it is stated for, so the error on new
// ones will be larger. Like the raw rule it flags frequent ectopic beats as well
// as atrial fibrillation, and a cohort's index is an average over its patients.
const IrregularityPPM = 580_000

// summary lists everything the selection allows, in the order of the page.
func (c computation) summary() Members {
	s := c.s
	var m Members
	c.rhythm(&m)
	if c.spec.Signal == HR {
		m.add("heart_rate", decimal(c.mean()), "1/min")
		m.add("instantaneous_mean", decimal(times(fraction(s.H1, s.N), 1, 10)), "1/min")
		m.add("instantaneous_variance", decimal(c.variance()), "1/min2")
		m.add("instantaneous_stddev", root(c.variance()), "1/min")
	} else {
		m.add("mean", decimal(c.mean()), "ms")
		m.add("heart_rate", decimal(s.heartRate()), "1/min")
		c.variability(&m)
	}
	bins, unit := cells(s, c.spec.Signal), c.spec.Signal.unit()
	m.add("min", c.shown(c.extreme(Min)), unit)
	m.add("quartile1", c.shown(quantile(bins, 250_000)), unit)
	m.add("median", c.shown(quantile(bins, 500_000)), unit)
	m.add("quartile3", c.shown(quantile(bins, 750_000)), unit)
	if m.add("max", c.shown(c.extreme(Max)), unit); s.Pauses > 0 { // those are longer than any interval here
		m.Quantities[len(m.Quantities)-1].Value = decimal(big.NewRat(MinPause, 1))
	}
	m.add("rejected_share", decimal(fraction(s.REJ, s.N+s.REJ)), unitRatio)
	return m
}

// sdnn returns the SDNN. For several patients it is the pooled within-patient deviation, √(W/(N −
// patients)). The deviation of all beats together includes the differences between patients, and is
// reported under another name.
func (c computation) sdnn() Decimal {
	switch s := c.s; {
	case c.patients <= 1:
		return root(c.variance())
	case s.N <= s.Patients || c.spec.Undivided || c.segmented:
		return ""
	default:
		return root(fraction(s.WRR, s.N-s.Patients))
	}
}

// variability lists the measures of RR that the Task Force defines.
func (c computation) variability(m *Members) {
	s := c.s
	m.add("variance", decimal(c.variance()), "ms2")
	m.add("sdnn", c.sdnn(), "ms")
	if c.patients > 1 {
		m.add("pooled_stddev", root(c.variance()), "ms")
	}
	m.add("rmssd", root(fraction(s.D2, s.M)), "ms")
	m.add("pnn50", decimal(fraction(s.NN50, s.M)), unitRatio)
	m.add("cv", c.cv(), unitRatio)
}

// shown is the value, absent if its bin describes fewer than k patients.
func (c computation) shown(at *located) Decimal {
	if at == nil || at.cell.count < c.k {
		return ""
	}
	return decimal(at.value)
}

// arrhythmia lists the HRV measures and the screening flag on irregularity.
func (c computation) arrhythmia() Members {
	s := c.s
	var m Members
	c.rhythm(&m)
	m.add("heart_rate", decimal(s.heartRate()), "1/min")
	c.variability(&m)
	m.add("rejected_share", decimal(fraction(s.REJ, s.N+s.REJ)), unitRatio)
	m.Flags = []Flag{irregular(s)}
	return m
}

// irregular applies IrregularityPPM. Every beat that the 20 % rule rejects is
// irregular by definition, so it counts in numerator and denominator.
func irregular(s *Sums) Flag {
	index := fraction(s.NIRR+s.REJ, s.M+s.REJ)
	limit := big.NewRat(IrregularityPPM, 1_000_000)
	f := Flag{Rule: "irregular rhythm: (irregular pairs + rejected beats)/(pairs + rejected beats)",
		Value: decimal(index), Threshold: decimal(limit), Unit: unitRatio, Hint: Hint}
	if index != nil {
		raised := index.Cmp(limit) >= 0
		f.Raised = &raised
	}
	return f
}

func (c computation) point() SeriesPoint {
	unit := c.spec.Signal.unit()
	return SeriesPoint{Mean: Quantity{decimal(c.mean()), unit}, StdDev: Quantity{root(c.variance()), unit},
		HeartRate: Quantity{decimal(c.s.heartRate()), "1/min"},
		Beats:     &Cell{Count: c.s.N}, Patients: &Cell{Count: c.patients}}
}

func (m *Members) add(label string, v Decimal, unit string) {
	m.Quantities = append(m.Quantities, Labelled{label, Quantity{v, unit}})
}

// Get returns the named quantity.
func (m Members) Get(label string) (Quantity, bool) {
	for _, q := range m.Quantities {
		if q.Label == label {
			return q.Quantity, true
		}
	}
	return Quantity{}, false
}

// MarshalJSON writes {"mean":{"value":…,"unit":…},…,"flags":[…]} in order.
func (m Members) MarshalJSON() ([]byte, error) {
	var all []member
	for _, q := range m.Quantities {
		all = append(all, member{q.Label, q.Quantity})
	}
	if m.Flags != nil {
		all = append(all, member{"flags", m.Flags})
	}
	return object(all)
}

// member is one of a JSON object.
type member struct {
	name  string
	value any
}

// object writes members in their order, which a map would not keep.
func object(all []member) ([]byte, error) {
	var written [][]byte
	for _, m := range all {
		one, err := json.Marshal(map[string]any{m.name: m.value})
		if err != nil {
			return nil, err
		}
		written = append(written, one[1:len(one)-1]) // without its braces
	}
	return fmt.Appendf(nil, "{%s}", bytes.Join(written, []byte(","))), nil
}
