package demo

import (
	"statnet/ecg/synth"
	"statnet/roles/operator/provision"
)

// abnormalRhythms holds the rhythms of the patients with findings. The
// dashboard lists them first.
var abnormalRhythms = map[string]synth.Rhythm{"p-0002": synth.SSS, "p-0003": synth.VT, "p-0005": synth.PAF, "p-0007": synth.Off}

// withFindings gives four synthetic patients an arrhythmia or a detached patch.
func (p Plan) withFindings() Plan {
	p.Description += ", four with findings"
	return p.withRhythms(abnormalRhythms)
}

// withRhythms replaces the rhythms of some synthetic patients.
func (p Plan) withRhythms(byPatient map[string]synth.Rhythm) Plan {
	p.Spec.Sources = provision.WithRhythms(p.Spec.Sources, byPatient)
	return p
}
