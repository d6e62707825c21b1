// Package trend encodes and encrypts a patient trend (the statistic "course"). A gateway opens one
// patient's commitments, epoch by epoch, to a querier who may query that patient by name.
//
//	gateway    states, notes and ECG of a window ─Encode─▶ fixed size ─Seal─▶ querier's one-time key
//	verifiers  accepted commitments ─▶ record.Chain, compared with the ANSWER's digest
//	querier    Open ─Decode─▶ states ─Chain─▶ compared with the same digest
//
// A trend needs no further proof. Each commitment was proven to follow from the previous one, and
// binds the notes of its epoch, which bind its ECG strip. The states are running totals, so the
// querier also learns the patient's sums since the stay began. Each stay has states of its own, and [Describe]
// joins them.
package trend

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/ecg/strip"
	"statnet/stat"
)

// ErrDamaged reports bytes that Encode never writes.
var ErrDamaged = errors.New("trend is damaged")

// MaxStrips is the maximum number of ECG strips in a trend.
const MaxStrips = 12

// Trend holds the openings of one patient's commitments in a window, and selected ECG strips.
type Trend struct {
	Points []Point  // ascending; the first precedes the window
	Strips [][]byte // encoded ECG strips, the most important first
}

// Point is a committed state with the notes from which its blinding factor Rho is derived. Without
// notes Rho is random.
type Point struct {
	zk.State
	Notes strip.Opening

	omitted bool // it has notes of version 1 for which the trend had no room
}

// PausesOmitted reports whether the epoch has a list of pauses for which the trend had no room.
// Its sums still count them, and its events are never omitted.
func (p Point) PausesOmitted() bool { return p.omitted || p.Notes.PausesOmitted() }

func (p Point) hasNotes() bool { return p.Notes.R != [16]byte{} }

// Chain recomputes the commitments to the states. The zero state at enrolment has none.
func (c Trend) Chain() (chain record.Chain) {
	for _, p := range c.Points {
		if p.Epoch != 0 {
			chain = chain.Add(p.Epoch, p.Commit())
		}
	}
	return chain
}

// Decode is the inverse of [Format.Encode]. The caller must compare [Trend.Chain] with the ledger
// to authenticate the states.
func (f Format) Decode(b []byte) (c Trend, err error) {
	if len(b) < firstSize || len(b) > f.Size(stat.MaxTrend, true) {
		return c, fmt.Errorf("%w: %d bytes", ErrDamaged, len(b))
	}
	r := bytes.NewReader(b[2:])
	c.Points = make([]Point, min(binary.BigEndian.Uint16(b), stat.MaxTrend+1))
	for i := range c.Points {
		p := &c.Points[i]
		if i > 0 {
			p.State = c.Points[i-1].State
		}
		if err := p.readDelta(r, f, i > 0); err != nil {
			return Trend{}, fmt.Errorf("%w: state %d: %w", ErrDamaged, i, err)
		}
	}
	for rest := b[len(b)-r.Len():]; len(rest) >= 2; {
		n := int(binary.BigEndian.Uint16(rest))
		if rest = rest[2:]; n > len(rest) || n > 0 && len(c.Strips) == MaxStrips {
			return Trend{}, fmt.Errorf("%w: ECG of %d bytes", ErrDamaged, n)
		}
		if n == 0 {
			if len(bytes.Trim(rest, "\x00")) > 0 {
				return Trend{}, fmt.Errorf("%w: more than padding follows", ErrDamaged)
			}
			break
		}
		c.Strips, rest = append(c.Strips, rest[:n]), rest[n:]
	}
	return c, nil
}

// readDelta advances p, which holds the previous state, by the next encoded difference.
func (p *Point) readDelta(r *bytes.Reader, f Format, later bool) error {
	var err error
	next := func() uint64 {
		v, e := binary.ReadUvarint(r)
		err = errors.Join(err, e)
		return v
	}
	epoch, last := next(), next()
	if epoch > 1<<24 || last > 1<<16-1 || later && epoch == 0 {
		return errors.New("epoch or interval out of range")
	}
	p.Epoch, p.LastRR = p.Epoch+uint32(epoch), uint16(last)
	for _, v := range f.counters(&p.State) {
		more := next()
		if *v+more < *v {
			return errors.New("a sum wraps")
		}
		*v += more
	}
	n := next()
	if err != nil || n > uint64(r.Len()) {
		return errors.Join(err, io.ErrUnexpectedEOF)
	}
	if n == noNotes || n == notesOmitted {
		p.omitted = n == notesOmitted
		_, err = io.ReadFull(r, p.Rho[:])
		return err
	}
	notes := make([]byte, n)
	if _, err = io.ReadFull(r, notes); err == nil {
		p.Notes, err = strip.DecodeOpening(notes, int64(p.Epoch))
	}
	p.Rho = p.Notes.Rho()
	return err
}

// Totals returns the sums since the stay began that a state holds.
func Totals(s zk.State) stat.Totals {
	return stat.Totals{N: s.N, S1: s.S1, S2: s.S2, M: s.M, D2: s.D2, NN50: s.NN50, NIRR: s.NIRR,
		H1: s.H1, H2: s.H2, OBS: s.OBS, REJ: s.REJ, Bins: s.Bins,
		Analysable: s.Analysable, Irregular: s.Irregular, Pauses: s.Pauses, All: stat.Moments(s.All)}
}

// StateOf returns an uncommitted state with the given sums.
func StateOf(epoch uint32, t stat.Totals) zk.State {
	return zk.State{Epoch: epoch, N: t.N, S1: t.S1, S2: t.S2, M: t.M, D2: t.D2, NN50: t.NN50, NIRR: t.NIRR,
		H1: t.H1, H2: t.H2, OBS: t.OBS, REJ: t.REJ, Bins: t.Bins,
		Analysable: t.Analysable, Irregular: t.Irregular, Pauses: t.Pauses, All: zk.Moments(t.All)}
}
