package trend

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"statnet/crypto/zk"
)

// A state is followed by the length of its notes and the notes, or by one of these and Rho.
const (
	noNotes      = 0
	notesOmitted = 1
)

// Encode encodes a trend for a window with the given number of epochs, padded to [Format.Size].
// It writes the first state in full and the others as differences, without the sums that the format
// lacks. All events and [MaxStrips] strips of a [strip.Tape] always fit. Lists of pauses share the
// remaining room, and each list that does not fit is marked; see [Point.PausesOmitted].
func (f Format) Encode(c Trend, epochs int, ecg bool) ([]byte, error) {
	states, err := c.encodeStates(f)
	if err != nil {
		return nil, err
	}
	if !ecg {
		c.Strips = nil
	}
	c.Strips = c.Strips[:min(len(c.Strips), MaxStrips)]
	room := f.Size(epochs, false)
	points := c.fitPauses(room - 2 - len(slices.Concat(states...)))
	b := binary.BigEndian.AppendUint16(make([]byte, 0, f.Size(epochs, ecg)), uint16(len(points)))
	for i, p := range points {
		b = append(append(b, states[i]...), p.encodeNotes()...)
	}
	if len(points) > epochs+1 || len(b) > room {
		return nil, fmt.Errorf("encode trend: %d states in %d bytes do not fit into %d epochs", len(points), len(b), epochs)
	}
	size := f.Size(epochs, ecg)
	for _, s := range c.Strips {
		// Only data stored by an earlier release can have oversized strips or omitted notes.
		if i := c.pointOf(s); len(b)+2+len(s) <= size && (i < 0 || !points[i].omitted) {
			b = append(binary.BigEndian.AppendUint16(b, uint16(len(s))), s...)
		}
	}
	return append(b, make([]byte, size-len(b))...), nil
}

// encodeStates encodes the difference between each state and the previous one.
func (c Trend) encodeStates(f Format) (states [][]byte, err error) {
	var before zk.State
	for i, p := range c.Points {
		if p.Epoch < before.Epoch || i > 0 && p.Epoch == before.Epoch {
			return nil, fmt.Errorf("encode trend: epoch %d after %d", p.Epoch, before.Epoch)
		}
		b := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(p.Epoch-before.Epoch)), uint64(p.LastRR))
		old := f.counters(&before)
		for j, v := range f.counters(&p.State) {
			if *v < *old[j] {
				return nil, fmt.Errorf("encode trend: a sum of epoch %d is below the one before", p.Epoch)
			}
			b = binary.AppendUvarint(b, *v-*old[j])
		}
		states, before = append(states, b), p.State
	}
	return states, nil
}

func (p Point) encodeNotes() []byte {
	switch {
	case p.omitted:
		return append([]byte{notesOmitted}, p.Rho[:]...)
	case !p.hasNotes():
		return append([]byte{noNotes}, p.Rho[:]...)
	}
	notes := p.Notes.Encode()
	return append(binary.AppendUvarint(nil, uint64(len(notes))), notes...)
}

// fitPauses returns the points with as many lists of pauses as their notes can have in room bytes:
// first the lists of epochs with a strip, then those with the longest pauses.
func (c Trend) fitPauses(room int) []Point {
	points := slices.Clone(c.Points)
	var paused []int
	rank := make([]int, len(points))
	for i, p := range c.Points {
		for _, pause := range p.Notes.Notes.Pauses {
			rank[i] = max(rank[i], int(pause.Ms))
		}
		if p.hasNotes() && len(p.Notes.Notes.Pauses) > 0 {
			paused, points[i] = append(paused, i), p.withoutPauses()
		}
		room -= len(points[i].encodeNotes())
	}
	for _, s := range c.Strips {
		if i := c.pointOf(s); i >= 0 {
			rank[i] += 1 << 16
		}
	}
	slices.SortStableFunc(paused, func(a, b int) int { return cmp.Compare(rank[b], rank[a]) })
	for _, i := range paused {
		if more := len(c.Points[i].encodeNotes()) - len(points[i].encodeNotes()); more <= room {
			points[i], room = c.Points[i], room-more
		}
	}
	return points
}

// withoutPauses returns the point without its list of pauses. Notes of version 1 cannot be opened in part.
func (p Point) withoutPauses() Point {
	if p.Notes.Notes.Events == nil {
		return Point{State: p.State, omitted: true}
	}
	p.Notes = p.Notes.WithoutPauses()
	return p
}

// pointOf returns the index of the point whose notes name a strip, or -1.
func (c Trend) pointOf(packed []byte) int {
	digest := sha256.Sum256(packed)
	return slices.IndexFunc(c.Points, func(p Point) bool { return p.Notes.Notes.Strip == digest })
}
