package dashboard

import (
	"context"
	"html/template"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"statnet/commands/query"
	"statnet/commands/query/explain"
	"statnet/commands/query/outcome"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/internal/report/chart"
	"statnet/roles/querier"
	"statnet/stat"
)

// todayPage shows a doctor's patients by urgency, on one axis of time.
type todayPage struct {
	frame
	Tasks  []task // courses that are running or have failed
	Day    *day   // nil before the first course
	Last   *entry // a later course that has no result
	Axis   template.HTML
	Groups []group   // only those with patients
	Named  []patient // the patients that may be queried, while Day is nil
	Hatch  template.HTML
	ECG    bool   // some row has a thumbnail
	Names  string // what is wrong with names.csv, unless Day says it
	Folder string // where names.csv is missing; else ""
}

// group is the patients of one level of urgency.
type group struct {
	Title, Class string
	NotSought    string // what was not looked for in its patients; a row says where that differs
	Rows         []row
}

// serveStart serves the start page: Today if it exists, and otherwise the query form.
func (s *server) serveStart(w http.ResponseWriter, r *http.Request) {
	if p, ok := s.todayPage(); ok {
		s.render(w, "today", p)
		return
	}
	s.renderAskPage(w, r.Form, nil, nil)
}

// todayPage returns the page about the newest course. ok is false if there is none and the querier
// may not request one.
func (s *server) todayPage() (p todayPage, ok bool) {
	patients := s.desk.nameablePatients()
	entries, err := s.desk.listEntries()
	if err != nil {
		s.log.Warn("cannot read the stored queries", "err", err)
	}
	newest, asked := newestDay(entries, patients)
	if len(patients) == 0 && !asked {
		return p, false
	}
	if asked {
		d, err := s.desk.loadDay(newest, entries)
		if err == nil {
			if d.Later, err = s.desk.laterFindings(d, entries); err != nil {
				d.Trouble = append(d.Trouble, "A later trend with an urgent finding cannot be read. Repeat the query.")
			}
			p = todayOf(&d)
		}
		if err != nil {
			s.log.Warn("cannot read a stored result", "err", err)
		}
	}
	p.frame = s.frame("Today")
	if p.Day != nil {
		p.Age, p.Every, p.Renew = p.Day.Age(), 60, "/" // so that the age stays true
	}
	p.addTasks(s.desk.knownNames().inTasks(s.desk.currentTasks()))
	if i := slices.IndexFunc(entries, entry.isCourse); i >= 0 && (p.Day == nil || entries[i].ID != newest.ID) && !entries[i].hasCourses() && len(p.Tasks) == 0 {
		p.Last = &entries[i]
	}
	known, err := readNames(filepath.Join(s.desk.querier.Dir, namesFile))
	switch {
	case err != nil && p.Day == nil:
		p.Names = namesFile + ": " + err.Error() + "."
	case err != nil:
	case known == nil:
		p.Folder = s.desk.querier.Dir
	case len(known) > 0 && len(patients) > 0 && !known.listsAny(patients):
		p.Names = namesFile + ": the column patient has none of your patients' pseudonyms, such as " + patients[0] + "."
	}
	if p.Day == nil {
		for _, id := range patients {
			p.Named = append(p.Named, patient{person: known.of(id), Holter: report.Holter{PatientCourse: stat.PatientCourse{Patient: id}, To: time.Now()}})
		}
	}
	return p, true
}

// renderDay serves an earlier course.
func (s *server) renderDay(w http.ResponseWriter, e entry) {
	var d day
	entries, err := s.desk.listEntries()
	if err == nil {
		d, err = s.desk.loadDay(e, entries)
	}
	if err != nil {
		s.renderError(w, http.StatusInternalServerError, "The result cannot be shown", err.Error())
		return
	}
	d.Of = "?of=" + e.ID
	p := todayOf(&d)
	p.frame = s.frame("Results")
	p.Age = d.Age()
	s.render(w, "today", p)
}

// addTasks adds the unfinished and failed courses, and makes the page refresh while one is open.
func (p *todayPage) addTasks(tasks []task) {
	for _, t := range tasks {
		if t.Statistic == stat.Course && t.State != answered {
			p.Tasks = append(p.Tasks, t)
		}
		if t.Statistic == stat.Course && t.isPending() {
			p.Every, p.Renew = 1, "/"
		}
	}
}

func todayOf(d *day) todayPage {
	page := d.known.inPage(d.Page()) // a patient's own page may be printed, so only the list names others
	d.Shown.Page = &page
	p := todayPage{Day: d, Hatch: chart.Hatch, Axis: chart.Course{From: d.From(), To: d.To()}.RowAxis()}
	for g, title := range []string{lookFirst: "Review first", unjudged: "Not assessable", nothingNew: "Nothing new"} {
		this := group{Title: title, Class: []string{"look", "none", "calm"}[g]}
		for _, r := range d.Patients {
			if r.group != g {
				continue
			}
			r.Of = d.Of
			this.Rows, p.ECG = append(this.Rows, r), p.ECG || r.ECG != ""
		}
		if g == nothingNew {
			this.stateLimits()
		}
		if this.Rows != nil {
			p.Groups = append(p.Groups, this)
		}
	}
	return p
}

// stateLimits says what was not looked for: once for the group what holds for most of its patients,
// and in the rows of the others.
func (g *group) stateLimits() {
	patients := map[string]int{}
	for _, r := range g.Rows {
		if patients[r.Finding.NotSought]++; patients[r.Finding.NotSought] > patients[g.NotSought] {
			g.NotSought = r.Finding.NotSought
		}
	}
	for i, r := range g.Rows {
		if r.Finding.NotSought != g.NotSought {
			g.Rows[i].NotSought = r.Finding.NotSought
		}
	}
}

// dayTimeout is short, because a course is not aggregated and should not wait for an unresponsive
// gateway.
const dayTimeout = 20 * time.Second

// queryLastDay queries the last 24 hours of all patients whom the querier may name in one course.
func (s *server) queryLastDay(w http.ResponseWriter, r *http.Request) {
	cluster := s.desk.roster()
	patients := nameablePatients(cluster, s.desk.querier.ID)
	request, err := query.Form{Statistic: string(stat.Mean), Signal: string(stat.RR), Window: "24h"}.Ask(time.Now().Truncate(time.Second))
	if err != nil {
		s.renderAskPage(w, nil, explain.Page(err), nil)
		return
	}
	request.Spec, request.Patients, request.Timeout = stat.Spec{Statistic: stat.Course, Signal: stat.RR, ECG: mayECG(cluster, s.desk.querier.ID, patients)}, patients, dayTimeout
	s.queueTask(w, r, &task{Title: "the last 24 hours of " + cli.Count(len(patients), "patient"), Statistic: stat.Course,
		get: func(ctx context.Context) (*querier.Result, error) { return outcome.Run(ctx, s.desk.querier, request) }})
}
