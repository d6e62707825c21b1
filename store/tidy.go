package store

import (
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
)

const (
	// packAfter is how long a beat keeps its own row: until no epoch can be committed any
	// more, by this build or by one that knows no packed hours.
	packAfter = 8 * 24 * time.Hour

	// MinKeep is the shortest time for which beats can be kept.
	MinKeep = packAfter

	// fineFor is how long notes, and sums and commitments of every epoch, are kept: a day longer
	// than questions may name any. Of older hours the newest sums and commitment stay.
	fineFor = 91 * 24 * time.Hour

	hourEpochs = hourUs / epochUs
)

// Keep says how long what no answer needs is kept.
type Keep struct {
	Beats  time.Duration                      // MinKeep at least
	Strips func(patient string) time.Duration // nil: none
	Hours  bool                               // of what is too old for questions about single epochs keep whole hours
}

// Tidy takes away what no answer needs, a day of one patient at a time: beats are packed, then
// deleted, sums and commitments thinned out. more says that another call has something to do. The
// file does not shrink; its pages are used again.
func (s *Store) Tidy(now time.Time, keep Keep) (more bool, err error) {
	_, err = s.updateOthers(need{forOthers, 0}, func(tx *bolt.Tx, bad []string) error {
		more = false
		err := tx.Bucket(bucketPatients).ForEachBucket(func(id []byte) (err error) {
			if !more && !slices.Contains(bad, string(id)) {
				more, err = s.patient(tx, string(id)).tidy(now, keep)
			}
			return err
		})
		if err != nil || !keep.Hours {
			return err
		}
		return s.thinSamples(tx, fineFrom(now))
	})
	return more, wrap(err, "tidy store")
}

// fineFrom is the first epoch of which sums and commitments are kept in any case.
func fineFrom(now time.Time) int64 { return now.Add(-fineFor).UnixMicro() / hourUs * hourEpochs }

func (p patient) tidy(now time.Time, keep Keep) (more bool, err error) {
	if more, err = p.indexRecorded(); more || err != nil { // it reads what is deleted below
		return more, err
	}
	drop, strips := now.Add(-max(keep.Beats, MinKeep)), now
	if keep.Strips != nil {
		strips = now.Add(-keep.Strips(p.id))
	}
	if more, err = p.packBeats(now.Add(-packAfter).UnixMicro(), drop.UnixMicro()); err != nil {
		return false, err
	}
	epochEnd := func(key []byte) (int64, error) { return (keyTime(key) + 1) * epochUs, nil }
	for _, old := range []struct {
		kind   kind
		before time.Time
		end    func(key []byte) (int64, error)
	}{
		{kindHours, drop, func(key []byte) (int64, error) { return keyTime(key) + hourUs, nil }},
		{kindSegments, drop, p.segmentEnd},
		{kindGaps, drop, func(key []byte) (int64, error) { return keyTime(key[8:]), nil }},
		{kindNotes, now.Add(-fineFor), epochEnd},
		{kindFound, now.Add(-fineFor), epochEnd},
		{kindEvents, now.Add(-fineFor), epochEnd},
		{kindStrips, strips, epochEnd},
	} {
		if err := p.table(old.kind).deleteWhile(nil, func(key []byte) (bool, error) {
			end, err := old.end(key)
			return end <= old.before.UnixMicro(), err
		}); err != nil {
			return false, err
		}
	}
	if keep.Hours && !more {
		more, err = p.thin(fineFrom(now))
	}
	return more, err
}

func (p patient) segmentEnd(key []byte) (int64, error) {
	end, err := p.table(kindSegments).get(key)
	if err != nil {
		return 0, err
	}
	return keyTime(end), nil
}

// packBeats takes the rows of the oldest day away: those before drop for good, those before pack
// into rows of hours.
func (p patient) packBeats(pack, drop int64) (more bool, err error) {
	closed, err := p.number(kindClosed)
	first, _, _ := p.table(kindBeats).first(0)
	if err != nil || first == nil {
		return false, err
	}
	hour := keyTime(first) / hourUs * hourUs
	end := min(hour+24*hourUs, pack/hourUs*hourUs, closed*epochUs/hourUs*hourUs)
	for more = hour < end; hour < end; hour += hourUs {
		var beats []ecg.Beat
		if err := p.eachBeat(hour, hour+hourUs, func(b ecg.Beat) error { beats = append(beats, b); return nil }); err != nil {
			return false, err
		}
		if len(beats) > 0 && hour+hourUs > drop {
			if err := p.table(kindHours).put(timeKey(hour), packHour(beats)); err != nil {
				return false, err
			}
		}
	}
	return more, p.table(kindBeats).delete(nil, timeKey(end))
}

// thin keeps, of a day, the newest sums and commitment of each hour, and the very first ones.
func (p patient) thin(before int64) (more bool, err error) {
	done, err := p.number(kindThinned)
	if err != nil || done >= before {
		return false, err
	}
	if done == 0 {
		first, _, _ := p.table(kindSums).first(0)
		if first == nil {
			return false, nil
		}
		done = keyTime(first) / hourEpochs * hourEpochs
	}
	end := min(done+24*hourEpochs, before)
	for _, rows := range []table{p.table(kindSums), p.table(kindRhythm), p.table(kindCommits)} {
		first, _, _ := rows.first(0)
		for hour := done; first != nil && hour < end; hour += hourEpochs {
			newest, _, _ := rows.last(hour + hourEpochs)
			if err := rows.delete(timeKey(max(hour, keyTime(first)+1)), newest); err != nil {
				return false, err
			}
		}
	}
	return end < before, p.setValue(kindThinned, timeKey(end))
}

// thinSamples deletes the SAMPLEs of old epochs of which no commitment is left.
func (s *Store) thinSamples(tx *bolt.Tx, before int64) error {
	return s.eachSample(tx, 0, func(k int64, sm Sample) (more bool, err error) {
		if k < before && !slices.ContainsFunc(sm.Patients, func(id string) bool {
			p := s.patient(tx, id)
			return p.b != nil && p.table(kindCommits).has(timeKey(k))
		}) {
			err = s.table(tx, kindSamples).b.Delete(timeKey(k))
		}
		return k < before, err
	})
}
