package dashboard

import (
	"cmp"
	"context"
	"html/template"
	"net/http"
	"slices"
	"time"

	"statnet/commands/dashboard/web"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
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

// recentWindow is a window that ends now. Value stands for it in a form.
type recentWindow struct {
	Value, Title string
	length       time.Duration
}

// todayWindows are the windows that the pages offer, the shortest first.
var todayWindows = []recentWindow{{"24h", "24 hours", 24 * time.Hour}, {"72h", "3 days", 72 * time.Hour}, {"168h", "7 days", 168 * time.Hour}}

func (w recentWindow) endingNow() (from, to time.Time) {
	return querier.WindowEndingNow(w.length, time.Now())
}

// queryToday queries a recent window of all patients whose trends the querier may see, with one query for each
// rule of the policy that this needs, and then those who have left within it.
func (s *server) queryToday(w http.ResponseWriter, r *http.Request) {
	wanted := cmp.Or(r.PostFormValue("window"), todayWindows[0].Value)
	i := slices.IndexFunc(todayWindows, func(w recentWindow) bool { return w.Value == wanted })
	if i < 0 {
		s.renderError(w, http.StatusUnprocessableEntity, "Today offers no such period", "Go back and reload the page.")
		return
	}
	window := todayWindows[i]
	from, to := window.endingNow()
	groups := querier.DividePatients(s.workspace.roster(), s.workspace.querier.ID, true)
	departed := s.workspace.requestDepartures(from)
	if len(groups)+len(departed) == 0 { // the querier says which right is missing
		groups = []querier.TrendGroup{{Spec: stat.Spec{Statistic: stat.Trend, Signal: stat.RR}}}
	}
	var requests []querier.Request
	for _, g := range groups {
		requests = append(requests, querier.Request{Spec: g.Spec, Patients: g.Patients, From: from, To: to, MinCohort: 1, Timeout: querier.TrendTimeout(window.length)})
	}
	requests = append(requests, departed...)
	t := &task{Title: "the last " + window.Title + " of " + cli.Count(len(querier.PatientsOf(groups))+len(departed), "patient"), Statistic: stat.Trend, window: span{from.Unix(), to.Unix()}}
	t.get = func(ctx context.Context) (*querier.Result, error) {
		last, failed, err := s.workspace.runAll(ctx, requests)
		s.workspace.update(func() {
			if t.failed = failed; len(failed) > 0 {
				t.Title = "the last " + window.Title + " of " + describeSubject("", failed)
			}
		})
		return last, err
	}
	if s.queueTask(w, r, t) {
		http.Redirect(w, r, "/", http.StatusSeeOther)
	}
}

// requestDepartures returns a query for each patient who has left since a time, unless her row
// already shows that period. Each has her own, so that a refusal costs the others nothing.
func (d *workspace) requestDepartures(since time.Time) (requests []querier.Request) {
	entries, err := d.listEntries(0, "")
	if err != nil {
		d.node.Log.Warn("cannot read the stored queries", "err", err)
	}
	now := time.Now()
	for _, p := range d.findDepartures(entries, since) {
		if !p.MayQuery || p.Unseen() == "" {
			continue
		}
		from, to := lastPeriod(since, p.left, now)
		spec := stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: mayECG(d.roster(), d.querier.ID, p.Row.Patient)}
		request := querier.Request{Spec: spec, Patients: []string{p.Row.Patient}, From: from, To: to, MinCohort: 1, Timeout: querier.TrendTimeout(to.Sub(from))}
		requests = append(requests, request.Widen(now))
	}
	return requests
}

// runAll runs queries in turn. It returns the last result, the patients without a result, and the first error.
// A query that fails does not stop the others, unless they would wait for the ledger in vain.
func (d *workspace) runAll(ctx context.Context, requests []querier.Request) (last *querier.Result, failed []string, first error) {
	var err error
	for _, request := range requests {
		if _, noLedger := explain.KindOf(err).(failure.LedgerUnavailable); !noLedger {
			last, err = d.runQuery(ctx, d.querier, request)
		}
		if err != nil {
			failed, first = append(failed, request.Patients...), cmp.Or(first, err)
		}
	}
	slices.SortFunc(failed, web.CompareNatural)
	return last, failed, first
}
