package dashboard

import (
	"fmt"
	"slices"
	"time"

	"statnet/internal/cli"
	"statnet/internal/report/chart"
)

// overview is a list of patients by urgency. That of the page Today takes its rows from several results.
type overview struct {
	*day               // of the window that most rows share
	Results   []part   // those from which the rows come
	Rows      []row    // by urgency
	Later     []row    // see [desk.laterFindings]
	Uncovered []string // see [describeUncovered]
}

// part is a result with the patients whose rows come from it.
type part struct {
	*day
	patients []string
}

// Patients names the part's patients, or counts them if they are many.
func (p part) Patients() string { return p.known.insert(describeSubject("", p.patients)) }

// overviewOf returns the list of all patients of one result.
func overviewOf(d *day) overview {
	return overview{day: d, Results: []part{{d, d.included()}}, Rows: d.Patients}
}

// loadToday returns the list of the page Today: every patient whose trend the querier may see, from her
// newest day. Its day is nil if no result has any of them.
func (d *desk) loadToday(entries []entry, patients []string) (o overview, err error) {
	sources := findSources(entries, patients)
	if len(patients) == 0 { // the last day stays readable without any right
		if i := newestDay(entries, entry.hasCourses); i >= 0 {
			sources = []source{{entries[i], entries[i].included()}}
		}
	}
	if len(sources) == 0 {
		return o, nil
	}
	d.results.makeRoom(len(sources))
	for _, s := range sources {
		loaded, err := d.loadDay(s.entry, entries)
		if err != nil {
			return overview{}, err
		}
		o.Results = append(o.Results, part{loaded, s.patients})
	}
	o.day = o.Results[0].day
	failures := findFailures(entries, d.currentTasks())
	o.addRows(patients, failures)
	slices.SortStableFunc(o.Rows, byUrgency)
	if o.Later, err = d.laterFindings(o.Rows, entries); err != nil {
		o.Trouble = append(o.Trouble, "A later trend with an urgent finding cannot be read. Repeat the query.")
	}
	o.Uncovered = describeUncovered(o, entries)
	return o, nil
}

// addRows adds a row for each of the patients. If one result is current for all of them, it is shown whole,
// so that a patient whom it includes leaves the page with the next query and not before.
func (o *overview) addRows(patients []string, failures []failedQuery) {
	for _, id := range patients {
		r := o.rowOf(id)
		if r.day != nil && r.day.window() != o.window() {
			r.OwnWindow, r.OwnAxis = r.day.Window(), chart.Course{From: r.day.From(), To: r.day.To()}.RowAxis()
		}
		r.markOutdated(whyFailed(failures, id, r.until()), o.To())
		o.Rows = append(o.Rows, r)
	}
	isOutdated := func(r row) bool { return r.Outdated != "" }
	if len(o.Results) == 1 && !slices.ContainsFunc(o.Rows, isOutdated) {
		*o = overviewOf(o.day)
	}
}

// rowOf returns a patient's row, which is empty if no result has her.
func (o overview) rowOf(patient string) row {
	for _, p := range o.Results {
		if slices.Contains(p.patients, patient) {
			return p.day.Patients[indexOfRow(p.day.Patients, patient)]
		}
	}
	return emptyRow(patient, o.known.of(patient))
}

func indexOfRow(rows []row, patient string) int {
	return slices.IndexFunc(rows, func(r row) bool { return r.Patient == patient })
}

// markOutdated says so if the patient's last query has failed, or her result ends before that of the others.
// An outdated row keeps a finding, but no longer counts as nothing new.
func (r *row) markOutdated(failure string, pageEnd time.Time) {
	switch {
	case failure != "":
		r.Outdated = failure
	case r.day == nil:
		r.Outdated = "No query has included this patient yet. Repeat the query."
	case r.until().Before(pageEnd):
		r.Outdated = "The last query did not include this patient. Repeat the query."
	default:
		return
	}
	if r.day == nil || r.group == lookFirst {
		return
	}
	r.Text = joinSentences("Before that: "+r.Head, r.Text)
	r.Head, r.group = "Nothing is known since "+formatDayTime(r.until(), time.Now()), unjudged
}

// Heading returns the heading, which counts the patients who need attention.
func (o overview) Heading() string {
	var count [nothingNew + 1]int
	for _, r := range o.Rows {
		if indexOfRow(o.Later, r.Patient) >= 0 {
			count[lookFirst]++
		} else {
			count[r.group]++
		}
	}
	all := cli.Count(len(o.Rows), "patient")
	switch {
	case count[lookFirst] > 0:
		return fmt.Sprintf("%d of %s to review", count[lookFirst], all)
	case count[unjudged] > 0:
		return fmt.Sprintf("%d of %s not assessable", count[unjudged], all)
	}
	return "Nothing new in " + all
}
