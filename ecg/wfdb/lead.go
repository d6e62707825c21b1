package wfdb

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"statnet/ecg"
)

// others are first words, or their beginnings, in the names of signals that are
// voltages and no ECG.
var others = []string{"resp", "imp", "thor", "abd", "pleth", "ppg", "spo", "sao", "abp", "art", "bp", "cvp", "pap", "icp", "co2", "eeg", "emg", "eog", "acc", "temp", "flow", "air", "snore", "gsr", "eda", "marker", "event"}

// IsLead reports whether the signal's label declares it an ECG.
func (s Signal) IsLead() bool { return leads.MatchString(s.Name) && !s.IsOther() }

// IsOther reports whether the signal's label declares it something else than an ECG.
func (s Signal) IsOther() bool {
	name := strings.ToLower(s.Name)
	return slices.ContainsFunc(others, func(word string) bool { return strings.HasPrefix(name, word) })
}

// HasECGRate reports whether heartbeats can be detected at a signal's sampling rate.
func (r *Record) HasECGRate(signal int) bool {
	return r.Rate(signal) >= ecg.MinRateHz*1000 && r.Rate(signal) <= ecg.MaxRateHz*1000
}

// leads are the usual names of an ECG's, beside those that say ECG.
var leads = regexp.MustCompile(`(?i)ecg|ekg|^(lead )?(ml)?(i|ii|iii|v[1-9]?)$|^av[rlf]$|^(mcl|cm)[1-9]$`)

// Measured gives signals without a unit that of an ECG: the one given, or, if they are
// called leads, that in which their range is one.
func (r *Record) Measured(unit string) {
	if nanovolts(unit) == 0 {
		unit = ""
	}
	for i := range r.Signals {
		s := &r.Signals[i]
		if s.Units != "" || s.Fault != "" || unit == "" && !leads.MatchString(s.Name) {
			continue
		}
		if s.Units = unit; unit == "" {
			s.Units = "uV"
			if s.ADCRes > 0 && math.Ldexp(1/math.Abs(s.Gain), s.ADCRes) <= 50 {
				s.Units = "mV"
			}
		}
		r.doubt(fmt.Sprintf("signal %d names no unit, and is taken for %s", i, s.Units))
	}
}

// Leads lists the signals that can be an ECG by unit, label and rate. Those whose label says so come first.
func (r *Record) Leads() []int {
	var labelled, unlabelled []int
	for i, s := range r.Signals {
		switch {
		case s.Fault != "" || !s.IsVoltage() || s.IsOther() || !r.HasECGRate(i):
		case s.IsLead():
			labelled = append(labelled, i)
		default:
			unlabelled = append(unlabelled, i)
		}
	}
	return append(labelled, unlabelled...)
}

// Lead is the signal to find heartbeats in: the one asked for, and instead of signal 0 the
// first of Leads. Signal 0 can be forced if it is a voltage at all.
func (r *Record) Lead(asked int, forced bool) (int, error) {
	if asked != 0 || forced && r.has(0) == nil && r.Signals[0].IsVoltage() {
		return asked, r.has(asked)
	}
	if all := r.Leads(); len(all) > 0 {
		return all[0], nil
	}
	if len(r.Signals) == 0 {
		return 0, fmt.Errorf("record %s has no signals, only labels", r.Name)
	}
	var names []string
	for i, s := range r.Signals {
		name := Printable(s.Name)
		if s.Fault != "" {
			name += fmt.Sprintf(" (signal %d: %s)", i, s.Fault)
		}
		names = append(names, name)
	}
	return 0, fmt.Errorf("record %s: none of its signals is an ECG: %s", r.Name, strings.Join(names, ", "))
}
