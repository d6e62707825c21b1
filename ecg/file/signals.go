package file

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"statnet/ecg"
	"statnet/ecg/table"
	"statnet/ecg/wfdb"
)

// chooseSignal returns the signal of a record that the options name, or else the first that can be an ECG.
func (r *Recording) chooseSignal() (int, error) {
	o, rec := r.o, r.ECG
	switch {
	case len(rec.Signals) == 0 || o.Signal != 0 && o.Column == "":
		return rec.Lead(o.Signal, o.Forced)
	case o.Column != "":
		return r.findColumn()
	case o.Forced && rec.Signals[0].Fault == "" && (rec.Signals[0].IsVoltage() || o.Unit != "" || o.Content != ""):
		return 0, nil
	case o.Forced:
		r.Warnings = append(r.Warnings, "signal 0 was asked for, but it is no readable voltage, so another one is read")
	}
	return r.defaultSignal()
}

// defaultSignal prefers a signal that is labelled as an ECG to one without a known label. An option
// lifts the condition that it overrules, but a signal that meets the condition still comes first.
func (r *Recording) defaultSignal() (int, error) {
	o, rec := r.o, r.ECG
	unlabelled := func(s wfdb.Signal) bool { return !s.IsLead() && !s.IsOther() }
	if found := r.usableSignals(wfdb.Signal.IsLead); len(found) > 0 {
		return found[0], nil
	}
	// An unlabelled signal must not silently stand in for an ECG whose rate is refused.
	if i := slices.IndexFunc(rec.Signals, func(s wfdb.Signal) bool { return s.Fault == "" && s.IsLead() && s.IsVoltage() }); i >= 0 {
		return i, nil
	}
	if found := r.usableSignals(unlabelled); len(found) > 0 {
		return found[0], nil
	}
	found := r.usableSignals(wfdb.Signal.IsOther)
	switch {
	case o.Content == table.ECG && len(found) == 1:
		return found[0], nil
	case o.Content == table.ECG && len(found) > 1:
		return 0, r.signalAmbiguity(fmt.Sprintf("record %s: %d of its signals could be the ECG, and none is labelled as one", r.Name, len(found)))
	}
	// checkSignal names what is wrong with the likeliest signal.
	if i := slices.IndexFunc(rec.Signals, func(s wfdb.Signal) bool {
		return s.Fault == "" && (s.IsLead() || unlabelled(s) && s.IsVoltage())
	}); i >= 0 {
		return i, nil
	}
	_, err := rec.Lead(0, false)
	if !slices.ContainsFunc(rec.Signals, func(s wfdb.Signal) bool { return s.Fault == "" }) {
		return 0, err // no option helps
	}
	return 0, r.signalAmbiguity(err.Error())
}

// usableSignals lists the signals with such a label whose unit and rate, or the options that overrule
// them, fit an ECG. Those that need the fewest options come first.
func (r *Recording) usableSignals(label func(wfdb.Signal) bool) []int {
	var ranks [4][]int
	for i, s := range r.ECG.Signals {
		volts, rate := s.IsVoltage(), r.ECG.HasECGRate(i)
		if s.Fault != "" || !label(s) || !volts && r.o.Unit == "" || !rate && r.o.RateHz == 0 {
			continue
		}
		rank := 0
		if !volts {
			rank++
		}
		if !rate {
			rank += 2
		}
		ranks[rank] = append(ranks[rank], i)
	}
	return slices.Concat(ranks[:]...)
}

// findColumn returns the signal that Options.Column names, by its number from 1 or by its label.
func (r *Recording) findColumn() (int, error) {
	o := r.o
	number, err := strconv.Atoi(o.Column)
	var found []int
	for i, s := range r.ECG.Signals {
		if err == nil && number == i+1 || err != nil && strings.EqualFold(s.Name, strings.TrimSpace(o.Column)) {
			found = append(found, i)
		}
	}
	switch {
	case len(found) == 0:
		return 0, r.signalAmbiguity(fmt.Sprintf("record %s has no column %q; its signals are columns 1 to %d", r.Name, o.Column, len(r.ECG.Signals)))
	case len(found) > 1:
		return 0, r.signalAmbiguity(fmt.Sprintf("record %s: %d signals have the label %q", r.Name, len(found), o.Column))
	case (o.Signal != 0 || o.Forced) && o.Signal != found[0]:
		return 0, fmt.Errorf("record %s: column %q is signal %d, but signal %d was asked for, too; name only one", r.Name, o.Column, found[0], o.Signal)
	}
	return found[0], nil
}

// signalAmbiguity lists the signals of a record, and the options that read each one that could be an ECG.
func (r *Recording) signalAmbiguity(reason string) *table.Ambiguity {
	d := &table.Ambiguity{Reason: reason}
	var labelled, unlabelled, others []table.Reading
	for i, s := range r.ECG.Signals {
		holds := fmt.Sprintf("samples in %q at %g Hz", s.Units, hertz(r.ECG, i))
		switch {
		case s.Fault != "":
			holds = "nothing to read: " + s.Fault
		case s.IsLead():
			labelled = append(labelled, r.signalReadings(i)...)
		case !r.ECG.HasECGRate(i) && len(r.ECG.Signals) > 1:
		case s.IsOther():
			others = append(others, r.signalReadings(i)...)
		default:
			unlabelled = append(unlabelled, r.signalReadings(i)...)
		}
		d.Columns = append(d.Columns, table.Summary{Number: i + 1, Heading: wfdb.Printable(s.Name), Holds: holds})
	}
	if d.Readings = slices.Concat(labelled, unlabelled); len(d.Readings) == 0 {
		d.Readings = others
	}
	return d
}

// isTooFast reports whether a signal's rate is too high for the detector. Recorders do sample that fast,
// so the header is probably right, and declaring a lower rate would falsify every heart rate.
func (r *Recording) isTooFast(signal int) bool {
	return r.o.RateHz == 0 && hertz(r.ECG, signal) > ecg.MaxRateHz
}

// signalReadings lists the ways to read a signal as an ECG: in its own unit, or else in each unit that
// gives it a possible gain.
func (r *Recording) signalReadings(signal int) (readings []table.Reading) {
	if r.isTooFast(signal) {
		return nil
	}
	s := r.ECG.Signals[signal]
	reading := table.Reading{
		Meaning:   fmt.Sprintf("an ECG in signal %d (%s)", signal, wfdb.Printable(s.Name)),
		Options:   table.Options{Content: table.ECG, Column: strconv.Itoa(signal + 1), Unit: r.o.Unit, RateHz: r.o.RateHz},
		NeedsRate: r.o.RateHz == 0 && !r.ECG.HasECGRate(signal),
	}
	if s.HasECGGain() && (r.o.Unit == "" || s.HasUnit(r.o.Unit)) {
		return []table.Reading{reading}
	}
	for _, unit := range []string{"mV", "uV"} {
		if s.Units = unit; s.HasECGGain() {
			in := reading
			in.Meaning, in.Options.Unit = reading.Meaning+", in "+unit, unit
			readings = append(readings, in)
		}
	}
	return readings
}
