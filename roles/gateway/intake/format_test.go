package intake

import (
	"context"
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/synth"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestMovesenseFirmwareIsRecognised checks that one profile records a sensor whose firmware is
// updated and rolled back, and then the same again.
func TestMovesenseFirmwareIsRecognised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, mem, boot := radioOf(t, "movesense-ble-ecg"), newMemory(), time.Now()
		s.clock = testClock{now: time.Now}
		testkit.Go(t, func(ctx context.Context) error { _ = s.Run(ctx, nil, mem.put(patient)); return nil })
		for _, hz := range []int64{125, 250, 125, 250} {
			gen, err := synth.New(synth.Config{RateMilliHz: hz * 1000, Seed: 7})
			must.OK(t, err)
			s.inbox <- ble.Frame{Kind: ble.KindUp}
			began := time.Now()
			for time.Since(began) < 30*time.Second {
				pass(16 * time.Second / time.Duration(hz))
				value := binary.LittleEndian.AppendUint32(nil, uint32(time.Since(began).Milliseconds()))
				if hz == 250 {
					value = binary.LittleEndian.AppendUint64(nil, uint64(time.Now().UnixMicro()))
				}
				for range 16 {
					value = binary.LittleEndian.AppendUint16(value, uint16(gen.Next()*1000/381))
				}
				s.inbox <- ble.Frame{Kind: ble.KindData, At: stampSince(boot), Value: value}
			}
			s.inbox <- ble.Frame{Kind: ble.KindDown, Cause: ble.CauseDisconnected}
			pass(20 * time.Second)
			if got := acceptedSince(mem, began); got < 28 || got > 38 {
				t.Errorf("%d Hz: got %d accepted intervals in 30 s, want 28 to 38", hz, got)
			}
		}
	})
}

func stampSince(boot time.Time) ble.Stamp {
	return ble.Stamp{Boot: uint64(time.Hour + time.Since(boot)), Unix: time.Now().UnixNano()}
}

func acceptedSince(mem *memory, from time.Time) (n int) {
	mem.mu.Lock()
	defer mem.mu.Unlock()
	for _, b := range mem.beats[patient] {
		if b.At >= from.UnixMicro() && b.Flags.Accepted() {
			n++
		}
	}
	return n
}
