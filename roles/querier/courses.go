package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"statnet/chain/receipt"
	"statnet/stat"
)

const notReverified = "--reverify: of a course every state is opened and compared here already, and the proofs behind them are checked by the verifiers; leave it out"

// coursesOf are the patients of a course, by name; nil of another answer.
func coursesOf(r stat.Result) []stat.PatientCourse {
	all, _ := r.Value.Object.([]stat.PatientCourse)
	return all
}

// absentee reports whether nothing is known of a patient.
func absentee(c stat.PatientCourse) bool { return c.Missing != "" }

// courses fetches what gateways have sealed, opens it, and has each state compared with what
// verifiers had accepted of it before the question. A patient of whom something does not fit has
// no number; if no other is left, there is no answer.
func (q *Querier) courses(ctx context.Context, r *registered, rcpt *receipt.Receipt, report *receipt.Report) (result stat.Result, err error) {
	sealed, err := q.handedIn(ctx, report)
	if err != nil {
		return result, q.notFetched("fetch the sealed answers", report.Query, err)
	}
	if err := rcpt.AddCourse(report, r.key.course, sealed); err != nil {
		return result, failed("courses", "query "+short(r.id), err)
	}
	if err := q.addElsewhere(report.Query, report.Courses); err != nil {
		report.Warnings = append(report.Warnings, fmt.Sprintf("it is not known whether earlier data is on other gateways: %v", err))
	}
	result = courseResult(report.Courses)
	var wrong []string
	for _, c := range report.Courses {
		if c.Missing == receipt.MissingCheck {
			wrong = append(wrong, c.Patient+" by "+c.Gateway)
		}
	}
	if len(wrong) > 0 && result.Patients.Count == 0 {
		return result, failed("course of "+strings.Join(wrong, ", "), "query "+short(r.id), errors.New(strings.Join(report.Warnings, "; ")))
	}
	if len(r.ask.others) > 0 {
		result.Notes = append(result.Notes, fmt.Sprintf("not asked about %s, whom another rule of the policy names: %s", listed(r.ask.others), flagsOf(r.ask.others)))
	}
	return result, nil
}

// courseResult is an answer that consists of patients.
func courseResult(all []stat.PatientCourse) stat.Result {
	r := stat.Result{Statistic: stat.Course, Signal: stat.RR, Unit: "mixed", Value: stat.Value{Object: all}}
	for _, c := range all {
		if absentee(c) {
			continue
		}
		r.Patients.Count++
		r.ObservedSeconds.Count += c.RecordedSeconds
		r.Beats.Count += c.Beats - c.RejectedBeats
		r.RejectedBeats.Count += c.RejectedBeats
	}
	return r
}

// withoutECG is a result whose courses have no strips.
func withoutECG(r stat.Result) stat.Result {
	all := slices.Clone(coursesOf(r))
	for i := range all {
		all[i].ECG = nil
	}
	if all != nil {
		r.Value.Object = all
	}
	return r
}
