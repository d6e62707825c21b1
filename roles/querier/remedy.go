package querier

import (
	"fmt"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// This file finds the facts from which a refusal derives the query that works.

// flagsOf returns [Querier.Flags], or else flags that ask for rec.
func (q *Querier) flagsOf(rec *record.Query) failure.Flags {
	if q.Flags != nil {
		return q.Flags
	}
	spec := StoredQuery{Record: rec}.Spec()
	flags := failure.Flags{"--stat " + rec.Statistic, "--signal " + string(spec.Signal), "--cohort " + rec.Cohort, "--purpose " + rec.Purpose}
	flags = append(append(flags, failure.WindowFlags(unixTime(rec.From), unixTime(rec.To))...), fmt.Sprint("--min-cohort ", rec.MinCohort))
	switch {
	case spec.Statistic == stat.Quantile:
		return append(flags, fmt.Sprint("--quantile ", float64(spec.QuantilePPM)/1e6))
	case spec.Bins != 0:
		return append(flags, fmt.Sprint("--bins ", spec.Bins))
	}
	return flags
}

// nextWindowEnd returns the time from which the default window of rec's cohort reaches further than now.
func (q *Querier) nextWindowEnd(rec *record.Query) time.Time {
	rule, _ := q.ruleOf(rec)
	step := rule.Grain.CommonStep(hour)
	return time.Unix((q.Now().Add(-EpochDelay).Unix()/step+1)*step, 0).Add(EpochDelay)
}

// smallCell returns the refusal that a result of rec about some patients would meet, because it would form a cell
// of fewer than k with the earlier results about the same recordings. It returns nil if it would not.
func (q *Querier) smallCell(rec *record.Query, patients []record.Pseudonym, k uint64) (refusal *failure.UsedUp) {
	isWhole := q.isOfStudy(rec) // the end of its window then does not matter
	results := [][]record.Pseudonym{patients}
	q.Ledger.View(func(s *fsm.State) {
		for _, earlier := range s.ReleasedQueries(0) {
			r := earlier.Record
			isAlike := fsm.CountsPatients(r) == fsm.CountsPatients(rec) && (fsm.CountsPatients(r) || r.Window() == rec.Window() || isWhole && r.From == rec.From)
			if !isAlike || len(sharedPatients(earlier, patients)) == 0 {
				continue
			}
			results = append(results, earlier.IncludedPatients())
			if n, _ := disclosure.SmallestCell(results...); uint64(n) < k {
				refusal = &failure.UsedUp{Query: rec, Whose: q.earlierResult(earlier), Flags: q.flagsOf(rec), Why: fmt.Sprintf(disclosure.SmallCell, n, k), IsSmallCell: true}
				refusal.Earlier, _ = s.Query(earlier.ID)
				return
			}
		}
	})
	return refusal
}
