package gateway

import (
	"statnet/chain/fsm"
	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
)

// The statistic patients covers exactly the recorded epochs, which have a beat in a good signal, accepted
// or not. A gateway with proofs commits to the sums of these epochs alone, and disclosure control knows
// only them. A pure bigeminy is therefore in the answer, and a strap that sends only noise is not.

// recordedBeats returns a patient's sums over her recorded epochs, whether or not the answer declares them.
// The noise of other epochs would make her heart rate and her rejected share differ from the proven ones.
func (g *Gateway) recordedBeats(m member, b fsm.Bound) (store.Difference, error) {
	if b.Span.Empty() {
		return store.Difference{}, nil
	}
	return g.Store.RecordedBeats(m.id, epochAt(b.Span.From), epochAt(b.Span.To))
}

// hasRecorded reports whether sums that cover only recorded epochs cover at least one.
func hasRecorded(t stat.Totals) bool { return t.N > 0 || t.REJ > 0 }

// counts reports whether the answer would lack something without a beat.
func (p *plan) counts(b ecg.Beat) bool {
	if p.spec.Statistic == stat.Patients {
		return b.Flags&(ecg.First|ecg.Quality) == 0
	}
	return b.Flags.Accepted()
}
