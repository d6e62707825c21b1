package bluetooth

import (
	"encoding/binary"
	"slices"
	"testing"

	"statnet/ecg/ble"
	"statnet/test/must"
)

// TestSpecsMovesense reads a minute of frames as movesense-ble-ecg-firmware sends them on 2BF1.
func TestSpecsMovesense(t *testing.T) {
	all, err := Profiles(nil)
	must.OK(t, err)
	for name, tt := range map[string]struct {
		rateHz int
		stamp  func(k int) []byte
	}{
		"0.9.0": {250, func(k int) []byte {
			return binary.LittleEndian.AppendUint64(nil, 1_798_000_000_000_000+uint64(k)*64_000)
		}},
		"earlier": {125, func(k int) []byte { return binary.LittleEndian.AppendUint32(nil, 5000+uint32(k)*128) }},
	} {
		frame := func(k int) []byte { return append(tt.stamp(k), slices.Repeat([]byte{100, 0}, 16)...) }
		p, _ := Find(all, "movesense-ble-ecg")
		p, _ = p.ForFrame(frame(0))
		var samples []int32
		ends, frames := 0, 60*tt.rateHz/16
		line := ble.NewTimeline(&p, ble.Resume{}, ble.Out{Samples: func(c []int32) { samples = append(samples, c...) }, End: func() { ends++ }, Gap: func(_, _ int64, _ string) {}})
		var d ble.Decoded
		for k := range frames {
			if err := p.Decode(frame(k), &d); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			at := 1e12 + int64(k)*16e9/int64(tt.rateHz)
			line.Frame(&d, ble.Stamp{Boot: uint64(at), Unix: 1_798_000_000e9 + at})
		}
		if !slices.Equal(samples, slices.Repeat([]int32{100}, 16*frames)) || ends != 0 || p.RateHz != tt.rateHz {
			t.Errorf("%s: got %d samples at %d Hz and %d ended segments, want %d of 100 at %d Hz and none", name, len(samples), p.RateHz, ends, 16*frames, tt.rateHz)
		}
	}
}

// TestSpecsHeartyPatch checks that the device is recognised by the name that it advertises, because
// the standard profile reads its intervals 2.3 % too short.
func TestSpecsHeartyPatch(t *testing.T) {
	all, err := Profiles(nil)
	must.OK(t, err)
	p, _ := Find(all, "heartypatch")
	if !p.Recognises("HeartyPatch", []ble.UUID{ble.Short(0x180d)}) || p.RRPerS != 1000 {
		t.Errorf("profile %+v does not read a HeartyPatch in milliseconds", p)
	}
}
