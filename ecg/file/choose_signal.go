package file

import (
	"fmt"
	"slices"

	"statnet/ecg/table"
	"statnet/ecg/wfdb"
)

// confirmSignal checks the chosen signal of a record. Without QRS complexes it gives way to a
// signal that has some and is declared no less, unless the user named it. Otherwise it is read with a
// doubt if it [bears] that. holter is true if the format holds nothing but ECG.
func (r *Recording) confirmSignal(holter bool) error {
	o, chosen := r.o, r.describeSignal(r.Signal)
	named := o.Column != "" || o.Signal != 0 || o.Forced && r.Signal == 0
	labelled := r.ECG.Signals[r.Signal].IsLead()
	basis := table.Guessed
	if named || o.Content != "" || o.Unit != "" {
		basis = table.ByUser
	} else if holter || labelled {
		basis = table.ByFile
	}
	v, err := r.findQRS(r.Signal)
	if v.wide && basis == table.Guessed {
		r.AddDoubt(widePeaks)
	}
	if err != nil || v.fits() || v.short {
		r.checkAmplitude(v.heightUV)
		return err
	}
	rival, found := r.signalWithQRS()
	switch {
	case found && !named && (r.ECG.Signals[rival].IsLead() || !labelled):
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s is read, and not %s: %s", r.describeSignal(rival), chosen, v.problem))
		r.Signal = rival
		r.overruleHeader()
		if v, err = r.findQRS(rival); err != nil {
			return err
		}
		if v.wide && basis == table.Guessed {
			r.AddDoubt(widePeaks)
		}
		r.checkAmplitude(v.heightUV)
		return r.checkSignal()
	case v.weight > bears(basis, o.Final):
		return r.signalAmbiguity(fmt.Sprintf("record %s: %s is not labelled as an ECG, and %s", r.Name, chosen, v.problem))
	}
	r.AddDoubt(v.doubt("an ECG in " + chosen))
	if found {
		r.Warnings = append(r.Warnings, r.describeSignal(rival)+" does contain QRS complexes")
	}
	return nil
}

// signalWithQRS returns the first other signal that can be an ECG and passes the check.
func (r *Recording) signalWithQRS() (signal int, found bool) {
	for _, i := range r.PossibleLeads() {
		if i != r.Signal && r.hasQRS(i) {
			return i, true
		}
	}
	return 0, false
}

// PossibleLeads lists the signals of an ECG that are labelled as a lead, and then those without a known label.
func (r *Recording) PossibleLeads() []int {
	unlabelled := func(s wfdb.Signal) bool { return !s.IsLead() && !s.IsOther() }
	return slices.Concat(r.usableSignals(wfdb.Signal.IsLead), r.usableSignals(unlabelled))
}

func (r *Recording) hasQRS(signal int) bool {
	v, err := r.findQRS(signal)
	return err == nil && v.fits()
}

func (r *Recording) describeSignal(signal int) string {
	return fmt.Sprintf("signal %d (%s)", signal, wfdb.Printable(r.ECG.Signals[signal].Name))
}
