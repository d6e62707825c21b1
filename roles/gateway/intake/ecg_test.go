package intake

import (
	"crypto/sha256"
	"math"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg/ble"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/store"
	"statnet/test/must"
)

func everybody(string) bool { return true }

// epochs calls f for each closed one with heartbeats.
func epochs(t testing.TB, st *store.Store, f func(k int64, notes strip.Notes, packed []byte, sums stat.Totals)) {
	t.Helper()
	for k := int64(0); ; k++ {
		next, ok, err := st.NextEpoch(patient, k)
		must.OK(t, err)
		if !ok {
			return
		}
		k = next
		o, ok, err := st.Notes(patient, k)
		if err != nil || !ok {
			t.Fatalf("epoch %d has no notes: %v", k, err)
		}
		packed, err := st.Strip(patient, k)
		must.OK(t, err)
		sums, err := st.Window(patient, k, k+1)
		must.OK(t, err)
		f(k, o.Notes, packed, sums)
	}
}

// TestRecordLeavesItsPauses checks that a real recording's pauses are stored, with the ECG of
// the longest one.
func TestRecordLeavesItsPauses(t *testing.T) {
	st := openStore(t)
	collect(t, st, wfdbSourceOf(t, "232"), everybody)
	counted, longest := uint64(0), strip.Pause{}
	var shown strip.Strip
	var end int64
	epochs(t, st, func(k int64, notes strip.Notes, packed []byte, sums stat.Totals) {
		if uint64(len(notes.Pauses)) != sums.Pauses || sha256.Sum256(packed) != notes.Strip {
			t.Errorf("epoch %d: %d pauses are noted and %d counted, or its ECG is another", k, len(notes.Pauses), sums.Pauses)
		}
		counted += sums.Pauses
		s, err := strip.Decode(packed)
		must.OK(t, err)
		for _, p := range notes.Pauses {
			if p.Disturbed() || p.Moves == strip.NoECG {
				t.Errorf("epoch %d: a pause of %d ms moves by %d", k, p.Ms, p.Moves)
			}
			if p.Ms > longest.Ms {
				longest, shown, end = p, s, k*microsPerEpoch+int64(p.End)*1000
			}
		}
	})
	if counted != 31 || longest.Ms != 5873 || math.Abs(float64(end-5873*1000-shown.From-10*microsPerSecond)) > 50_000 {
		t.Errorf("%d pauses, the longest %d ms; want 31 and 5873, after 10 s of its ECG", counted, longest.Ms)
	}
}

// TestNobodyMaySeeIt checks that no strip is stored without a grant, while the notes still
// record signal movement.
func TestNobodyMaySeeIt(t *testing.T) {
	for name, may := range map[string]func(string) bool{"no policy": nil, "a policy about others": func(p string) bool { return p != patient }} {
		st := openStore(t)
		collect(t, st, config.Source{Kind: config.SourceSynth, RateHz: 130, Rhythm: "pause", History: config.Duration(10 * time.Minute)}, may)
		pauses := 0
		epochs(t, st, func(k int64, notes strip.Notes, packed []byte, _ stat.Totals) {
			if packed != nil || notes.Strip != [32]byte{} {
				t.Errorf("%s: epoch %d has %d bytes of ECG", name, k, len(packed))
			}
			if notes.Events == nil {
				t.Errorf("%s: epoch %d was not analysed", name, k)
			}
			for _, p := range notes.Pauses {
				if pauses++; p.Moves > 9 {
					t.Errorf("%s: a pause moves by %d", name, p.Moves)
				}
			}
		})
		if pauses < 10 {
			t.Errorf("%s: %d pauses, want 10 or more", name, pauses)
		}
	}
}

// TestListHasNoECG checks that an RR list's pauses are noted without a strip.
func TestListHasNoECG(t *testing.T) {
	st := openStore(t)
	collect(t, st, rrSourceOf(rrFile(t, 1000)), everybody)
	n := 0
	epochs(t, st, func(k int64, notes strip.Notes, packed []byte, _ stat.Totals) {
		if n++; packed != nil || notes.Strip != [32]byte{} || notes.Events == nil || notes.Events.Scope != event.IntervalsOnly {
			t.Errorf("epoch %d of a list has ECG, or was not searched for AF", k)
		}
	})
	if n < 2 {
		t.Errorf("%d epochs, want 2 or more", n)
	}
}

// TestRadioPatchLeavesECG checks that strips have no holes and agree with the beat times,
// although half a second is lost every 20 s.
func TestRadioPatchLeavesECG(t *testing.T) {
	var frames []ble.Frame
	for h := newHeart(t); h.n < 5000; {
		if f := h.next(); h.n%320 >= 8 {
			frames = append(frames, f)
		}
	}
	got, _ := listen(t, radioOf(t, "statnet-patch"), sourceState{}, frames)
	if len(got.Traces) != 1 {
		t.Fatalf("%d epochs, want 1", len(got.Traces))
	}
	s, err := strip.Decode(got.Traces[0].Strip)
	must.OK(t, err)
	if n := len(s.Microvolts); n < 15*125 || n > 20*125 {
		t.Fatalf("%d samples of 125 Hz, want at most 20 s", n)
	}
	seen := 0
	for _, b := range got.Beats {
		i := int((b.At - s.From) * s.RateMilliHz / 1_000_000_000)
		if i < 4 || i >= len(s.Microvolts)-4 {
			continue
		}
		top := int32(0)
		for _, uv := range s.Microvolts[i-3 : i+4] {
			top = max(top, uv)
		}
		if seen++; top < 500 {
			t.Errorf("no heartbeat after %d ms: %d µV", (b.At-s.From)/1000, top)
		}
	}
	if seen < 15 {
		t.Errorf("%d heartbeats in 15 s or more", seen)
	}
}
