package gateway

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/crypto/zk"
	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/stat"
	"statnet/store"
	"statnet/test/ecgtest"
	"statnet/test/must"
)

// sameSums applies every epoch of a patient to a state, as a prover does, and
// compares it with the store's prefix sums: there must be one arithmetic.
func sameSums(t *testing.T, st *store.Store) (epochs int, s zk.State) {
	t.Helper()
	var after store.Chain
	var want stat.Totals
	for k := int64(0); ; k++ {
		next, ok, err := st.NextEpoch(patient, k)
		must.OK(t, err)
		if !ok {
			return epochs, s
		}
		e, ok, err := st.Epoch(patient, next, after)
		if err != nil || !ok {
			t.Fatalf("epoch %d: %t, %v", next, ok, err)
		}
		end, err := s.Apply(epochInput(e, record.ProofRhythm, [20]byte{byte(next), 1}))
		if err != nil {
			t.Fatalf("epoch %d cannot be proven: %v", next, err)
		}
		added, err := st.Window(patient, next, next+1)
		must.OK(t, err)
		if want.Add(added); trend.Totals(end) != withoutAll(want) {
			t.Fatalf("epoch %d: the state has %+v, the prefix sums are %+v", next, trend.Totals(end), want)
		}
		if int64(end.LastTS) != e.End.At/1000 || int32(end.LastRR) != e.End.RR {
			t.Fatalf("epoch %d: the state ends at %d with %d, the chain at %+v", next, end.LastTS, end.LastRR, e.End)
		}
		again, err := zk.ParseState(end.Marshal())
		if err != nil || again != end || len(end.Marshal()) > 4<<10 {
			t.Fatalf("epoch %d: state in %d bytes, %v", next, len(end.Marshal()), err)
		}
		epochs, s, after, k = epochs+1, end, e.End, next
	}
}

// listStart is where test lists begin: some days before the test ledger's now.
var listStart = time.Date(2026, 11, 10, 0, 0, 0, 0, time.UTC)

// listOf is n beats that vary, all accepted.
func listOf(n int) (beats []ecg.Beat) {
	at := listStart.UnixMicro()
	for i := range n {
		rr := int32(700 + 13*max(i%58-29, 29-i%58))
		at += int64(rr) * 1000
		beats = append(beats, ecg.Beat{At: at, RR: rr})
	}
	return beats
}

// storeOf puts beats of the patient into a new store and closes their epochs.
func storeOf(t testing.TB, beats []ecg.Beat) *store.Store {
	t.Helper()
	st, err := store.Open(filepath.Join(t.TempDir(), "gateway.db"), store.Options{})
	must.OK(t, err)
	t.Cleanup(func() { st.Close() })
	end := beats[len(beats)-1].At
	_, err = st.Append(store.Batch{patient: {Beats: beats, Segments: []store.Segment{{From: beats[0].At, To: end}}, Until: end + 2*microsPerEpoch}})
	must.OK(t, err)
	return st
}

// TestRandomBeatsHaveTheCircuitsSums covers rounded and drifting timestamps, gaps, ectopy,
// overlaps and beats on epoch boundaries.
func TestRandomBeatsHaveTheCircuitsSums(t *testing.T) {
	for seed := range uint64(5) {
		r := rand.New(rand.NewPCG(seed, 3))
		var beats []ecg.Beat
		at := int64(5_984_434)*microsPerEpoch + r.Int64N(microsPerEpoch)
		for range 3000 {
			b := ecg.Beat{RR: int32(200 + r.IntN(1200))}
			step := int64(b.RR)*1000 + r.Int64N(1001) - 500
			switch r.IntN(40) {
			case 0:
				b.Flags = ecg.Jump
			case 1:
				b.Flags, b.RR, step = ecg.First, 0, 1+r.Int64N(900*microsPerSecond)
			case 2:
				step += r.Int64N(300_000) - 150_000
			case 3:
				step = microsPerEpoch - at%microsPerEpoch - r.Int64N(2) // the last microsecond, or the first
			case 4:
				b.RR = int32(r.IntN(3500))
			}
			at += max(step, 1)
			b.At = at
			beats = append(beats, b)
		}
		epochs, s := sameSums(t, storeOf(t, beats))
		if epochs < 5 || s.N < 1500 || s.M < 1000 || s.REJ == 0 {
			t.Errorf("seed %d: %d epochs, N %d, M %d, REJ %d: too little to tell anything", seed, epochs, s.N, s.M, s.REJ)
		}
	}
}

// TestRealRecordsHaveTheCircuitsSums uses the beats that the detector finds in real recordings,
// including arrhythmias.
func TestRealRecordsHaveTheCircuitsSums(t *testing.T) {
	for _, name := range []string{"119", "208"} {
		rec, err := wfdb.Open(filepath.Join(ecgtest.Dir(t), "mitdb", name))
		must.OK(t, err)
		var beats []ecg.Beat
		accepted := uint64(0)
		sink := ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error {
			if beats = append(beats, b); b.Flags.Accepted() {
				accepted++
			}
			return nil
		}}
		must.OK(t, rec.Beats(0, listStart.UnixMicro()+777, ecg.DefaultTuning(), sink))
		if epochs, s := sameSums(t, storeOf(t, beats)); epochs < 6 || s.N != accepted {
			t.Errorf("%s: %d epochs, N %d, want 6 or more and all %d accepted beats", name, epochs, s.N, accepted)
		}
	}
}

// TestPlaintextIsTheOneOfStat checks that gateway, circuit and querier use the same layout of the
// sums.
func TestPlaintextIsTheOneOfStat(t *testing.T) {
	_, end := sameSums(t, storeOf(t, listOf(3000)))
	for j := range 16 {
		for _, sel := range []stat.Selection{1 | 1<<j, 0xffff} {
			totals := trend.Totals(end)
			want, err := stat.Encode([]stat.Totals{totals, totals}, sel)
			must.OK(t, err)
			got, err := zk.Plaintext(uint64(sel), []zk.State{{}, {}}, []zk.State{end, end})
			must.OK(t, err)
			if fmt.Sprint(got) != fmt.Sprint(want[:]) {
				t.Errorf("selection %04x: %v, want %v", uint16(sel), got, want)
			}
		}
	}
}

// TestAStateMustOpenItsCommitment checks that a stored state is verified before it is continued.
func TestAStateMustOpenItsCommitment(t *testing.T) {
	s, err := zk.State{}.Apply(zk.EpochInput{Epoch: 7, Observed: 3, Rho: [20]byte{9}})
	must.OK(t, err)
	com := s.Commit()
	good := store.Commitment{Epoch: 7, State: s.Marshal(), Value: com[:]}
	if got, err := openState(good); err != nil || got != s {
		t.Errorf("openState = %v", err)
	}
	other := s
	other.OBS++
	good.State = other.Marshal()
	if _, err := openState(good); !errors.Is(err, store.ErrDamaged) {
		t.Errorf("another state = %v, want ErrDamaged", err)
	}
	good.State = good.State[1:]
	if _, err := openState(good); err == nil {
		t.Error("a short state was read")
	}
}
