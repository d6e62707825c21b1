package report

import "statnet/stat"

// CoursesOf are the patients of a course, by name; nil of another answer.
func CoursesOf(r stat.Result) []stat.PatientCourse {
	all, _ := r.Value.Object.([]stat.PatientCourse)
	return all
}

// IsMissing reports whether nothing is known of a patient.
func IsMissing(c stat.PatientCourse) bool { return c.Missing != "" }

// CourseResult is an answer that consists of patients.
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
