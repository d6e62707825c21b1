package rhythm

import "statnet/ecg/event"

// findArtefact reports the time that has a signal but cannot be read.
func (a *analysis) findArtefact() {
	for i := range a.noisy {
		a.noisy[i] = a.Artefact[i] > artefactFrom && !a.ventricular[i] && !a.lost[i] && !a.still[i]
	}
	for _, s := range stretches(2, func(i int) bool { return a.noisy[i] }) {
		if s.Len() >= samplesIn(event.PauseOver) {
			a.report(event.Artefact, s, 0)
		}
	}
}
