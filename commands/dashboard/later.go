package dashboard

import (
	"net/url"
	"slices"

	"statnet/internal/report"
)

// A shorter trend does not replace the day on the page Today. What it has found must not stay hidden there either.

// isUrgent reports whether a finding leads with an urgent event, or has a heartbeat or a signal that has ended.
func isUrgent(f report.CourseFinding) bool {
	return f.Ended != nil || len(f.Events) > 0 && f.Events[0].Urgent()
}

func hasUrgent(courses report.Courses) bool {
	return slices.ContainsFunc(courses, func(c report.Course) bool { return isUrgent(c.Finding) })
}

// laterFindings returns the patients in whom a trend that reaches beyond a day has found something urgent that the day
// lacks, and that the doctor has not read. Each has the row of her most urgent finding.
func (d *desk) laterFindings(shown day, entries []entry) (rows []row, err error) {
	for _, e := range entries {
		if !e.urgent || !e.hasCourses() || !e.end().After(shown.To()) {
			continue
		}
		later, err := d.loadDay(e, nil)
		if err != nil {
			return rows, err
		}
		for _, r := range later.Patients {
			if r.urgentUntil.After(shown.To()) {
				r.Of = "?of=" + url.QueryEscape(e.ID)
				rows = append(rows, r)
			}
		}
	}
	slices.SortStableFunc(rows, byUrgency)
	seen := map[string]bool{}
	return slices.DeleteFunc(rows, func(r row) bool {
		repeated := seen[r.Patient]
		seen[r.Patient] = true
		return repeated
	}), nil
}
