package report

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"time"

	"statnet/stat"
)

// Course is a patient's trend in compressed form, with the summary that a ward's finding and order need.
// Code that presents a ward unpacks one patient at a time. [PackCourse] and [ParseCourse] create a Course,
// which is read only afterwards.
type Course struct {
	Summary stat.PatientCourse // without five-minute values, events, pauses, episodes and ECG
	Finding CourseFinding      // see [CourseFinding.Brief]
	HasECG  bool

	omitted []omission // those that apply to some of its time
	packed  []byte
}

// PackCourse compresses a course over a window of the given length.
func PackCourse(c stat.PatientCourse, window time.Duration) (Course, error) {
	packed, err := packCourse(c)
	if err != nil {
		return Course{}, fmt.Errorf("compress the trend of %s: %w", c.Patient, err)
	}
	return ParseCourse(packed, window) // a gateway's values may encode and yet not decode
}

// ParseCourse checks and summarises what [Course.Bytes] has returned, and keeps packed.
func ParseCourse(packed []byte, window time.Duration) (Course, error) {
	c, err := unpackCourse(packed)
	if err != nil {
		return Course{}, err
	}
	out := SummariseCourse(c, window)
	out.packed = packed
	return out, nil
}

// SummariseCourse returns a Course that has only its exported fields, and must not be unpacked or stored.
func SummariseCourse(c stat.PatientCourse, window time.Duration) Course {
	out := Course{Finding: FindingOf(c, window).Brief(), HasECG: len(c.ECG) > 0}
	for _, o := range omissions {
		if d, _ := o.extent(c); d > 0 {
			out.omitted = append(out.omitted, o)
		}
	}
	c.FiveMinutes, c.Events, c.Pauses, c.Episodes, c.ECG = nil, nil, nil, nil, nil
	out.Summary = c
	return out
}

// Bytes returns the compressed course, for storage.
func (c Course) Bytes() []byte { return c.packed }

// Unpack returns the whole course, which the caller may change.
func (c Course) Unpack() stat.PatientCourse {
	whole, err := unpackCourse(c.packed)
	if err != nil {
		panic("report: unpack a course: " + err.Error()) // ParseCourse has decoded these bytes
	}
	return whole
}

// MarshalJSON writes the whole course.
func (c Course) MarshalJSON() ([]byte, error) { return json.Marshal(c.Unpack()) }

// Courses is the value of a result of [stat.Course], sorted by patient.
type Courses []Course

// Unpacked yields the whole courses, one at a time.
func (all Courses) Unpacked() iter.Seq[stat.PatientCourse] {
	return func(yield func(stat.PatientCourse) bool) {
		for _, c := range all {
			if !yield(c.Unpack()) {
				return
			}
		}
	}
}

// Summaries returns the Summary of each course.
func (all Courses) Summaries() (out []stat.PatientCourse) {
	for _, c := range all {
		out = append(out, c.Summary)
	}
	return out
}

// byUrgency returns the courses with the most urgent first, and missing patients last.
func (all Courses) byUrgency() Courses {
	var known, absent Courses
	for _, c := range all {
		if IsMissing(c.Summary) {
			absent = append(absent, c)
		} else {
			known = append(known, c)
		}
	}
	slices.SortStableFunc(known, func(a, b Course) int { return a.Finding.Compare(b.Finding) })
	return append(known, absent...)
}

// CoursesOf returns the patients' courses in a result, or nil for another statistic.
func CoursesOf(r stat.Result) Courses {
	all, _ := r.Value.Object.(Courses)
	return all
}

// IsMissing reports whether a course has no data. c.Missing then holds the reason.
func IsMissing(c stat.PatientCourse) bool { return c.Missing != "" }

// CourseResult returns the result that consists of the given courses. Its totals count only the
// patients with data.
func CourseResult(all Courses) stat.Result {
	r := stat.Result{Statistic: stat.Course, Signal: stat.RR, Unit: "mixed", Value: stat.Value{Object: all}}
	for _, c := range all.Summaries() {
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
