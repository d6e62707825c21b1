package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
)

// overview is a list of patients by urgency. That of the page Today takes its rows from several results.
type overview struct {
	*day             // of the window that most rows share
	Results   []part // those from which the rows come
	Rows      []row  // by urgency
	Departed  []departure
	Uncovered []string // see [describeUncovered]
}

// part is a result with the patients whose rows come from it.
type part struct {
	*day
	patients []string
}

// Patients names the part's patients, or counts them if they are many.
func (p part) Patients() string { return insertNames(p.known, describeSubject("", p.patients)) }

// overviewOf returns the list of all patients of one result.
func overviewOf(d *day) overview {
	return overview{day: d, Results: []part{{d, d.included()}}, Rows: d.Patients}
}

// loadToday returns the list of the page Today: every patient whose trend the querier may see, from her
// newest day. Its day is nil if no result has any of them.
func (d *workspace) loadToday(entries []entry, patients []string) (o overview, err error) {
	if last := newestDay(entries, entry.hasTrends); len(patients) == 0 && last != nil {
		patients = last.included() // the last day stays readable without any right
	}
	from := findSources(entries, patients)
	since, _ := todayWindows[0].endingNow()
	if len(from.byPatient) > 0 {
		since = time.Unix(from.window.from, 0)
	}
	departed := d.findDepartures(entries, since)
	rows := rowLoader{workspace: d, entries: entries, days: map[*entry]*day{}, urgent: map[*entry]urgentEvents{}}
	defer func() { d.results.makeRoom(len(rows.days)) }()
	rows.loadDepartures(departed)
	if len(from.byPatient) == 0 {
		return overview{Departed: departed}, nil
	}
	failures := findFailures(entries, d.currentTasks())
	for _, id := range patients {
		r, err := rows.choose(from, id)
		if err != nil {
			return overview{}, err
		}
		if r.Outdated == "" {
			r.markOutdated(failures, from.window)
		}
		o.add(r, from.window)
	}
	if o.day == nil { // every row shows an earlier finding
		o.day = o.Results[0].day
	}
	if len(o.Results) == 1 && !o.hasOutdatedRows() {
		o = overviewOf(o.day) // its other patients leave the page with the next query, and not before
	}
	period, isReadable := o.window(), true
	if period.length() < wholeDay { // the next hour that is queried must not hide this one
		period.from = o.To().Add(-24 * time.Hour).Unix()
	}
	for i := range o.Rows {
		r := &o.Rows[i]
		r.Returned = d.describeReturn(r.Patient, since)
		rows.keepStrips(r)
		if r.day != nil {
			isReadable = rows.findOthers(r, period) && isReadable
			r.rankByOthers()
		}
	}
	slices.SortStableFunc(o.Rows, byUrgency)
	if !isReadable {
		o.Trouble = append(o.Trouble, "Another result, which may have an urgent finding, cannot be read. Repeat the query.")
	}
	o.Departed = departed
	o.Uncovered = describeUncovered(o, entries, d.admissionsOf)
	return o, nil
}

// rowLoader takes rows from stored results, and loads each result once.
type rowLoader struct {
	workspace *workspace
	entries   []entry
	days      map[*entry]*day
	urgent    map[*entry]urgentEvents
}

// choose returns a patient's row for the page Today. If her gateway gave nothing for her source, the row comes
// from an earlier result that has some of the page's window, or a finding that the doctor has not reviewed.
func (l rowLoader) choose(from sources, patient string) (row, error) {
	if from.byPatient[patient] == nil {
		return emptyRow(patient, l.workspace.knownNames().Of(patient)), nil
	}
	newest, err := l.load(from.byPatient[patient], patient)
	answered := from.lastAnswered(l.entries, patient)
	if err != nil || answered == nil {
		return newest, err
	}
	earlier, err := l.load(answered, patient)
	if err != nil || earlier.group != lookFirst && answered.window().to <= from.window.from {
		return newest, err
	}
	earlier.outdate(joinSentences("The last query brought no result", newest.Text), newest.day.window())
	return earlier, nil
}

func (l rowLoader) load(e *entry, patient string) (r row, err error) {
	if l.days[e] == nil {
		l.workspace.results.growRoom(len(l.days) + 1)
		if l.days[e], err = l.workspace.loadDay(*e, l.entries); err != nil {
			return r, err
		}
	}
	rows := l.days[e].Patients
	i := indexOfRow(rows, patient)
	if i < 0 {
		return r, fmt.Errorf("the stored result %s has changed; reload the page", e.ID[:16])
	}
	return rows[i], nil
}

// add adds a row to a list with the given window.
func (o *overview) add(r row, window span) {
	switch {
	case r.day == nil:
	case r.day.window() == window:
		o.day = cmp.Or(o.day, r.day)
	default:
		r.OwnWindow, r.OwnAxis = r.day.Window(), chart.Trend{From: r.day.From(), To: r.day.To()}.RowAxis()
	}
	o.Rows = append(o.Rows, r)
	if r.day == nil {
		return
	}
	i := slices.IndexFunc(o.Results, func(p part) bool { return p.day == r.day })
	if i < 0 {
		i, o.Results = len(o.Results), append(o.Results, part{day: r.day})
	}
	o.Results[i].patients = append(o.Results[i].patients, r.Patient)
}

func (o overview) hasOutdatedRows() bool {
	return slices.ContainsFunc(o.Rows, func(r row) bool { return r.Outdated != "" })
}

func indexOfRow(rows []row, patient string) int {
	return slices.IndexFunc(rows, func(r row) bool { return r.Patient == patient })
}

// Heading returns the heading, which counts the patients who need attention.
func (o overview) Heading() string {
	var count [nothingNew + 1]int
	for _, r := range o.Rows {
		count[r.group]++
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
