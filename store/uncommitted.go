package store

import "errors"

// Uncommitted returns the runs of recorded epochs in [from, to) that have no accepted commitment.
// Commitments after epoch through do not count. The cost grows with the number of runs and not with
// that of the epochs, and the result does not change when commitments are thinned out.
func (s *Store) Uncommitted(id string, from, to, through int64) (runs []Run, err error) {
	err = s.viewPatient(id, func(p patient) error {
		recorded, err := p.recorded(from, to)
		if err != nil {
			return err
		}
		committed, err := p.committed(from, min(to, through+1))
		runs = subtractRuns(recorded, committed)
		return err
	})
	return runs, wrap(err, "read uncommitted epochs in [%d, %d)", from, to)
}

// subtractRuns returns the parts of the runs that lie in none of the holes. Both are ascending.
func subtractRuns(runs, holes []Run) (out []Run) {
	for _, r := range runs {
		for ; len(holes) > 0 && holes[0].From < r.To; holes = holes[1:] {
			out = appendRun(out, Run{r.From, holes[0].From})
			if r.From = max(r.From, holes[0].To); r.From >= r.To {
				break // the hole may reach into the next run
			}
		}
		out = appendRun(out, r)
	}
	return out
}

// committed returns the runs of epochs in [from, to) that have an accepted commitment.
func (p patient) committed(from, to int64) ([]Run, error) {
	indexed, indexedErr := p.epochValue(kindCovered)
	runs, err := p.readRuns(kindAccepted, from, to)
	if err := errors.Join(indexedErr, err); err != nil {
		return nil, err
	}
	rest, _, err := p.scanCommitted(max(from, indexed), to, maxEpoch)
	for _, r := range rest {
		runs = appendRun(runs, r)
	}
	return runs, err
}

// scanCommitted finds the accepted epochs of [from, to) in at most limit commitments. It returns the
// epoch after the last decided one. An hour that an earlier release has thinned out counts as a whole.
func (p patient) scanCommitted(from, to int64, limit int) (runs []Run, next int64, err error) {
	thinned, err := p.epochValue(kindThinned)
	if err != nil {
		return nil, from, err
	}
	for next = from; limit > 0; limit-- {
		key, _, _ := p.table(kindCommits).first(next) // a damaged commitment was made all the same
		if key == nil || keyTime(key) >= to {
			break
		}
		k := keyTime(key)
		sm, ok, err := p.s.sample(p.b.Tx(), k)
		if err != nil || ok && !sm.Status.Final() {
			return runs, next, err
		}
		r := Run{k, k + 1}
		if hour := k / hourEpochs * hourEpochs; k < thinned {
			r = Run{max(hour, next), min(hour+hourEpochs, to)}
		}
		if next = r.To; sm.Status == SampleAccepted {
			runs = appendRun(runs, r)
		}
	}
	return runs, next, nil
}

// indexCommitted adds decided commitments to the patient's runs of accepted epochs, and reports
// whether more may be left.
func (p patient) indexCommitted() (more bool, err error) {
	indexed, err := p.epochValue(kindCovered)
	if err != nil {
		return false, err
	}
	runs, next, err := p.scanCommitted(indexed, maxEpoch, indexStep)
	if err != nil || next == indexed {
		return false, err
	}
	return next-indexed >= indexStep, errors.Join(p.putRuns(kindAccepted, runs), p.setValue(kindCovered, timeKey(next)))
}
