package store

import (
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
)

const (
	// packAfter is how long a beat keeps its own row. After that its epoch can no longer be
	// committed.
	packAfter = 8 * 24 * time.Hour

	// MinKeep is the shortest time for which beats can be kept.
	MinKeep = packAfter

	// fineFor is the retention period of notes and of per-epoch sums and commitments. It is a
	// day longer than the period in which queries may name single epochs. For older hours only
	// the last sums and commitment are kept.
	fineFor = 91 * 24 * time.Hour

	hourEpochs = hourUs / epochUs
)

// Keep is the retention policy for data that no answer needs.
type Keep struct {
	Beats  time.Duration                      // at least MinKeep
	Strips func(patient string) time.Duration // nil keeps no strips
	Hours  bool                               // thin out sums and commitments older than fineFor to one per hour
	Edges  map[string][]int64                 // by patient: further epochs at whose start the thinned sums stay exact
	Runs   bool                               // the thinned sums also stay exact at both ends of each run of recorded epochs
}

// Tidy applies the retention policy to one day of one patient. It packs and later deletes beats,
// and thins out sums and commitments. more reports whether another call has work to do. The file
// does not shrink, but its pages are reused.
func (s *Store) Tidy(now time.Time, keep Keep) (more bool, err error) {
	_, err = s.writeSkippingDamaged(headroom{forOthers, 0}, func(tx *bolt.Tx, bad []string) error {
		more = false
		undecided, err := s.undecidedBefore(tx, fineFrom(now))
		if err != nil {
			return err
		}
		err = tx.Bucket(bucketPatients).ForEachBucket(func(id []byte) (err error) {
			if !more && !slices.Contains(bad, string(id)) {
				more, err = s.patient(tx, string(id)).tidy(now, keep, undecided)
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

// fineFrom returns the first epoch whose sums and commitments are never thinned out at time now.
func fineFrom(now time.Time) int64 { return now.Add(-fineFor).UnixMicro() / hourUs * hourEpochs }

// undecidedBefore returns the epochs before a given one whose SAMPLEs may still be refused. Each is an edge
// for thinning, because a chain then continues from the commitment before it.
func (s *Store) undecidedBefore(tx *bolt.Tx, before int64) (epochs []int64, err error) {
	err = s.eachSample(tx, 0, func(k int64, sm Sample) (more bool, err error) {
		if k < before && !sm.Status.Final() {
			epochs = append(epochs, k)
		}
		return k < before, nil
	})
	return epochs, err
}

func (p patient) tidy(now time.Time, keep Keep, undecided []int64) (more bool, err error) {
	if more, err = p.indexRecorded(); more || err != nil { // it reads what is deleted below
		return more, err
	}
	if more, err = p.indexCommitted(); more || err != nil { // likewise
		return more, err
	}
	drop, strips := now.Add(-max(keep.Beats, MinKeep)), now
	if keep.Strips != nil {
		strips = now.Add(-keep.Strips(p.id))
	}
	if more, err = p.tidyMisdated(drop, strips); more || err != nil {
		return more, err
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
		{kindFoundRR, now.Add(-fineFor), epochEnd},
		{kindEvents, now.Add(-fineFor), epochEnd},
		{kindEvents3, now.Add(-fineFor), epochEnd},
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
		more, err = p.thin(fineFrom(now), slices.Concat(keep.Edges[p.id], undecided), keep.Runs)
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

// packBeats removes the individual rows of the oldest day of beats. Beats before drop are
// deleted, and the others before pack are moved into hourly rows.
func (p patient) packBeats(pack, drop int64) (more bool, err error) {
	closed, err := p.epochValue(kindClosed)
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

// thin thins out one day. It keeps the last sums and commitment before each full hour and each edge,
// and the patient's very first ones. With atRuns, both ends of each run of recorded epochs are edges too.
func (p patient) thin(before int64, edges []int64, atRuns bool) (more bool, err error) {
	done, err := p.epochValue(kindThinned)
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
	if atRuns {
		runs, err := p.recorded(done, end)
		if err != nil {
			return false, err
		}
		for _, r := range runs {
			edges = append(edges, r.From, r.To)
		}
	}
	for _, rows := range []table{p.table(kindSums), p.table(kindRhythm), p.table(kindAll), p.table(kindCommits)} {
		first, _, _ := rows.first(0)
		for from, to := done, done+1; first != nil && to <= end; to++ {
			if to%hourEpochs != 0 && !slices.Contains(edges, to) {
				continue
			}
			newest, _, _ := rows.last(to)
			if err := rows.delete(timeKey(max(from, keyTime(first)+1)), newest); err != nil {
				return false, err
			}
			from = to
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
