// Package strip keeps the part of a patient's ECG that a clinician reviews: a
// 30-second rhythm strip of every five-minute epoch, and notes of the epoch's
// pauses and events.
//
//	samples, beats, events ──Tape, 6 minutes──▶ Trace ─┬─ Strip   packed, deleted after a while
//	                                                   └─ Notes   its digest, pauses, events ──r──▶ Rho of the commitment
//
// Times are Unix microseconds, and an epoch's number is Unix seconds / 300. The
// package reads no clock and uses only integer arithmetic, so every platform
// encodes the same bytes.
package strip

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"
)

const (
	// Length is the longest strip, and also the longest pause: a longer
	// interval counts as lost signal.
	Length = 30 * time.Second

	// Step is the amplitude resolution in µV, which is 0.1 mm at 10 mm/mV.
	Step = 10

	// MaxSize bounds an encoded strip: no sample takes more than 33 bits.
	MaxSize = 32 << 10

	// MaxKept bounds the encoded strips that a [Tape] produces, so that a
	// patient trend can reserve room for each. Longer strips are shortened.
	MaxKept = 8<<10 - 2

	stripVersion = 1

	maxRate    = 250_000 // thousandths of a hertz
	maxSamples = maxRate / 1000 * int(Length/time.Second)
	headSize   = 1 + 8 + 4 + 2
)

// ErrFormat reports an invalid encoding of a strip or of notes.
var ErrFormat = errors.New("not as this program writes it")

// Strip is an unbroken stretch of ECG.
type Strip struct {
	From        int64   // time of the first sample
	RateMilliHz int64   // at most 250 Hz
	Microvolts  []int32 // multiples of Step, within ±327 mV
}

// Encode returns the strip's version, time, rate and number of samples,
// followed by the Rice-coded differences between samples in units of [Step].
func (s Strip) Encode() []byte {
	b := append(make([]byte, 0, headSize+len(s.Microvolts)), stripVersion)
	b = binary.BigEndian.AppendUint64(b, uint64(s.From))
	b = binary.BigEndian.AppendUint32(b, uint32(s.RateMilliHz))
	b = binary.BigEndian.AppendUint16(b, uint16(len(s.Microvolts)))
	w, before := riceWriter{out: b, mean: firstMean}, int32(0)
	for _, uv := range s.Microvolts {
		w.put(uv/Step - before)
		before = uv / Step
	}
	return w.close()
}

// Start returns the time of an encoded strip's first sample without decoding the samples, or 0 if b is no strip.
func Start(b []byte) int64 {
	if len(b) < headSize || b[0] != stripVersion {
		return 0
	}
	return int64(binary.BigEndian.Uint64(b[1:]))
}

// Decode is the inverse of Encode. It accepts nothing that Encode does not write.
func Decode(b []byte) (Strip, error) {
	if len(b) < headSize || len(b) > MaxSize || b[0] != stripVersion {
		return Strip{}, fmt.Errorf("read ECG strip of %d bytes: %w", len(b), ErrFormat)
	}
	s := Strip{From: int64(binary.BigEndian.Uint64(b[1:])), RateMilliHz: int64(binary.BigEndian.Uint32(b[9:]))}
	n := int(binary.BigEndian.Uint16(b[13:]))
	if s.From <= 0 || s.RateMilliHz == 0 || s.RateMilliHz > maxRate || n == 0 || n > maxSamples {
		return Strip{}, fmt.Errorf("read ECG strip of %d samples at %d mHz: %w", n, s.RateMilliHz, ErrFormat)
	}
	r, at := riceReader{in: b[headSize:], mean: firstMean}, int32(0)
	s.Microvolts = make([]int32, n)
	for i := range s.Microvolts {
		at += r.next()
		if at != int32(int16(at)) {
			return Strip{}, fmt.Errorf("read ECG strip: sample %d is out of range: %w", i, ErrFormat)
		}
		s.Microvolts[i] = at * Step
	}
	if !bytes.Equal(s.Encode(), b) { // cut off, longer, or written in another way
		return Strip{}, fmt.Errorf("read ECG strip: its bytes are not those of its samples: %w", ErrFormat)
	}
	return s, nil
}
