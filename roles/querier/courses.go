package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"statnet/chain/receipt"
	"statnet/internal/report"
	"statnet/stat"
)

// openCourses fetches what gateways have sealed, opens it, and has each state compared with what
// verifiers had accepted of it before the question. A patient of whom something does not fit has
// no number; if no other is left, there is no answer.
func (q *Querier) openCourses(ctx context.Context, r *registeredQuery, rcpt *receipt.Receipt, checked *receipt.Report) (result stat.Result, err error) {
	sealed, err := q.fetchAnswerBlobs(ctx, checked)
	if err != nil {
		return result, q.explainFetchError("fetch the sealed answers", checked.Query, err)
	}
	if err := rcpt.AddCourse(checked, r.key.course, sealed); err != nil {
		return result, verificationError("courses", "query "+shortID(r.id), err)
	}
	if err := q.addElsewhere(checked.Query, checked.Courses); err != nil {
		checked.Warnings = append(checked.Warnings, fmt.Sprintf("it is not known whether earlier data is on other gateways: %v", err))
	}
	result = report.CourseResult(checked.Courses)
	var wrong []string
	for _, c := range checked.Courses {
		if c.Missing == receipt.MissingCheck {
			wrong = append(wrong, c.Patient+" by "+c.Gateway)
		}
	}
	if len(wrong) > 0 && result.Patients.Count == 0 {
		return result, verificationError("course of "+strings.Join(wrong, ", "), "query "+shortID(r.id), errors.New(strings.Join(checked.Warnings, "; ")))
	}
	if len(r.ask.otherPatients) > 0 {
		result.Notes = append(result.Notes, fmt.Sprintf("not asked about %s, whom another rule of the policy names: %s", report.ListNames(r.ask.otherPatients), patientFlags(r.ask.otherPatients)))
	}
	return result, nil
}

// withoutECG is a result whose courses have no strips.
func withoutECG(r stat.Result) stat.Result {
	all := slices.Clone(report.CoursesOf(r))
	for i := range all {
		all[i].ECG = nil
	}
	if all != nil {
		r.Value.Object = all
	}
	return r
}
