package dashboard

import (
	"net/url"
	"slices"

	"statnet/roles/querier/report"
)

// A shorter trend does not replace the day on the page Today. What it has found must not stay hidden there either.

// isUrgent reports whether a finding leads with an urgent event, or has a heartbeat or a signal that has ended.
func isUrgent(f report.CourseFinding) bool {
	return f.Ended != nil || len(f.Events) > 0 && f.Events[0].Urgent()
}

func hasUrgent(courses report.Courses) bool {
	return slices.ContainsFunc(courses, func(c report.Course) bool { return isUrgent(c.Finding) })
}

// laterFindings returns the listed patients in whom a trend that reaches beyond their rows has found something urgent that
// the rows lack, and that the doctor has not read. Each has the row of her most urgent finding.
func (d *workspace) laterFindings(listed []row, entries []entry) (rows []row, err error) {
	for _, e := range entries {
		reachesBeyond := func(r row) bool { return e.includes(r.Patient) && e.end().After(r.until()) }
		if !e.urgent || !slices.ContainsFunc(listed, reachesBeyond) {
			continue
		}
		later, err := d.loadDay(e, nil)
		if err != nil {
			return rows, err
		}
		for _, r := range later.Patients {
			if i := indexOfRow(listed, r.Patient); i >= 0 && r.urgentUntil.After(listed[i].until()) {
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
