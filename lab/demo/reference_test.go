package demo

import (
	"path/filepath"
	"testing"

	"statnet/chain/record"
	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

// Each of three epochs has one interval: of 800, 900 and 1,000 ms.
func TestTheReferenceHasAllIntervalsOfTheWindowOnly(t *testing.T) {
	const first, epochUs = 5_984_352, record.WindowGrain * 1_000_000
	st, err := store.Open(filepath.Join(t.TempDir(), "gateway.db"), store.Options{})
	must.OK(t, err)
	defer st.Close()
	batch := store.PatientBatch{Until: (first + 4) * epochUs}
	for i := range int64(3) {
		batch.Beats = append(batch.Beats, ecg.Beat{At: (first+i)*epochUs + 5_000_000, RR: int32(800 + 100*i)})
	}
	_, err = st.Append(store.Batch{"p-0001": batch})
	must.OK(t, err)
	got, err := allIntervals(st, "p-0001", (first+1)*record.WindowGrain, (first+2)*record.WindowGrain)
	must.OK(t, err)
	must.Equal(t, [3]uint64{got.N, got.S1, got.S2}, [3]uint64{1, 900, 810_000})
}
