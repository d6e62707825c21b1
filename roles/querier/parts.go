package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// A series takes one query for each hour, and a profile of more than three days one for each day. Each
// part is registered and decrypted separately, has its own receipt, and uses one of the collective
// key's decryptions.

// Parts returns the windows of the queries into which the request is divided at time now, or nil if it
// is not divided.
func (a Request) Parts(now time.Time) ([]stat.Window, error) {
	if a.Spec.Statistic != series && a.Spec.Statistic != stat.Profile {
		return nil, nil
	}
	w, err := Snap(a.From, a.To, now)
	if err != nil {
		return nil, err
	}
	if a.Spec.Statistic == series {
		hours, err := stat.Hours(w.From, w.To)
		if err != nil {
			return nil, failure.Wrap(failure.InvalidSeries{}, err)
		}
		return hours, nil
	}
	if w, err = snapToHours(w); err != nil || w.To-w.From <= longestProfile*hour {
		return nil, err
	}
	return stat.Days(w.From, w.To), nil
}

// PartName returns what each query of a divided statistic covers: "hour" or "day".
func PartName(statistic stat.Statistic) string {
	if statistic == series {
		return "hour"
	}
	return "day"
}

// about returns the request for one of its parts.
func (a Request) about(part stat.Window) Request {
	a.From, a.To, a.isPart = time.Unix(part.From, 0), time.Unix(part.To, 0), true
	return a
}

// runParts runs the queries of the parts in order, and counts them in its progress. The parts that were
// answered before an interruption have been paid for, so they make a partial result.
func (q *Querier) runParts(ctx context.Context, ask Request, parts []stat.Window) (*Result, error) {
	q.part = Part{Name: PartName(ask.Spec.Statistic), Of: len(parts)}
	defer func() { q.part = Part{} }()
	return joinParts(ask, parts, func(part Request) (*Result, error) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		q.part.Number++
		q.notifyProgress(Progress{})
		a, err := q.runWindow(ctx, part)
		if err != nil && ctx.Err() != nil {
			err = q.interruptError(err)
		}
		return a, err
	}, q.coverageOfPart)
}

// spoilsOnlyPart reports whether the other parts may have a result after this error of one: it was
// unavailable or interrupted, or had too few patients or no heartbeats. A failed verification or a missing right ends all.
func spoilsOnlyPart(err error) bool {
	isCutOff := errors.Is(err, context.Canceled) || failure.ClassOf(err) == failure.Unavailable
	return isCutOff || hasTooFew(err) || errors.Is(err, failure.ErrNoResult)
}

// hasTooFew reports whether a query has no result only because too few patients were recorded in its window.
func hasTooFew(err error) bool {
	switch k := kindOf(err).(type) {
	case failure.TooFewStays, failure.TooFewRecorded, failure.TooFewOthers:
		return true
	case failure.PolicyRefusal:
		return k.Rule == "P3"
	case failure.StaysRefused:
		return k.Rule == "P3"
	case failure.NoResult:
		return k.Query.Outcome == record.OutcomeCohortTooSmall && record.AllDeclined(k.Excluded, record.DeclinedNoData)
	}
	return false
}

// coverageOfPart returns the coverage of a part whose query ended with an error. answered is the query
// about another part.
func (q *Querier) coverageOfPart(answered *record.Query, part stat.Window, cause error) coverage {
	rec := *answered
	rec.From, rec.To, rec.Without = uint64(part.From), uint64(part.To), nil
	q.Ledger.View(func(s *fsm.State) { s.SetSubject(q.Signer.Path(), &rec) })
	draft := q.draftOf(&rec)
	if errors.Is(cause, failure.ErrNoData) {
		return q.newCoverage(draft.Segments(), nil)
	}
	missing := draft.Missing(nil)
	if lacks, ok := errors.AsType[*lackingError](cause); ok {
		missing = lacks.missing
	}
	var reason fsm.Reason = report.QueryFailed
	_, isOverlap := kindOf(cause).(failure.Overlap)
	switch ended, _ := kindOf(cause).(failure.NoResult); {
	case isOverlap, hasTooFew(cause):
		reason = fsm.Suppressed
	case len(ended.Excluded) > 0: // its answers are known
		missing = ended.Query.Missing(nil)
	}
	return q.newCoverage(nil, withRest(missing, draft.Segments(), reason))
}

// kindOf returns the kind of a failure, or nil for any other error.
func kindOf(err error) failure.Kind {
	if e, ok := errors.AsType[*failure.Error](err); ok {
		return e.Kind
	}
	return nil
}

// gravestError returns the error of a request none of whose parts has a result. A part without heartbeats, or
// with too few patients, must not hide why another has failed.
func gravestError(errs []error) error {
	hasData := func(err error) bool { return !errors.Is(err, failure.ErrNoData) }
	if i := slices.IndexFunc(errs, func(err error) bool { return hasData(err) && !hasTooFew(err) }); i >= 0 {
		return errs[i]
	}
	return errs[max(slices.IndexFunc(errs, hasData), 0)]
}

// joinParts calls one for each part and joins the results. The whole is partial if a part is missing
// or partial. unanswered is [Querier.coverageOfPart].
func joinParts(ask Request, parts []stat.Window, one func(Request) (*Result, error), unanswered func(*record.Query, stat.Window, error) coverage) (*Result, error) {
	results, errs := make([]*Result, len(parts)), make([]error, len(parts))
	for i, part := range parts {
		switch a, err := one(ask.about(part)); {
		case err == nil:
			results[i] = a
		case spoilsOnlyPart(err):
			errs[i] = err
		default:
			return nil, err
		}
	}
	answered := slices.DeleteFunc(slices.Clone(results), func(a *Result) bool { return a == nil })
	if len(answered) == 0 {
		return nil, gravestError(errs)
	}
	out := joinResults(answered)
	out.Window, out.Ask, out.Parts, out.coverage = Window{parts[0].From, parts[len(parts)-1].To}, ask, len(parts), coverage{}
	for i, a := range results {
		if a != nil {
			out.coverage.join(a.coverage)
			continue
		}
		if ended, _ := kindOf(errs[i]).(failure.NoResult); len(ended.Excluded) > 0 {
			out.Report.Warnings = appendNew(out.Report.Warnings, budgetWarnings(ended.Query))
		}
		lacks := unanswered(out.Query.Record, parts[i], errs[i])
		out.coverage.join(lacks)
		out.Incomplete = out.Incomplete || len(lacks.parts(false)) > 0
	}
	if slices.ContainsFunc(errs, hasTooFew) { // its share would ignore the recordings of those parts, which are unknown
		out.LeftOut = nil
	}
	var err error
	if out.Result, err = joinValues(ask.Spec, parts, results, errs); err != nil {
		return nil, err
	}
	return out, nil
}

// joinResults returns the last of the answered parts, with what holds for all of them.
func joinResults(answered []*Result) *Result {
	out := *answered[len(answered)-1]
	out.LeftOut = joinSuppression(answered)
	for _, a := range answered {
		out.Incomplete, out.Proven, out.individual = out.Incomplete || a.Incomplete, out.Proven && a.Proven, out.individual || a.Query.Individual
		out.Insecure = out.Insecure || a.Insecure
		out.keyWarnings = appendNew(out.keyWarnings, a.keyWarnings)
		if warnings := slices.Concat(a.omitted, budgetWarnings(a.Query)); len(warnings) > 0 {
			out.Report.Warnings = appendNew(out.Report.Warnings, warnings)
		}
		if a.Ask.wantsProofs() && a.Report != out.Report {
			out.Report.JoinEpochs(a.Report.Epochs)
		}
	}
	return &out
}

// appendNew appends the texts that a list does not have yet.
func appendNew(list, texts []string) []string {
	for _, text := range texts {
		if !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}

// joinValues returns the value of the whole window. A part has a result or an error; one without
// heartbeats is known to be empty.
func joinValues(spec stat.Spec, parts []stat.Window, results []*Result, errs []error) (stat.Result, error) {
	join, each := stat.Join, PartName(spec.Statistic)
	if spec.Statistic == stat.Profile {
		join, spec = stat.JoinDays, stat.Spec{Statistic: stat.Profile, Signal: spec.Signal, Cells: 1<<stat.NumCells - 1}
	}
	values := make([]*stat.Result, len(parts))
	for i, a := range results {
		if a != nil {
			values[i] = &a.Result
		} else if errors.Is(errs[i], failure.ErrNoData) {
			nothing, err := stat.Compute(spec, stat.Sums{Sel: spec.Selection()})
			if err = errors.Join(err, nothing.Date(parts[i].From, parts[i].To, make([]uint64, stat.NumCells), 1)); err != nil {
				return nothing, err
			}
			values[i] = &nothing
		}
	}
	joined, err := join(parts, values)
	if err != nil {
		return joined, verificationError(string(spec.Statistic), "joined "+each+"s", err)
	}
	joined.Notes = append(joined.Notes, fmt.Sprintf(
		"%d %[2]ss, each with its own query; query id, gateways, checkpoint and time are those of the last one answered", len(parts), each))
	return joined, nil
}
