package querier

import (
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
)

// relation says how an earlier audited result bears on a query of the statistic patients. The querier's
// ledger copy shows its window and its patients, but not their epochs. A higher value takes precedence.
type relation int

const (
	unrelated      relation = iota
	sharesWindow            // it is pooled, and has some of the patients and some of the window
	sharesPatients          // it has counted some of the patients, and the query cannot repeat it
	mayRepeat               // it has the same window, and the cohort has all of its patients
)

func relationOf(p *draftQuery, earlier *fsm.Query) relation {
	included, window := earlier.IncludedPatients(), earlier.Record.Window()
	shared := slices.DeleteFunc(slices.Clone(included), func(x record.Pseudonym) bool { return !slices.Contains(p.plan.Patients, x) })
	switch counted := fsm.CountsPatients(earlier.Record); {
	case len(shared) == 0:
		return unrelated
	case counted && len(shared) == len(included) && window == p.record.Window():
		return mayRepeat
	case counted:
		return sharesPatients
	case window.Intersect(p.record.Window()).Empty():
		return unrelated
	}
	return sharesWindow
}

// closestResult returns the earlier result that bears most on a draft, or nil.
func (q *Querier) closestResult(p *draftQuery) (closest *fsm.Query, how relation) {
	q.Ledger.View(func(s *fsm.State) {
		for _, earlier := range s.ReleasedQueries(0) {
			if r := relationOf(p, earlier); r > how {
				closest, _ = s.Query(earlier.ID)
				how = r
			}
		}
	})
	return closest, how
}

// pooledUse is what an audited pooled result takes from a comparison of groups.
const pooledUse = "the time of this result for --stat patients"

// predictUse sets what a query would use up, and returns the refusal of the statistic patients if that is
// certain. If the verdict is known, a verifier has compared the recorded epochs and found no result in the way.
func (q *Querier) predictUse(f *Forecast) error {
	p := f.planned
	if !fsm.CountsPatients(p.record) {
		if p.record.Cohort != "" && !p.plan.Individual {
			f.UsesUp = pooledUse
		}
		return nil
	}
	isKnown := f.Unknown == ""
	f.awaitCommitments()
	if p.plan.Individual {
		f.UsesUp = "nothing, because the result would be individual-level data, which is not audited"
		return nil
	}
	whom, needsAll := "up to ", p.plan.Minimum >= uint64(len(p.plan.Patients))
	if needsAll {
		whom = "these "
	}
	f.UsesUp = report.DescribeUse(whom+report.CountPatients(len(p.plan.Patients))) + "; their recordings outside this window can never be added"
	earlier, how := q.closestResult(p)
	if earlier == nil {
		return nil
	}
	name := fmt.Sprintf("%s (query %s)", q.earlierResult(earlier), shortID(earlier.ID))
	counted := uint64(len(earlier.IncludedPatients()))
	switch {
	case how == mayRepeat && isKnown && counted == uint64(len(p.plan.Patients)):
		f.UsesUp = "nothing more, because it repeats " + name
	case how == mayRepeat && counted < p.plan.Minimum:
		f.UsesUp = fmt.Sprintf("nothing, because it would be refused: it requires %d patients, and can only repeat %s, with --min-cohort %d", p.plan.Minimum, name, counted)
	case how == mayRepeat:
		f.UsesUp = "nothing more: it repeats " + name + " if it finds the same patients and recordings, and is refused otherwise"
	case isKnown:
	case how == sharesPatients && needsAll:
		return q.usedUpError(p.record, earlier, nil)
	case how == sharesPatients:
		f.Warnings = append(f.Warnings, name+" has counted some of these patients, so the query is refused if one of those has data in this window")
	default:
		f.Warnings = append(f.Warnings, name+" is about some of these patients in this window, so the query is refused if they recorded in the time that both share")
	}
	return nil
}

// awaitCommitments replaces the forecast of a result that would lack uncommitted time, because the statistic
// patients has no such result.
func (f *Forecast) awaitCommitments() {
	isUncommitted := func(m report.MissingPart) bool { return m.Reason == string(fsm.NotCommitted) }
	if f.Partial != nil && slices.ContainsFunc(f.Partial.Missing, isUncommitted) {
		f.Unknown, f.Partial, f.Incomplete = unknownLate, nil, false
	}
}
