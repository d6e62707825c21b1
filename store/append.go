package store

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/stat"
)

const (
	maxState = 1 << 20
	maxCause = 64
)

// Append stores a batch in one synced transaction and closes the epochs that
// its watermarks have passed. Repeating a batch changes nothing: rows that are
// there stay as they are (late beats are refused, and counted, again).
//
// On an error nothing of the batch is stored; a patient whose rows are damaged is left out,
// and named in the report. It does not check that flags and
// intervals fit together; Totals take accepted intervals within limits only.
func (s *Store) Append(b Batch) (Report, error) {
	if err := b.validate(); err != nil {
		return Report{}, err
	}
	var rep Report
	bad, err := s.updateOthers(need{forBeats, b.states()}, func(tx *bolt.Tx, bad []string) error {
		rep = Report{}
		for _, id := range slices.Sorted(maps.Keys(b)) {
			if slices.Contains(bad, id) {
				continue
			}
			p, err := s.enrol(tx, id)
			if err != nil {
				return err
			}
			if err := p.append(b[id], &rep); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return Report{}, fmt.Errorf("append to store: %w", err)
	}
	rep.Unreadable = bad
	return rep, nil
}

// states is how many bytes the states of a batch have.
func (b Batch) states() (n int64) {
	for _, d := range b {
		n += int64(len(d.State))
	}
	return n
}

// validate checks a batch before any of it is written.
func (b Batch) validate() error {
	for _, d := range b {
		if err := d.validate(); err != nil {
			return fmt.Errorf("append %w: %w", err, ErrBatch)
		}
	}
	return nil
}

// validate says what is out of range. Errors carry no beat.
func (d PatientBatch) validate() error {
	span := func(from, to int64) bool { return from > 0 && to >= from && to < maxAt }
	for _, beat := range d.Beats {
		if !span(beat.At, beat.At) || beat.RR < 0 {
			return errors.New("beats: time or interval out of range")
		}
	}
	for _, g := range d.Segments {
		if !span(g.From, g.To) {
			return errors.New("segment: times out of range")
		}
	}
	for _, g := range d.Gaps {
		if !span(g.From, g.To) || len(g.Cause) > maxCause {
			return fmt.Errorf("gap: times out of range, or cause of %d bytes", len(g.Cause))
		}
	}
	for _, t := range d.Traces {
		if t.Epoch < 0 || t.Epoch >= maxEpoch || len(t.Strip) > strip.MaxSize || len(t.Notes.Pauses) > stat.MaxEpochPauses {
			return fmt.Errorf("ECG of %d bytes with %d pauses", len(t.Strip), len(t.Notes.Pauses))
		}
		if t.Found != nil && t.Found.Number != t.Epoch {
			return fmt.Errorf("events of epoch %d in the trace of epoch %d", t.Found.Number, t.Epoch)
		}
	}
	if len(d.State) > maxState || d.Until < 0 || d.Until >= maxAt {
		return fmt.Errorf("state of %d bytes until %d", len(d.State), d.Until)
	}
	return nil
}

func (p patient) append(d PatientBatch, rep *Report) error {
	closed, err := p.number(kindClosed)
	if err != nil {
		return err
	}
	if d.DiscardFrom > 0 {
		if err := p.discard(max(d.DiscardFrom, closed*epochUs)); err != nil {
			return err
		}
	}
	if err := p.appendBeats(d.Beats, closed, rep); err != nil {
		return err
	}
	for _, seg := range d.Segments {
		if err := p.observe(seg); err != nil {
			return err
		}
	}
	if err := p.appendGaps(d.Gaps); err != nil {
		return err
	}
	if err := p.appendTraces(d.Traces, closed); err != nil {
		return err
	}
	if d.State != nil {
		if err := p.setValue(kindState, slices.Clone(d.State)); err != nil {
			return err
		}
	}
	// The last second that begins in an epoch ends up to a second after it: only
	// then is it known to be whole.
	return p.closeEpochs((d.Until - second) / epochUs)
}

func (p patient) appendBeats(beats []ecg.Beat, closed int64, rep *Report) error {
	rows := p.table(kindBeats)
	for _, b := range beats {
		key := timeKey(b.At)
		switch {
		case rows.has(key): // first, so that a repeated batch is not late
			rep.Duplicate++
		case b.At/epochUs < closed:
			rep.Late++
		default:
			if err := rows.put(key, encodeBeat(b)); err != nil {
				return err
			}
			rep.Stored++
		}
	}
	return nil
}

func (p patient) appendGaps(gaps []Gap) error {
	rows := p.table(kindGaps)
	for _, g := range gaps {
		if key := append(timeKey(g.From), timeKey(g.To)...); !rows.has(key) {
			if err := rows.put(key, []byte(g.Cause)); err != nil {
				return err
			}
		}
	}
	return nil
}

// observe adds the parts of seg that are not observed yet, so that stored
// segments never overlap and no second is counted twice. A part that begins
// where a segment ends makes that one longer. Seconds of closed epochs are stored
// but no longer counted: their sums are final.
func (p patient) observe(seg Segment) error {
	for seg.From < seg.To {
		before, next, err := p.around(seg.From)
		if err != nil {
			return err
		}
		if before != nil && before.To > seg.From {
			seg.From = before.To // observed already
			continue
		}
		part := Segment{seg.From, seg.To}
		if next != nil {
			part.To = min(part.To, next.From)
		}
		seg.From = part.To
		if before != nil && before.To == part.From {
			part.From = before.From
		}
		if err := p.table(kindSegments).put(timeKey(part.From), timeKey(part.To)); err != nil {
			return err
		}
	}
	return nil
}

// around returns the last segment that begins at or before at, and the first
// that begins after it.
func (p patient) around(at int64) (before, next *Segment, err error) {
	if next, err = segment(p.table(kindSegments).first(at + 1)); err != nil {
		return nil, nil, err
	}
	before, err = segment(p.table(kindSegments).last(at + 1))
	return before, next, err
}

// segment decodes what was read of the segments; nil for no row.
func segment(key, body []byte, err error) (*Segment, error) {
	if body == nil {
		return nil, err
	}
	return &Segment{keyTime(key), keyTime(body)}, nil
}
