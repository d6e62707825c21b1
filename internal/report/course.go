package report

import "statnet/stat"

// CoursesOf returns the patients' courses in a result, sorted by patient, or nil for another
// statistic.
func CoursesOf(r stat.Result) []stat.PatientCourse {
	all, _ := r.Value.Object.([]stat.PatientCourse)
	return all
}

// IsMissing reports whether a course has no data. c.Missing then holds the reason.
func IsMissing(c stat.PatientCourse) bool { return c.Missing != "" }

// CourseResult returns the result that consists of the given courses. Its totals count only the
// patients with data.
func CourseResult(all []stat.PatientCourse) stat.Result {
	r := stat.Result{Statistic: stat.Course, Signal: stat.RR, Unit: "mixed", Value: stat.Value{Object: all}}
	for _, c := range all {
		if IsMissing(c) {
			continue
		}
		r.Patients.Count++
		r.ObservedSeconds.Count += c.RecordedSeconds
		r.Beats.Count += c.Beats - c.RejectedBeats
		r.RejectedBeats.Count += c.RejectedBeats
	}
	return r
}
