package store

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/test/must"
)

// misdatedStore has a patient who was recorded in epoch now-1, and then in two epochs by a clock that was a day ahead.
func misdatedStore(t *testing.T, now int64) *Store {
	s, err := Open(filepath.Join(t.TempDir(), "gateway.db"), Options{})
	must.OK(t, err)
	t.Cleanup(func() { s.Close() })
	for _, k := range []int64{now - 1, now + 288, now + 289} {
		recordWholeEpoch(t, s, k)
	}
	_, err = s.Append(Batch{"p-1": {Gaps: []Gap{{now*epochUs - second, (now + 288) * epochUs, "restart"}}}})
	must.OK(t, err)
	return s
}

func recordWholeEpoch(t *testing.T, s *Store, k int64) Report {
	b := PatientBatch{Segments: []Segment{{k * epochUs, (k + 1) * epochUs}}, Until: (k+1)*epochUs + second, State: []byte("ahead")}
	for at := k*epochUs + 1; at < (k+1)*epochUs; at += second {
		b.Beats = append(b.Beats, ecg.Beat{At: at, RR: 1000})
	}
	report, err := s.Append(Batch{"p-1": b})
	must.OK(t, err)
	return report
}

func beatsUnder(t *testing.T, s *Store, id string) (n int) {
	must.OK(t, s.EachBeat(id, func(ecg.Beat) error { n++; return nil }))
	return n
}

func commitmentOf(k int64) map[string]Commitment {
	return map[string]Commitment{"p-1": {Epoch: k, State: []byte{1}, Proof: []byte{1}}}
}

const presentEpoch = 6_000_000

func TestRewindOpensEpochsAndLosesNothing(t *testing.T) {
	const now = presentEpoch
	s := misdatedStore(t, now)
	must.Equal(t, recordWholeEpoch(t, s, now).Late, 300)
	must.OK(t, s.Commit(now+288, commitmentOf(now+288)))

	for range 2 { // as after a crash
		must.OK(t, s.Rewind(t.Context(), "p-1", now, []byte("rewound")))
	}
	must.Equal(t, beatsUnder(t, s, "p-1"), 300)
	must.Equal(t, beatsUnder(t, s, MisdatedOf("p-1")), 600)
	state, _ := s.State("p-1")
	must.Equal(t, string(state), "rewound")
	gaps, _ := s.Gaps("p-1")
	must.Equal(t, gaps, []Gap{{now*epochUs - second, now * epochUs, "restart"}})
	_, isProven, _ := s.Sample(now + 288)
	must.Equal(t, isProven, false)

	must.Equal(t, recordWholeEpoch(t, s, now).Stored, 300)
	must.OK(t, s.CloseEpochs("p-1", now+300))
	sums, err := s.Window("p-1", now-1, now+300)
	must.OK(t, err)
	must.Equal(t, [2]uint64{sums.N, sums.OBS}, [2]uint64{600, 600})
	runs, _ := s.Recorded("p-1", 0, now+300)
	must.Equal(t, runs, []Run{{now - 1, now + 1}})
}

func TestRewindNeverOpensASignedEpoch(t *testing.T) {
	const now = presentEpoch
	s := misdatedStore(t, now)
	must.OK(t, s.Commit(now+288, commitmentOf(now+288)))
	must.OK(t, s.SealSample(now+288, []byte("signed")))
	first, err := s.FirstUnsigned(now)
	must.OK(t, err)
	must.Equal(t, first, now+289)
	if err := s.Rewind(t.Context(), "p-1", now, nil); err == nil || beatsUnder(t, s, "p-1") != 900 {
		t.Errorf("Rewind = %v, and %d beats remain; want an error and all 900", err, beatsUnder(t, s, "p-1"))
	}
}

func TestMisdatedRowsExpireAndAreErased(t *testing.T) {
	const now = presentEpoch
	hasAfter := func(step func(*Store)) bool {
		s := misdatedStore(t, now)
		must.OK(t, s.Rewind(t.Context(), "p-1", now, nil))
		step(s)
		has, err := s.HasMisdated("p-1")
		must.OK(t, err)
		return has
	}
	tidy := func(after time.Duration) func(*Store) {
		return func(s *Store) {
			for more, err := true, error(nil); more; {
				more, err = s.Tidy(time.UnixMicro(now*epochUs).Add(after), Keep{Beats: MinKeep})
				must.OK(t, err)
			}
		}
	}
	must.Equal(t, hasAfter(tidy(MinKeep-time.Hour)), true)
	must.Equal(t, hasAfter(tidy(MinKeep+time.Hour)), false)
	must.Equal(t, hasAfter(func(s *Store) {
		_, err := s.BeginErasure("p-1", now)
		must.OK(t, err)
		must.OK(t, s.FinishErasures(t.Context()))
	}), false)
}
