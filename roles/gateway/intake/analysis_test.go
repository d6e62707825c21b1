package intake

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/ble"
	"statnet/ecg/event"
	"statnet/ecg/synth"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// eventsOfEpoch plays a live synthetic patch into a store, in runs of the given
// lengths, and returns the summary of the present epoch. After a crash the store has only the data
// written while the source ran.
func eventsOfEpoch(t *testing.T, cfg config.Source, crash bool, runs ...time.Duration) *event.Summary {
	t.Helper()
	st, k := openStore(t), time.Now().Unix()/300
	src := synthOf(cfg)
	for _, d := range runs {
		state, _ := st.State(patient) // none at first
		ctx := testkit.Within(t, d+time.Millisecond)
		err := src.Run(ctx, state, func(b store.PatientBatch) (err error) {
			if !crash || ctx.Err() == nil {
				_, err = st.Append(store.Batch{patient: b})
			}
			return err
		})
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
	}
	o, _, err := st.Notes(patient, k)
	if err != nil || o.Notes.Events == nil {
		t.Fatalf("the epoch was not analysed: %v", err)
	}
	return o.Notes.Events
}

// TestRestartWithinAnEpoch checks that a clean stop keeps the detected events. After a crash, the
// part that was not analysed counts as lost signal, not as a pause or asystole.
func TestRestartWithinAnEpoch(t *testing.T) {
	level.SkipIfQuick(t)
	for _, crash := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			restart := time.Now().Add(150 * time.Second).UnixMicro()
			s := eventsOfEpoch(t, config.Source{RateHz: 130, Rhythm: "pause", Live: true}, crash, 150*time.Second, 170*time.Second)
			var before, after int
			for _, e := range s.Events {
				switch {
				case e.Kind != event.Pause:
				case e.From < restart:
					before++
				default:
					after++
				}
			}
			lost := s.Totals[event.SignalLost].Seconds
			if after == 0 || s.Totals[event.Asystole].Count > 0 || (before == 0) != crash || (lost >= 150) != crash || lost%150 > 3 { // a run begins and ends between two beats
				t.Errorf("crash %t: %d pauses before the restart and %d after it, %d s lost: %+v", crash, before, after, lost, s.Events)
			}
		})
	}
}

func TestRestartWithinAnEpisodeOfAF(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		cfg := config.Source{RateHz: 130, Rhythm: "paf", Live: true, Start: time.Now().Add(-10 * time.Minute)}
		got := event.Join(eventsOfEpoch(t, cfg, false, 150*time.Second, 170*time.Second).Events)
		if len(got) != 1 || got[0].Kind != event.AtrialFibrillation || got[0].Duration() != 5*time.Minute {
			t.Errorf("events %+v, want AF throughout", got)
		}
	})
}

// TestTheDominantBeatSurvivesARestart checks that the dominant beat is kept across a restart,
// unless the patient's device has changed.
func TestTheDominantBeatSurvivesARestart(t *testing.T) {
	s := radioOf(t, "statnet-patch")
	r := receive(t, s, sourceState{}, newHeart(t).until(1500)...)
	r.line.Break("stop")
	r.pending.finishAnalysis()
	var got store.PatientBatch
	must.OK(t, r.flush(func(b store.PatientBatch) error { got = b; return nil }))
	st, err := readState(sourceRadio, got.State)
	if err != nil || st.Resume == nil || len(got.Traces) == 0 || got.Traces[0].Found == nil {
		t.Fatalf("state %s with %d traces: %v", got.State, len(got.Traces), err)
	}
	var want savedAnalysis
	must.OK(t, json.Unmarshal(*st.Resume, &want))
	if got := receive(t, s, st).pending.ecg.analyzer.State(); string(got) != string(want.DominantBeat) {
		t.Errorf("resumed with %x, want %x", got, want.DominantBeat)
	}
	st.Radio.Device = "another"
	if got := receive(t, s, st).pending.ecg.analyzer.State(); got != nil {
		t.Errorf("another device resumed with %x, want nothing", got)
	}
}

// BenchmarkEpoch measures all that a gateway does with five minutes of one patch at 130 Hz, and the
// memory that this holds between epochs. Run it with -cpu 1 and -benchtime 24x, for two hours.
func BenchmarkEpoch(b *testing.B) {
	gen, err := synth.New(synth.Config{RateMilliHz: 130_000})
	must.OK(b, err)
	counts := make([]int32, 300*130)
	for i := range counts {
		counts[i] = gen.Next()
	}
	before := liveHeap()
	line, err := ecg.NewLine(ecg.Config{RateMilliHz: 130_000, NanovoltPerCount: synthNanovolt, Tuning: ecg.DefaultTuning()}, microsPerEpoch)
	must.OK(b, err)
	pending := batcher{ecg: newAnalysis(130_000, nil)}
	sink := pending.sink("")
	for b.Loop() {
		for _, c := range counts {
			must.OK(b, line.Put(c, sink))
		}
		pending.takeBatch(0, sourceState{}, false)
	}
	b.ReportMetric(float64(liveHeap()-before)/1000, "kB-held")
	runtime.KeepAlive([]any{counts, line, sink})
}

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // objects in a sync.Pool survive the first collection
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// patchInAF returns the notifications of a heart rate patch between two times after radioStart.
func patchInAF(from, to time.Duration) (sent []ble.Frame) {
	random := rand.New(rand.NewPCG(uint64(from), 1))
	for at := from; at < to; {
		rr := 450 + random.IntN(500) // 1/1024 s
		at += time.Duration(rr) * time.Second / 1024
		sent = append(sent, ble.Frame{Kind: ble.KindData, Stream: ble.StreamHeartRate, Value: binary.LittleEndian.AppendUint16([]byte{0x10, 85}, uint16(rr)),
			At: ble.Stamp{Boot: uint64(time.Hour + at), Unix: radioStart.Add(at).UnixNano()}})
	}
	return sent
}

func TestAFOfAPatchSurvivesARestart(t *testing.T) {
	s, st, k := radioOf(t, "heart-rate-service"), openStore(t), epochAt(radioStart)
	var state sourceState
	for _, run := range [][]ble.Frame{patchInAF(-time.Minute, 100*time.Second), patchInAF(140*time.Second, 6*time.Minute)} {
		must.OK(t, receive(t, s, state, run...).finish("stop", func(b store.PatientBatch) (err error) {
			if state, err = readState(sourceRadio, b.State); err == nil {
				b.Until = 0 // the source's clock does not follow the frames
				_, err = st.Append(store.Batch{patient: b})
			}
			return err
		}))
	}
	must.OK(t, st.CloseEpochs(patient, k+1))
	o, _, err := st.Notes(patient, k)
	must.OK(t, err)
	found := o.Notes.Events
	must.Equal(t, found.Scope, event.IntervalsOnly)
	if joined := event.Join(found.Events); len(joined) != 2 || joined[0].Kind != event.AtrialFibrillation || joined[0].Duration() != 5*time.Minute {
		t.Errorf("events %+v, want AF throughout, and lost signal within it", joined)
	}
	if got := found.Totals[event.AtrialFibrillation].Seconds; got < 255 || got > 262 {
		t.Errorf("%d s of AF, want the 260 s that were recorded", got)
	}
}
