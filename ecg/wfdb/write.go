package wfdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// NewRecord builds a record from counts, one slice per signal and all of the same length.
// Samples, Format, Init and Checksum of h are computed.
func NewRecord(h Header, counts [][]int32) (*Record, error) {
	if len(counts) == 0 || len(counts) != len(h.Signals) {
		return nil, fmt.Errorf("build record %s: %d signals described, %d given", h.Name, len(h.Signals), len(counts))
	}
	r := &Record{data: make([]byte, 2*len(counts)*len(counts[0]))}
	r.text = fmt.Appendf(nil, "%s %d %g %d\n", h.Name, len(counts), float64(h.RateMilliHz)/1000, len(counts[0]))
	for i, c := range counts {
		if len(c) != len(counts[0]) {
			return nil, fmt.Errorf("build record %s: signal %d has %d samples, signal 0 has %d", h.Name, i, len(c), len(counts[0]))
		}
		sum, first := int16(0), int16(0)
		for k, v := range c {
			if v == Missing {
				v = formats[16].missing
			} else if v <= -1<<15 || v >= 1<<15 {
				return nil, fmt.Errorf("build record %s: sample %d of signal %d does not fit 16 bits", h.Name, k, i)
			}
			if sum += int16(v); k == 0 {
				first = sum
			}
			binary.LittleEndian.PutUint16(r.data[2*(k*len(counts)+i):], uint16(v))
		}
		s := h.Signals[i]
		r.text = fmt.Appendf(r.text, "%s 16 %g(%d)/%s %d %d %d %d 0 %s\n", s.File, s.Gain, s.Baseline, s.Units, s.ADCRes, s.ADCZero, first, sum, s.Name)
	}
	for _, c := range h.Comments {
		r.text = fmt.Appendf(r.text, "#%s\n", c)
	}
	r.read = func(signal int, to receiver) error {
		for block := range slices.Chunk(counts[signal], blockSamples) {
			if err := to.samples(block); err != nil {
				return err
			}
		}
		return nil
	}
	var err error
	if r.Header, err = ParseHeader(r.text); err != nil {
		return nil, fmt.Errorf("build record %s: %w", h.Name, err)
	}
	return r, nil
}

// Encoded returns the contents of the two files that [Record.Write] stores.
func (r *Record) Encoded() (header, signals []byte) { return r.text, r.data }

// Write stores a record that NewRecord built in dir: its header, and its signals in the file
// of the first.
func (r *Record) Write(dir string) error {
	return errors.Join(os.WriteFile(filepath.Join(dir, r.Signals[0].File), r.data, 0o644), os.WriteFile(filepath.Join(dir, r.Name+".hea"), r.text, 0o644))
}

// OneSignal describes a record with a single signal in format 16.
func OneSignal(name string, rateMilliHz int64, countsPerMV float64, lead string) Header {
	return Header{Name: name, RateMilliHz: rateMilliHz, Signals: []Signal{{
		File: strings.TrimSpace(name) + ".dat", Format: 16, Gain: countsPerMV, Units: "mV", ADCRes: 16, Name: lead,
	}}}
}

// Microvolts returns a record of one signal in microvolts. Every call of read
// must deliver the given number of samples.
func Microvolts(name string, rateMilliHz, samples int64, read func(sink func(int32) error) error) *Record {
	return MicrovoltsWithGaps(name, rateMilliHz, samples, func(sample func(int32) error, _ func(int64) error) error { return read(sample) })
}

// MicrovoltsWithGaps is like Microvolts, but read may report n missing samples by one call of gap.
func MicrovoltsWithGaps(name string, rateMilliHz, samples int64, read func(sample func(int32) error, gap func(n int64) error) error) *Record {
	h := Header{Name: name, RateMilliHz: rateMilliHz, Samples: samples, Signals: []Signal{{Gain: 1, Units: "uV"}}}
	return &Record{Header: h, read: func(_ int, to receiver) error { return to.collect(read) }}
}
