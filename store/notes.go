package store

import (
	"bytes"
	"crypto/rand"
	"errors"
	"slices"

	"statnet/ecg/event"
	"statnet/ecg/strip"
)

// Notes returns the notes of epoch k with their secret, from which the commitment's blinding
// value is derived. ok is false if the epoch is open, was closed by 0.2 or earlier, or is past
// retention. The notes have the newest version that their analysis allows;
// [strip.Opening.Version1] and [strip.Opening.Version2] convert them.
func (s *Store) Notes(id string, k int64) (o strip.Opening, ok bool, err error) {
	err = s.viewPatient(id, func(p patient) error {
		o, err = p.notes(k)
		return err
	})
	return o, err == nil && o.R != [16]byte{}, wrap(err, "read notes of epoch %d", k)
}

// Strip returns the packed ECG strip of epoch k, whose digest is in the notes, or nil if none is
// stored.
func (s *Store) Strip(id string, k int64) (packed []byte, err error) {
	err = s.viewPatient(id, func(p patient) error {
		row, err := p.table(kindStrips).get(timeKey(k))
		packed = bytes.Clone(row)
		return err
	})
	return packed, wrap(err, "read ECG of epoch %d", k)
}

func (p patient) notes(k int64) (o strip.Opening, err error) {
	if o, err = p.notesRow(k); err != nil || o.R == [16]byte{} {
		return o, err
	}
	o.Notes.Events, err = p.readEvents(k)
	return o, err
}

// notesRow reads the notes without their events. The row is always of version 1.
func (p patient) notesRow(k int64) (strip.Opening, error) {
	row, err := p.table(kindNotes).get(timeKey(k))
	if err != nil || row == nil {
		return strip.Opening{}, err
	}
	o, err := strip.DecodeOpening(row, k)
	if err != nil {
		return o, p.table(kindNotes).damaged(timeKey(k), "")
	}
	return o, nil
}

// appendTraces stores the results of rhythm analysis. The notes get their secret only when the
// epoch closes.
func (p patient) appendTraces(traces []strip.Trace, closed int64) error {
	for _, t := range traces {
		if t.Epoch < closed {
			continue // its notes are final
		}
		if err := p.appendTrace(t); err != nil {
			return err
		}
	}
	return nil
}

// appendTrace merges a trace with any that an earlier run of the source stored for the same
// epoch.
func (p patient) appendTrace(t strip.Trace) error {
	if t.Found != nil && t.Found.Scope == event.IntervalsOnly {
		earlier := p.readFound(kindFoundRR, t.Epoch)
		return errors.Join(p.noteUnanalysed(earlier, t), p.putFound(kindFoundRR, strip.Resume(earlier, t)))
	}
	earlier := p.readFound(kindFound, t.Epoch)
	if err := p.noteUnanalysed(earlier, t); err != nil {
		return err
	}
	if o, err := p.notesRow(t.Epoch); err == nil { // a damaged row is replaced
		earlier.Notes = o.Notes
	}
	t = strip.Resume(earlier, t)
	key := timeKey(t.Epoch)
	err := errors.Join(p.table(kindNotes).put(key, strip.Opening{Notes: t.Notes}.Version1().Encode()), p.putFound(kindFound, t))
	if err != nil || t.Strip == nil {
		return err
	}
	return p.table(kindStrips).put(key, slices.Clone(t.Strip))
}

// closeNotes finalises the notes of epoch k: the pauses that its sums count, what the ECG showed
// during them, its events and a fresh secret.
func (p patient) closeNotes(k int64, pauses []strip.Pause) error {
	seen, err := p.notesRow(k)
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
	return errors.Join(p.table(kindNotes).put(timeKey(k), o.Encode()), p.closeEvents(k))
}
