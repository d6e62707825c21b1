package queriertest

import (
	"time"

	"statnet/config"
	"statnet/test/fsmtest"
)

// TreatAll returns a ward on which dr-a may name every patient.
func TreatAll(l *fsmtest.Ledger) *fsmtest.Ward {
	l.T.Helper()
	var all []string
	for _, g := range l.Cluster.Gateways {
		all = append(all, g.Patients...)
	}
	return fsmtest.NewWard(l, all...)
}

// DischargeAndKeep ends a patient's first admission, and lets dr-a keep her right to it for a time.
func DischargeAndKeep(w *fsmtest.Ward, patient string, keep time.Duration) {
	w.T.Helper()
	w.Former = append(w.Former, config.FormerPatient{Patient: patient, Admission: 1, Until: time.UnixMilli(int64(w.NowMS)).Add(keep)})
	w.Discharge(patient)
}
