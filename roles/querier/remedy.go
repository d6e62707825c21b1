package querier

import (
	"fmt"
	"maps"
	"slices"
	"time"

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
	flags := failure.Flags{"--stat " + rec.Statistic, "--signal " + string(spec.Signal), "--cohort " + rec.Cohort, "--purpose " + rec.Purpose,
		"--from " + unixTime(rec.From).Format(time.RFC3339), "--to " + unixTime(rec.To).Format(time.RFC3339), fmt.Sprint("--min-cohort ", rec.MinCohort)}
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
	step := commonStep(hour, rule.Grain)
	return time.Unix((q.Now().Add(-EpochDelay).Unix()/step+1)*step, 0).Add(EpochDelay)
}

// smallCell returns the refusal that a result of rec about some patients would meet, because it would form a cell
// of fewer than k with the earlier results about the same recordings. It returns nil if it would not.
func (q *Querier) smallCell(rec *record.Query, patients []record.Pseudonym, k uint64) (refusal *failure.UsedUp) {
	isWhole := unixTime(rec.From).Before(q.Created.Add(-fsm.MaxSampleAge)) // as a study's window, whose end does not matter
	cellOf := map[record.Pseudonym]string{}
	for _, p := range patients {
		cellOf[p] = "new"
	}
	q.Ledger.View(func(s *fsm.State) {
		for _, earlier := range s.ReleasedQueries(0) {
			r := earlier.Record
			isAlike := fsm.CountsPatients(r) == fsm.CountsPatients(rec) && (fsm.CountsPatients(r) || r.Window() == rec.Window() || isWhole && r.From == rec.From)
			if !isAlike || len(sharedPatients(earlier, patients)) == 0 {
				continue
			}
			for _, p := range earlier.IncludedPatients() {
				cellOf[p] += string(earlier.ID[:])
			}
			sizes := map[string]uint64{}
			for _, cell := range cellOf {
				sizes[cell]++
			}
			if n := slices.Min(slices.Collect(maps.Values(sizes))); n < k {
				refusal = &failure.UsedUp{Query: rec, Whose: q.earlierResult(earlier), Flags: q.flagsOf(rec),
					Why: fmt.Sprintf("and this cohort would together leave too few patients in a cell: %d, and each needs %d", n, k)}
				refusal.Earlier, _ = s.Query(earlier.ID)
				return
			}
		}
	})
	return refusal
}
