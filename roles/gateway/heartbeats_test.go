package gateway

import (
	"testing"
	"time"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

// TestPatchStatesReportTheLastHeartbeatBeforeNoise has a run that takes two polls to search.
func TestPatchStatesReportTheLastHeartbeatBeforeNoise(t *testing.T) {
	w := newGatewayUnderTest(t)
	const from, to = firstEpoch + 3, firstEpoch + 203
	noise := store.PatientBatch{Until: to * microsPerEpoch}
	for k := int64(from); k <= to; k++ {
		noise.Beats = append(noise.Beats, ecg.Beat{At: k*microsPerEpoch + 1e6, RR: 400, Flags: ecg.Quality})
	}
	_, err := w.Store.Append(store.Batch{patient: noise})
	must.OK(t, err)
	must.Equal(t, w.patchStates()[0].LastBeat, time.Time{})
	must.Equal(t, w.patchStates()[0].LastBeat, time.Unix(from*300-1, 0).UTC())
}
