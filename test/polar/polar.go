// Package polar generates what a radio child reports of a link to a Polar H10.
package polar

import (
	"encoding/binary"
	"testing"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/synth"
	"statnet/test/must"
)

// H10Link returns the frames of one link to a patch whose filters settle after the start command. Its wearer has a synthetic
// heart, scaled to QRS complexes of 0.8 mV.
func H10Link(t *testing.T, begin time.Time, length time.Duration, heart synth.Config) []ble.Frame {
	t.Helper()
	const rate, perFrame = 130, 73
	heart.RateMilliHz = rate * 1000
	signal, err := synth.New(heart)
	must.OK(t, err)
	for range 37 * heart.Seed { // so that links begin at any phase of a heartbeat
		signal.Next()
	}
	frames := []ble.Frame{{Kind: ble.KindUp, MTU: 232, Battery: 100}}
	for n := int64(perFrame); time.Duration(n)*time.Second/rate <= length; n += perFrame {
		at := time.Duration(n) * time.Second / rate
		value := append(binary.LittleEndian.AppendUint64([]byte{0}, uint64(599_616_000*time.Second+at)), 0)
		for i := n - perFrame; i < n; i++ {
			v := signal.Next()*6/10 + synth.H10Settling(i)
			value = append(value, byte(v), byte(v>>8), byte(v>>16))
		}
		frames = append(frames, ble.Frame{Kind: ble.KindData, Value: value, At: ble.Stamp{Boot: uint64(time.Hour + at), Unix: begin.Add(at).UnixNano()}})
	}
	return frames
}
