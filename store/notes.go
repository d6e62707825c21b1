package store

import (
	"bytes"
	"crypto/rand"
	"slices"

	"statnet/ecg/strip"
)

// Notes returns what the commitment of epoch k must be made with, so that it fixes the notes, too.
// ok is false if there are none: the epoch is open, an earlier build closed it, or it is too long ago.
func (s *Store) Notes(id string, k int64) (o strip.Opening, ok bool, err error) {
	err = s.of(id, func(p patient) error {
		o, err = p.notes(k)
		return err
	})
	return o, err == nil && o.R != [16]byte{}, wrap(err, "read notes of epoch %d", k)
}

// Strip returns the packed ECG of epoch k, as the notes name it by its digest; nil if none is kept.
func (s *Store) Strip(id string, k int64) (packed []byte, err error) {
	err = s.of(id, func(p patient) error {
		row, err := p.table(kindStrips).get(timeKey(k))
		packed = bytes.Clone(row)
		return err
	})
	return packed, wrap(err, "read ECG of epoch %d", k)
}

func (p patient) notes(k int64) (strip.Opening, error) {
	row, err := p.table(kindNotes).get(timeKey(k))
	if err != nil || row == nil {
		return strip.Opening{}, err
	}
	o, err := strip.DecodeOpening(row)
	if err != nil {
		return o, p.table(kindNotes).damaged(timeKey(k), "")
	}
	return o, nil
}

// appendTraces keeps what the ECG left behind. Until the epoch is closed its notes have no secret.
func (p patient) appendTraces(traces []strip.Trace, closed int64) error {
	for _, t := range traces {
		if t.Epoch < closed {
			continue // its notes are final
		}
		if err := p.table(kindNotes).put(timeKey(t.Epoch), strip.Opening{Notes: t.Notes}.Encode()); err != nil {
			return err
		}
		if t.Strip == nil {
			continue
		}
		if err := p.table(kindStrips).put(timeKey(t.Epoch), slices.Clone(t.Strip)); err != nil {
			return err
		}
	}
	return nil
}

// closeNotes notes the pauses that the sums of epoch k count, and what the ECG showed of them.
func (p patient) closeNotes(k int64, pauses []strip.Pause) error {
	seen, err := p.notes(k)
	if err != nil {
		return err
	}
	o := strip.Opening{Notes: strip.Notes{Pauses: pauses, Strip: seen.Notes.Strip}}
	for i := range pauses {
		for _, s := range seen.Notes.Pauses {
			if s.End == pauses[i].End {
				pauses[i].Moves = s.Moves
			}
		}
	}
	if _, err := rand.Read(o.R[:]); err != nil {
		return err
	}
	return p.table(kindNotes).put(timeKey(k), o.Encode())
}
