package wfdb

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"statnet/ecg"
)

// others holds the name prefixes of signals that may be voltages but are not an
// ECG.
var others = []string{"resp", "imp", "thor", "abd", "pleth", "ppg", "spo", "sao", "abp", "art", "bp", "cvp", "pap", "icp", "co2", "eeg", "emg", "eog", "acc", "temp", "flow", "air", "snore", "gsr", "eda", "marker", "event"}

// IsLead reports whether the signal's label declares it an ECG.
func (s Signal) IsLead() bool { return leads.MatchString(s.Name) && !s.IsOther() }

// IsOther reports whether the signal's label declares it to be something other
// than an ECG.
func (s Signal) IsOther() bool { return s.hasOtherType() && !ofEEGRecorder.MatchString(s.Name) }

func (s Signal) hasOtherType() bool {
	name := strings.ToLower(s.Name)
	return slices.ContainsFunc(others, func(word string) bool { return strings.HasPrefix(name, word) })
}

// ofEEGRecorder matches an ECG of a recorder that gives all inputs one type, as in "EEG EKG1-REF".
var ofEEGRecorder = regexp.MustCompile(`(?i)^e[emo]g[ _-]*e[ck]g`)

// HasECGRate reports whether heartbeats can be detected at a signal's sampling rate.
func (r *Record) HasECGRate(signal int) bool {
	return r.Rate(signal) >= ecg.MinRateHz*1000 && r.Rate(signal) <= ecg.MaxRateHz*1000
}

// leads matches the usual names of ECG leads, and names that contain ECG or
// EKG.
var leads = regexp.MustCompile(`(?i)ecg|ekg|^(lead )?(ml)?(i|ii|iii|v[1-9]?)$|^av[rlf]$|^(mcl|cm)[1-9]$`)

// Measured assigns a unit to the signals that have none. If unit is a voltage,
// they all get it. Otherwise those named as ECG leads get mV or µV, whichever
// suits their range. Each assignment adds a warning.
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
		r.warn(fmt.Sprintf("signal %d names no unit; assuming %s", i, s.Units))
	}
}

// Leads lists the signals that can be an ECG by unit, label and rate. Those whose label says so come first.
// The list must not change, because gateways recognise a finished import by its first signal.
func (r *Record) Leads() []int {
	var labelled, unlabelled []int
	for i, s := range r.Signals {
		switch {
		case s.Fault != "" || !s.IsVoltage() || s.hasOtherType() || !r.HasECGRate(i):
		case s.IsLead():
			labelled = append(labelled, i)
		default:
			unlabelled = append(unlabelled, i)
		}
	}
	return append(labelled, unlabelled...)
}

// Lead returns the signal in which to detect beats. That is asked, except that
// 0 selects the first of [Record.Leads]. With forced, 0 selects signal 0 itself
// provided that it is a voltage.
func (r *Record) Lead(asked int, forced bool) (int, error) {
	if asked != 0 || forced && r.checkSignal(0) == nil && r.Signals[0].IsVoltage() {
		return asked, r.checkSignal(asked)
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
