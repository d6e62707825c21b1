package ble

import "errors"

// MaxSamples is the most samples that one notification can hold.
const MaxSamples = MaxValue

// Errors of the decoders.
var (
	// ErrSkip reports a notification of another kind, which patches send
	// between frames of samples.
	ErrSkip = errors.New("not a frame of samples")
	// ErrMalformed reports a notification that is short, has bytes left over or
	// holds no sample.
	ErrMalformed = errors.New("malformed frame")
)

// Decoded is one notification with samples. Its memory is reused.
type Decoded struct {
	Counts []int32 // samples, oldest first; a missing one is 0
	Seq    uint64  // counter, as it stands in the frame
	Time   uint64  // device time in its own units, as it stands in the frame
	hole   [MaxSamples]bool
	counts [MaxSamples]int32
}

// Decode decodes a notification of a samples profile without allocating. The
// profile must have no [Profile.Faults].
//
// It does not check plausibility: [Timeline] checks times, and the detector
// checks the signal.
func (p *Profile) Decode(value []byte, d *Decoded) error {
	f, s := &p.Frame, &p.Frame.Samples
	if f.Len > 0 && len(value) != f.Len {
		return ErrSkip
	}
	for i := range f.Match {
		m := &f.Match[i]
		if m.At >= len(value) {
			return ErrMalformed
		}
		if value[m.At]&byte(m.Mask) != byte(m.Eq) {
			return ErrSkip
		}
	}
	size := s.Type.Bytes
	body := len(value) - s.At
	if body <= 0 || body%size != 0 || len(value) > MaxValue {
		return ErrMalformed
	}
	d.Seq, d.Time = 0, 0
	if n := f.Seq.Type; n.Bytes > 0 {
		d.Seq = uint64(n.get(value[f.Seq.At:])) & n.mask()
	}
	if n := f.Time.Type; n.Bytes > 0 {
		d.Time = uint64(n.get(value[f.Time.At:])) & n.mask()
	}
	d.Counts = d.counts[:body/size]
	d.decodeSamples(value[s.At:], s)
	return nil
}

// decodeSamples fills Counts. The most common layout has its own loop, which is
// twice as fast.
func (d *Decoded) decodeSamples(b []byte, s *SamplePlace) {
	if s.Type == (Number{Bytes: 3, Signed: true}) && s.Offset == 0 && !s.Invalid.Set {
		for i := range d.Counts {
			v := b[3*i : 3*i+3 : 3*i+3]
			d.Counts[i] = int32(uint32(v[0])<<8|uint32(v[1])<<16|uint32(v[2])<<24) >> 8
			d.hole[i] = false
		}
		return
	}
	for i := range d.Counts {
		raw := s.Type.get(b[i*s.Type.Bytes:])
		d.hole[i] = s.Invalid.Set && raw == s.Invalid.Value
		if d.hole[i] {
			raw = -s.Offset
		}
		d.Counts[i] = clamp32(raw + s.Offset)
	}
}

// clamp32 keeps a count in 32 bits: beyond, the input is saturated anyway.
func clamp32(v int64) int32 { return int32(min(max(v, -1<<31), 1<<31-1)) }

// mask has the bits of the number set.
func (n Number) mask() uint64 { return ^uint64(0) >> (64 - 8*n.Bytes) }
