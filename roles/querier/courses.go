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

// openCourses fetches and decrypts the states that gateways have sealed to the querier, and
// compares each with the commitment that the verifiers accepted before the query. A patient whose
// states do not match is reported as missing. If that leaves no patient, verification fails.
func (q *Querier) openCourses(ctx context.Context, r *registeredQuery, rcpt *receipt.Receipt, checked *receipt.Report) (result stat.Result, err error) {
	sealed, err := q.fetchAnswerBlobs(ctx, checked)
	if err != nil {
		return result, q.explainFetchError("fetch the sealed answers", checked.Query, err)
	}
	if err := rcpt.AddCourse(checked, r.key.course, sealed); err != nil {
		return result, verificationError("courses", "query "+shortID(r.id), err)
	}
	q.addElsewhere(checked.Query, checked.Courses)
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
		result.Notes = append(result.Notes, fmt.Sprintf("not included: %s, whom another rule of the policy names; query them with %s", report.ListNames(r.ask.otherPatients), patientFlags(r.ask.otherPatients)))
	}
	return result, nil
}

// withoutECG returns a copy of r whose courses have no ECG strips.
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
