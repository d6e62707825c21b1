package file

import (
	"fmt"
	"slices"

	"statnet/ecg/wfdb"
)

// confirmSignal checks the chosen signal of a record. Without QRS complexes it gives way to a
// signal that has some and is declared no less, unless the user named it. Otherwise a declared
// signal is read with a warning, and a guessed one is an ambiguity. declared is true if the format or the
// user says that the record holds an ECG.
func (r *Recording) confirmSignal(declared bool) error {
	v, err := r.findQRS(r.Signal)
	if err != nil || v.fits() || v.short {
		r.checkAmplitude(v.heightUV)
		return err
	}
	o, chosen := r.o, r.describeSignal(r.Signal)
	named := o.Column != "" || o.Signal != 0 || o.Forced && r.Signal == 0
	labelled := r.ECG.Signals[r.Signal].IsLead()
	rival, found := r.signalWithQRS()
	switch {
	case found && !named && (r.ECG.Signals[rival].IsLead() || !labelled):
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s is read, and not %s: %s", r.describeSignal(rival), chosen, v.problem))
		r.Signal = rival
		r.overruleHeader()
		if v, err = r.findQRS(rival); err != nil {
			return err
		}
		r.checkAmplitude(v.heightUV)
		return r.checkSignal()
	case !declared && !labelled && !named && o.Unit == "":
		return r.signalAmbiguity(fmt.Sprintf("record %s: %s is not labelled as an ECG, and %s", r.Name, chosen, v.problem))
	}
	r.Warnings = append(r.Warnings, v.warning("an ECG in "+chosen))
	if found {
		r.Warnings = append(r.Warnings, r.describeSignal(rival)+" does contain QRS complexes")
	}
	return nil
}

// signalWithQRS returns the first other signal that can be an ECG and passes the check.
func (r *Recording) signalWithQRS() (signal int, found bool) {
	unlabelled := func(s wfdb.Signal) bool { return !s.IsLead() && !s.IsOther() }
	for _, i := range slices.Concat(r.usableSignals(wfdb.Signal.IsLead), r.usableSignals(unlabelled)) {
		if i == r.Signal {
			continue
		}
		if v, err := r.findQRS(i); err == nil && v.fits() {
			return i, true
		}
	}
	return 0, false
}

func (r *Recording) describeSignal(signal int) string {
	return fmt.Sprintf("signal %d (%s)", signal, wfdb.Printable(r.ECG.Signals[signal].Name))
}
