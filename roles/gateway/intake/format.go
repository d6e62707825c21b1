package intake

import (
	"statnet/ecg/ble"
	"statnet/store"
)

// matchFormat returns the reception that reads f. The first frame of each link
// decides between the format of the profile and that of its fallback. A change of
// format is a change of rate, so the reception ends as for a restart and a new one
// continues from its state.
func (r *reception) matchFormat(f ble.Frame, put func(store.PatientBatch) error) (*reception, error) {
	if f.Kind == ble.KindUp {
		r.formatKnown = false
	}
	if r.formatKnown || f.Kind != ble.KindData || f.Stream != ble.StreamECG {
		return r, nil
	}
	r.formatKnown = true
	profile, fallback := r.source.profile.ForFrame(f.Value)
	if fallback == r.fallback {
		return r, nil
	}
	var committed []byte
	if err := r.finish("format", func(b store.PatientBatch) error { committed = b.State; return put(b) }); err != nil {
		return nil, err
	}
	state, err := readState(r.source.kind, committed)
	if err != nil {
		return nil, err
	}
	next, err := r.source.newReceptionAs(profile, state)
	if err != nil {
		return nil, err
	}
	next.formatKnown, next.fallback, next.sleep = true, fallback, r.sleep
	return next, nil
}

// finish ends the segment and the analysis, and delivers the last batch.
func (r *reception) finish(cause string, put func(store.PatientBatch) error) error {
	r.line.Break(cause)
	r.pending.finishAnalysis()
	return r.flush(put)
}
