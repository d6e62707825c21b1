package intake

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/ble"
	"statnet/store"
	"statnet/test/must"
)

// endingSource stands in for a patch's link.
type endingSource struct{}

func (endingSource) Run(context.Context, []byte, func(store.PatientBatch) error) error { return nil }

func TestSimulatedAndRealRecordingsNeverMix(t *testing.T) {
	for name, tt := range map[string]struct {
		stored, simulator string
		isRefused         bool
		beats             int
	}{
		"real after real":           {sourceRadio, "", false, 1},
		"simulated after simulated": {sourceSimulated, "@air", false, 1},
		"real after simulated":      {sourceSimulated, "", false, 0},
		"simulated after generated": {config.SourceSynth, "@air", false, 0},
		"simulated after real":      {sourceRadio, "@air", true, 1},
		"simulated after a file":    {config.SourceRR, "@air", true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(ble.SimulatorVariable, tt.simulator)
			st, p := openStore(t), radioPatch("a", "c0:00:00:00:00:01", "polar-pmd")
			p.Patient = patient
			_, err := st.Append(store.Batch{patient: {Beats: []ecg.Beat{{At: 1 << 50, Flags: ecg.First}}, State: sourceState{Kind: tt.stored}.bytes()}})
			must.OK(t, err)
			c, err := New(Config{Patches: []config.Patch{p}, Store: st, Buffer: store.NewBuffer(st, time.Minute), Clock: testClock{}, Log: slog.New(slog.DiscardHandler)})
			must.OK(t, err)
			must.Equal(t, c.Status().Patches[0].Synthetic, tt.simulator != "")

			failed, err := c.runSource(t.Context(), patch{p, endingSource{}})
			must.OK(t, err)
			must.Equal(t, failed != nil, tt.isRefused)
			must.Equal(t, len(stored(t, st)), tt.beats)
		})
	}
}
