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

// addBigeminyAndNoise adds a pure bigeminy from the start of an epoch, and noise four epochs later. It
// returns the end of the bigeminy.
func addBigeminyAndNoise(b *store.PatientBatch, epoch int64, intervals int) (end int64) {
	end = epoch * microsPerEpoch
	for i := range intervals {
		rr := int32(500 + i%2*700)
		end += int64(rr) * 1000
		b.Beats = append(b.Beats, ecg.Beat{At: end, RR: rr, Flags: ecg.Jump})
	}
	b.Beats = append(b.Beats, ecg.Beat{At: (epoch + 4) * microsPerEpoch, RR: 400, Flags: ecg.Quality})
	return end
}

// The patch sends noise after a pure bigeminy, so the only row of the thinned hour lies behind her beats.
// An audited query skips that row, and must not take its intervals for absent.
func TestAllIntervalsOfAThinnedHourAreCountedOrDeclined(t *testing.T) {
	const hour, intervals = (firstEpoch/12 + 2) * 12, 100
	w := worldOfAll(t, 0)
	b := store.PatientBatch{Until: (hour+12)*microsPerEpoch + microsPerSecond}
	at := addBigeminyAndNoise(&b, hour, intervals)
	_, err := w.Store.Append(store.Batch{patient: b})
	must.OK(t, err)
	for more := true; more; {
		more, err = w.Store.Tidy(time.UnixMicro(at).AddDate(0, 0, 100), store.Keep{Beats: 30 * 24 * time.Hour, Hours: true})
		must.OK(t, err)
	}
	for isIndividual, want := range map[bool][2]uint64{true: {intervals, intervals + 1}, false: {}} {
		q := &fsm.Query{Record: &record.Query{Cohort: "ward-a"}, Individual: isIndividual, Protocol: fsm.Version}
		must.Equal(t, q.Declares(), !isIndividual)
		x, err := w.readSpan(q, stay{id: patient}, fsm.Bound{Span: spanOf(store.Run{From: hour, To: hour + 12})})
		must.OK(t, err)
		must.Equal(t, x.checkAllCounted() == nil, isIndividual)
		must.Equal(t, [2]uint64{x.window.All.N, x.window.REJ}, want)
	}
}

func TestThinningDropsNoBigeminyFromAnAuditedWindow(t *testing.T) {
	const hour, intervals = (firstEpoch/12 + 2) * 12, 100
	w := worldOfAll(t, 0)
	b := store.PatientBatch{Until: (hour+24)*microsPerEpoch + microsPerSecond}
	at := int64(hour * microsPerEpoch)
	for range intervals {
		at += 800_000
		b.Beats = append(b.Beats, ecg.Beat{At: at, RR: 800})
	}
	at = addBigeminyAndNoise(&b, hour+12, intervals)
	_, err := w.Store.Append(store.Batch{patient: b})
	must.OK(t, err)
	readAfter := func(keep store.Keep) *contribution {
		for more := true; more; {
			more, err = w.Store.Tidy(time.UnixMicro(at).AddDate(0, 0, 100), keep)
			must.OK(t, err)
		}
		q := &fsm.Query{Record: &record.Query{Cohort: "ward-a"}, Protocol: fsm.Version}
		x, err := w.readSpan(q, stay{id: patient}, fsm.Bound{Span: spanOf(store.Run{From: hour, To: hour + 24})})
		must.OK(t, err)
		return &x
	}
	before := readAfter(store.Keep{})
	must.OK(t, before.checkAllCounted())
	must.Equal(t, before.window.All.N, 2*intervals)

	after := readAfter(store.Keep{Beats: 30 * 24 * time.Hour, Hours: true})
	must.Equal(t, after.checkAllCounted() != nil, true)
	must.Equal(t, after.window.Accepted(), before.window.Accepted())
	must.Equal(t, after.window.REJ, 0)
}
