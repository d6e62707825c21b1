package measure

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
)

const (
	minMembers = 8             // of a cluster that may become the dominant beat
	minSize    = 60            // µV
	fastRR     = Hz * 60 / 100 // samples; shorter intervals are a tachycardia
)

// Values of a shape's width. Normal complexes mostly lie below narrow, ventricular ones above wide.
const narrow, borderline, wide = One * 65 / 100, One * 90 / 100, One * 105 / 100

// Template is the patient's dominant beat: the mean of the beats that are frequent, on time and narrow.
// The zero value means that none is known yet.
type Template struct {
	shape
	rr int32 // its usual interval, samples

	// moved is set if the signal was interrupted since the template was last seen, so that the
	// electrodes may be somewhere else.
	moved bool
}

// typical stands in for the dominant beat until one is known. No complex correlates with it.
var typical = Template{size: 1000, steep: 600, width: One * 55 / 100, blunt: One / 8, spread: One * 9 / 10, duration: 2*One + One/4, rr: 100}

// Known reports whether a dominant beat has been seen.
func (t *Template) Known() bool { return t.rr > 0 }

// Size returns the peak-to-peak amplitude, µV.
func (t *Template) Size() int32 { return t.orTypical().size }

// Steep returns the steepest slope, in µV per two samples.
func (t *Template) Steep() int32 { return t.orTypical().steep }

// RR returns the usual interval, in samples.
func (t *Template) RR() int { return int(t.orTypical().rr) }

func (t *Template) orTypical() *Template {
	if t.Known() {
		return t
	}
	return &typical
}

// updateDominant replaces the template by the window's best candidate, if that is admissible.
func (w *Window) updateDominant(t *Template, shapes []*shape, clusters []cluster) {
	w.timeBeats()
	var best *cluster
	var bestMerit int32
	for i := range clusters {
		c := &clusters[i]
		if len(c.members) < minMembers || c.mean.size < minSize {
			continue
		}
		if merit := w.merit(c, t); best == nil || merit > bestMerit {
			best, bestMerit = c, merit
		}
	}
	t.moved = t.moved || w.interrupted()
	if best == nil {
		return
	}
	next := Template{shape: best.mean, rr: best.meanOf(func(i int) int32 { return w.Beats[i].before })}
	if t.admits(&next, 2*len(best.members) > len(shapes)) {
		next.moved = w.interrupted()
		*t = next
	}
}

// interrupted reports whether there was no signal for three seconds in a row, up to the epoch's end.
func (w *Window) interrupted() bool {
	run := 0
	for _, s := range w.Seconds[:Before+Epoch] {
		if run++; !s.Dead() {
			run = 0
		} else if run == 3 {
			return true
		}
	}
	return false
}

// merit is high for a cluster that is frequent, on time, narrow, not fast, and like the template.
func (w *Window) merit(c *cluster, t *Template) int32 {
	onTime := c.meanOf(func(i int) int32 { return min(w.Beats[i].early(), One/10) })
	rr := ln(c.meanOf(func(i int) int32 { return w.Beats[i].before }))
	after := ln(c.meanOf(func(i int) int32 { return w.Beats[i].after }))
	merit := ln(len(c.members))*6/10 + 4*onTime + 2*min(0, rr-after+One/10) - 2*c.mean.width + 3*min(0, rr-ln(fastRR))
	if r, _ := c.mean.match(&t.qrs, maxShift); r > alike {
		merit += One * 4 / 10
	}
	return merit + 2*min(0, ln(c.mean.size)-ln(t.Size()/3)) // P waves and noise are small
}

// admits reports whether next may replace the template. A faster and wider beat never does, or a long
// ventricular tachycardia would become normal; nor do P waves during ventricular standstill.
func (t *Template) admits(next *Template, majority bool) bool {
	if !t.Known() {
		return next.width < wide || next.rr >= fastRR*5/6 && majority
	}
	r, _ := next.match(&t.qrs, maxShift)
	wider := next.width > t.width+One/5 || r < Unit*8/10 && next.width > t.width
	switch {
	case 5*next.size < t.size:
		return majority && next.width < wide && (t.moved || next.width < narrow)
	case !wider:
		return true
	case next.rr < fastRR:
		return majority && (t.moved && next.width < borderline || next.width < min(narrow, t.width+One/5))
	}
	return majority || next.width < narrow
}

// The stored template is a version, the interval and the waveform as 16-bit numbers, and a CRC-32.
const (
	templateVersion = 1
	templateSize    = 1 + 2 + 2*len(waveform{}) + 4
)

// Encode returns the template for storage, nil if none is known.
func (t *Template) Encode() []byte {
	if !t.Known() {
		return nil
	}
	out := binary.BigEndian.AppendUint16([]byte{templateVersion}, uint16(t.rr))
	for _, x := range t.wave {
		out = binary.BigEndian.AppendUint16(out, uint16(x))
	}
	return binary.BigEndian.AppendUint32(out, crc32.ChecksumIEEE(out))
}

var errTemplate = errors.New("read dominant beat: damaged, or of another version")

// DecodeTemplate reads what Encode wrote.
func DecodeTemplate(b []byte) (Template, error) {
	const end = templateSize - 4
	if len(b) != templateSize || b[0] != templateVersion || binary.BigEndian.Uint32(b[end:]) != crc32.ChecksumIEEE(b[:end]) {
		return Template{}, errTemplate
	}
	var v waveform
	for i := range v {
		v[i] = clamp(int32(int16(binary.BigEndian.Uint16(b[3+2*i:]))), -2*maxAmplitude, 2*maxAmplitude)
	}
	return Template{shape: newShape(v), rr: clamp(int32(binary.BigEndian.Uint16(b[1:])), minRR, maxRR), moved: true}, nil
}
