package demo

import (
	"statnet/config"
	"statnet/ecg/synth"
)

// hearts holds the rhythms of the patients who need attention. The dashboard lists them first.
var hearts = map[string]synth.Rhythm{"p-0002": synth.SSS, "p-0003": synth.VT, "p-0005": synth.AF, "p-0007": synth.Off}

// toLookAt gives some of the synthetic patients a rhythm that is worth a look.
func (p Plan) toLookAt() Plan {
	healthy := p.Spec.Sources
	p.Spec.Sources = func(gateway int, patient string) []config.Source {
		sources := healthy(gateway, patient)
		if rhythm, ill := hearts[patient]; ill {
			sources[0].Rhythm = string(rhythm)
		}
		return sources
	}
	p.Says += ", four with something to look at"
	return p
}
