//go:build next

package gateway

import (
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

// The strap sends noise after a pure bigeminy, so the only row of the thinned hour lies behind her beats.
func TestAllIntervalsOfAThinnedHourCoverTheRowsOfTheOtherSums(t *testing.T) {
	const hour, intervals = (firstEpoch/12 + 2) * 12, 100
	w := worldOfAll(t, 0)
	b := store.PatientBatch{Until: (hour+12)*microsPerEpoch + microsPerSecond}
	at := int64(hour * microsPerEpoch)
	for i := range intervals {
		rr := int32(500 + i%2*700)
		at += int64(rr) * 1000
		b.Beats = append(b.Beats, ecg.Beat{At: at, RR: rr, Flags: ecg.Jump})
	}
	b.Beats = append(b.Beats, ecg.Beat{At: (hour + 4) * microsPerEpoch, RR: 400, Flags: ecg.Quality})
	_, err := w.Store.Append(store.Batch{patient: b})
	must.OK(t, err)
	for more := true; more; {
		more, err = w.Store.Tidy(time.UnixMicro(at).AddDate(0, 0, 100), store.Keep{Beats: 30 * 24 * time.Hour, Hours: true})
		must.OK(t, err)
	}
	for isIndividual, want := range map[bool][2]uint64{true: {intervals, intervals + 1}, false: {}} {
		q := &fsm.Query{Record: &record.Query{Cohort: "ward-a"}, Individual: isIndividual, Protocol: fsm.Version}
		must.Equal(t, q.Declares(), !isIndividual)
		x, err := w.readSpan(q, stay{member: member{id: patient}}, fsm.Bound{Span: spanOf(store.Run{From: hour, To: hour + 12})})
		must.OK(t, err)
		must.OK(t, x.checkAllCounted())
		must.Equal(t, [2]uint64{x.window.All.N, x.window.REJ}, want)
	}
}
