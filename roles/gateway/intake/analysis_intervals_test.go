package intake

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/event"
	"statnet/store"
	"statnet/test/must"
)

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
