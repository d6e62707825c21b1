package demo

import (
	"statnet/config"
	"statnet/ecg/synth"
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
	healthy := p.Spec.Sources
	p.Spec.Sources = func(gateway int, patient string) []config.Source {
		sources := healthy(gateway, patient)
		if rhythm, ill := byPatient[patient]; ill {
			sources[0].Rhythm = string(rhythm)
		}
		return sources
	}
	return p
}
