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

// Append stores a batch in one synced transaction and closes the epochs that its watermarks have
// passed. It is idempotent, except that late beats are refused and counted again.
//
// On error nothing is stored. A patient with damaged rows is skipped and named in the report.
// Append does not check flags against intervals; the sums take only accepted intervals within
// the limits.
func (s *Store) Append(b Batch) (Report, error) {
	if err := b.validate(); err != nil {
		return Report{}, err
	}
	var rep Report
	bad, err := s.writeSkippingDamaged(headroom{forBeats, b.stateBytes()}, func(tx *bolt.Tx, bad []string) error {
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

// stateBytes returns the total size of the batch's source states.
func (b Batch) stateBytes() (n int64) {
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

// validate returns an error if a value is out of range. The error contains no heartbeat.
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
	closed, err := p.epochValue(kindClosed)
	if err != nil {
		return err
	}
	if d.DiscardFrom > 0 {
		if err := p.discardFrom(max(d.DiscardFrom, closed*epochUs)); err != nil {
			return err
		}
	}
	if err := p.appendBeats(d.Beats, closed, rep); err != nil {
		return err
	}
	for _, seg := range d.Segments {
		if err := p.addSegment(seg); err != nil {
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
	// The last second that starts in an epoch ends up to a second after the epoch, and only then
	// is it known to be complete.
	return p.closeEpochs((d.Until - second) / epochUs)
}

func (p patient) appendBeats(beats []ecg.Beat, closed int64, rep *Report) error {
	rows := p.table(kindBeats)
	for _, b := range beats {
		key := timeKey(b.At)
		switch {
		case rows.has(key): // checked first, so that a repeated batch does not count as late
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

// addSegment stores the parts of seg that are not yet observed, so that stored segments never
// overlap and no second counts twice. A part that starts at the end of a segment extends it.
// Seconds of closed epochs are stored but not counted, because those sums are final.
func (p patient) addSegment(seg Segment) error {
	for seg.From < seg.To {
		before, next, err := p.segmentsAround(seg.From)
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

// segmentsAround returns the last segment that starts at or before at, and the first that starts
// after it.
func (p patient) segmentsAround(at int64) (before, next *Segment, err error) {
	if next, err = decodeSegment(p.table(kindSegments).first(at + 1)); err != nil {
		return nil, nil, err
	}
	before, err = decodeSegment(p.table(kindSegments).last(at + 1))
	return before, next, err
}

// decodeSegment decodes the result of reading a segment row. It returns nil if there was no row.
func decodeSegment(key, body []byte, err error) (*Segment, error) {
	if body == nil {
		return nil, err
	}
	return &Segment{keyTime(key), keyTime(body)}, nil
}
