package dashboard

import (
	"html/template"
	"net/http"
	"slices"

	"statnet/commands/dashboard/web"
	"statnet/roles/querier/report/chart"
	"statnet/roles/querier/report/names"
	"statnet/stat"
)

// todayPage shows a doctor's patients by urgency, on one axis of time.
type todayPage struct {
	web.Frame
	Tasks  []task    // trends that are running or have failed
	List   *overview // nil before the first trend
	Last   *entry    // a later trend that has no result
	Axis   template.HTML
	Groups []group // only those with patients
	Named  []row   // the patients that may be queried, while List is nil
	Left   []departure
	Hatch  template.HTML
	ECG    bool     // some row has a thumbnail
	Names  []string // what is wrong with the files of names, unless List says it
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
		s.pages.Render(w, "today", p)
		return
	}
	s.renderAskPage(w, r.Form, nil, nil)
}

// todayPage returns the page about each patient's newest day. ok is false if there is none and the querier
// may not request one.
func (s *server) todayPage() (p todayPage, ok bool) {
	patients := s.workspace.grantedPatients()
	entries, err := s.workspace.listEntries(0, "")
	if err != nil {
		s.log.Warn("cannot read the stored queries", "err", err)
	}
	list, err := s.workspace.loadToday(entries, patients)
	if err != nil {
		s.log.Warn("cannot read a stored result", "err", err)
	}
	if len(patients)+len(list.Departed) == 0 && !slices.ContainsFunc(entries, entry.hasTrends) {
		return p, false
	}
	if list.day != nil {
		p = todayOf(list)
	}
	p.Frame, p.Left = s.frame("Today"), list.Departed
	if p.List != nil {
		p.Age, p.Every, p.Renew = list.Age(), 60, "/" // so that the age stays true
	}
	files := s.workspace.readNames()
	known := files.All()
	p.addTasks(namesInTasks(known, s.workspace.sharedTasks()))
	concernsToday := func(e entry) bool { return e.isTrend() && !e.isHourOfECG() }
	if i := slices.IndexFunc(entries, concernsToday); i >= 0 && !entries[i].hasTrends() && len(p.Tasks) == 0 {
		p.Last = &entries[i]
	}
	if files.MissesAll(patients) {
		p.Names = []string{names.TableFile + ": the column patient has none of your patients' pseudonyms, such as " + patients[0] + "."}
	}
	if p.List == nil {
		p.Names = append(files.Faults(), p.Names...)
		for _, id := range patients {
			p.Named = append(p.Named, emptyRow(id, known.Of(id)))
		}
	}
	return p, true
}

// renderDay serves an earlier trend.
func (s *server) renderDay(w http.ResponseWriter, e entry) {
	var d *day
	entries, err := s.workspace.listEntries(0, e.ID)
	if err == nil {
		d, err = s.workspace.loadDay(e, entries)
	}
	if err != nil {
		s.renderError(w, http.StatusInternalServerError, "The result cannot be shown", err.Error())
		return
	}
	d.Of = "?of=" + e.ID
	p := todayOf(overviewOf(d))
	p.Frame = s.frame("Results")
	p.Age = d.Age()
	s.pages.Render(w, "today", p)
}

// addTasks adds the unfinished and failed trends, and makes the page refresh while one is open.
func (p *todayPage) addTasks(tasks []task) {
	for _, t := range tasks {
		if t.Statistic == stat.Trend && t.State != answered {
			p.Tasks = append(p.Tasks, t)
		}
		if t.Statistic == stat.Trend && t.isPending() {
			p.Every, p.Renew = 1, "/"
		}
	}
}

func todayOf(list overview) todayPage {
	p := todayPage{List: &list, Hatch: chart.Hatch, Axis: chart.Trend{From: list.From(), To: list.To()}.RowAxis()}
	for g, title := range []string{lookFirst: "Review first", unjudged: "Not assessable", nothingNew: "Nothing new"} {
		this := group{Title: title, Class: []string{"look", "none", "calm"}[g]}
		for _, r := range list.Rows {
			if r.group != g {
				continue
			}
			r.Of = list.Of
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
