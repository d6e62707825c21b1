package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/commands/query"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/roles/querier"
	"statnet/stat"
)

// choice is one of a group of radio buttons. Says is what it adds to the question that is
// spelled out.
type choice struct {
	ID, Value, Title, Text, Says string
	Checked                      bool
}

// form is what one person may ask.
type form struct {
	Cohorts, Patients, Times, What []choice
	Purpose                        string
	Fewest                         int    // patients behind an answer about a cohort
	Care                           string // what not to do with answers about a small group
}

// known are the statistics that most questions are about; others are offered where the
// policy leaves these out.
var known = []choice{
	{Value: string(stat.Arrhythmia), Text: "how much of it was irregular? pauses, heart rate, SDNN"},
	{Value: string(stat.Profile), Text: "heart rate, day and night; of one patient irregular times, too"},
	{Value: string(stat.Summary), Text: "fastest, slowest and everything between"},
}

func formOf(c *config.Cluster, id string) form {
	var f form
	var statistics, purposes []string
	for _, r := range c.Rules(id) {
		for _, cohort := range r.Cohorts {
			if h, ok := c.Cohort(cohort); ok && !has(f.Cohorts, "cohort "+cohort) {
				f.Cohorts = append(f.Cohorts, choice{Value: "cohort " + cohort, Title: nameOf(cohort) + " together", Says: strings.ToLower(nameOf(cohort)[:1]) + nameOf(cohort)[1:],
					Text: cohortHint(c, id, h)})
			}
			f.Fewest = max(f.Fewest, r.MinCohort)
			f.Care = cmp.Or(f.Care, careWith(c, id, cohort, r.MinCohort))
		}
		for _, p := range r.Patients {
			if !has(f.Patients, "patient "+p) {
				f.Patients = append(f.Patients, choice{Value: "patient " + p, Title: p, Says: "patient " + p})
			}
		}
		statistics, purposes = append(statistics, r.Statistics...), append(purposes, r.Purpose)
	}
	slices.SortFunc(f.Patients, func(a, b choice) int { return inOrder(a.Title, b.Title) })
	f.What = whatOf(statistics)
	f.Purpose = map[string]string{"clinical": "For treatment", "research": "For research"}[cmp.Or(append(purposes, "")...)]
	for _, t := range [][2]string{{"24h", "24 hours"}, {"72h", "3 days"}, {"168h", "7 days"}} {
		f.Times = append(f.Times, choice{Value: t[0], Title: "Last " + t[1], Says: "over the last " + t[1]})
	}
	return f
}

// cohortHint describes a cohort to a querier who is about to choose it.
func cohortHint(c *config.Cluster, id string, cohort *config.Cohort) string {
	if countUnnamed(c, id, cohort) == 0 {
		return cli.Count(len(cohort.Patients), "patient") + ", all of whom you may name"
	}
	return cli.Count(len(cohort.Patients), "patient") + "; nobody is singled out"
}

// countUnnamed returns how many patients of a cohort no rule lets the querier name.
func countUnnamed(c *config.Cluster, id string, cohort *config.Cohort) (n int) {
	for _, p := range cohort.Patients {
		if !slices.ContainsFunc(c.Rules(id), func(r config.Rule) bool { return slices.Contains(r.Patients, p) }) {
			n++
		}
	}
	return n
}

// careWith warns who may ask about some of a small group by name: from answers that others got she
// could subtract these. No rule stops that.
func careWith(c *config.Cluster, id, cohort string, least int) string {
	h, _ := c.Cohort(cohort)
	others := countUnnamed(c, id, h)
	if others == len(h.Patients) || others == 0 || others >= 2*least {
		return ""
	}
	return fmt.Sprintf("You may ask about all but %s of %s by name. Do not subtract what you know of these from an answer that another doctor got: that would give the others away.", cli.Count(others, "patient"), cohort)
}

func has(list []choice, value string) bool {
	return slices.ContainsFunc(list, func(c choice) bool { return c.Value == value })
}

var number = regexp.MustCompile(`\d+`)

// inOrder compares names as people sort them: p-2 before p-10.
func inOrder(a, b string) int {
	wide := func(name string) string {
		return number.ReplaceAllStringFunc(name, func(digits string) string { return fmt.Sprintf("%20s", digits) })
	}
	return strings.Compare(wide(a), wide(b))
}

// nameOf is a cohort's name as a title: "all" is everybody.
func nameOf(cohort string) string {
	if cohort == "all" {
		return "All patients"
	}
	return report.Capitalise(cohort)
}

// whatOf are the statistics that may be asked for, of intervals.
func whatOf(statistics []string) (out []choice) {
	for _, c := range known {
		if fsm.Covers(config.Rule{Statistics: statistics}, stat.Question{Statistic: stat.Statistic(c.Value)}) {
			out = append(out, c)
		}
	}
	if len(out) < len(known) {
		for _, s := range config.Statistics() {
			if slices.Contains(statistics, s) && !has(out, s) && s != string(stat.Quantile) && s != string(stat.Course) {
				out = append(out, choice{Value: s})
			}
		}
	}
	for i, c := range out {
		out[i].Title = report.NameOf(stat.Statistic(c.Value), stat.RR)
		out[i].Says = out[i].Title
	}
	return out
}

// mark numbers the choices of each group and checks the first of each, or what was chosen.
func (f *form) mark(chosen url.Values) {
	for _, g := range []struct {
		name  string
		lists [][]choice
	}{{"whom", [][]choice{f.Cohorts, f.Patients}}, {"window", [][]choice{f.Times}}, {"what", [][]choice{f.What}}} {
		n, want := 0, chosen.Get(g.name)
		for _, list := range g.lists {
			for i := range list {
				list[i].ID = fmt.Sprintf("%s%d", g.name, n)
				list[i].Checked = want == list[i].Value || want == "" && n == 0
				n++
			}
		}
	}
}

// spell is the style that shows the words of what is chosen: it works without a script.
func (f *form) spell() string {
	var rules []string
	for _, c := range slices.Concat(f.Cohorts, f.Patients, f.Times, f.What, []choice{{ID: "other"}}) {
		rules = append(rules, fmt.Sprintf("form:has(#%s:checked) .%s", c.ID, c.ID))
	}
	return strings.Join(rules, ",") + "{display:inline}@supports not selector(:has(*)){.say{display:none}}"
}

type askPage struct {
	frame
	Form  form
	Typed url.Values
	Wrong *querier.Why // what is wrong with Typed
	Left  *proposal    // what its answer would leave out
	Tasks []task
	Due   []entry
}

// proposal is a question that waits for a yes, as its answer would not be about all.
type proposal struct {
	*querier.Forecast
	Action  string     // where its form goes
	Typed   url.Values // with the yes
	Earlier string     // her answer that has most of it; "" if little is missing
}

func (s *server) askPage(w http.ResponseWriter, typed url.Values, wrong *querier.Why, left *proposal) {
	cluster, _ := s.desk.roster()
	p := s.tasksPage()
	p.Form, p.Typed, p.Wrong, p.Left = formOf(cluster, s.desk.querier.ID), typed, wrong, left
	if p.Today { // single patients have pages of their own, which lead here
		p.Form.Patients = slices.DeleteFunc(p.Form.Patients, func(c choice) bool { return c.Value != typed.Get("whom") })
	}
	p.Form.mark(typed)
	entries, err := s.desk.entries()
	if err != nil {
		s.log.Warn("earlier questions not read", "err", err)
	}
	p.Due = due(entries, time.Now())
	if wrong != nil {
		w.WriteHeader(http.StatusUnprocessableEntity)
	}
	s.render(w, "ask", p)
}

// typedForm reads what the page sent as the command line reads its flags.
func typedForm(v url.Values) query.Form {
	f := query.Form{Statistic: v.Get("what"), Signal: string(stat.RR), Window: v.Get("window")}
	kind, id, _ := strings.Cut(v.Get("whom"), " ")
	if kind == "patient" {
		f.Patient = id
	} else {
		f.Cohort = id
	}
	if f.Window == "other" {
		f.Window, f.From, f.To = "", strings.TrimSpace(v.Get("from")), strings.TrimSpace(v.Get("to"))
	}
	return f
}

func (s *server) ask(w http.ResponseWriter, r *http.Request) {
	now := time.Now().Truncate(time.Second)
	f := typedForm(r.PostForm)
	question, err := f.Ask(now)
	if err != nil {
		s.askPage(w, r.PostForm, whyOf(err), nil)
		return
	}
	s.propose(w, r, report.NameOf(question.Question.Statistic, stat.RR)+" of "+whomOf(f.Cohort, question.Patients), s.desk.querier.ByHour(question))
}

// previewTimeout bounds the wait for what an answer would leave out.
const previewTimeout = 3 * time.Second

// propose asks a question. If the result would be partial or refused, the querier sees that first
// and decides. If that cannot be predicted, the page says so while the query runs.
func (s *server) propose(w http.ResponseWriter, r *http.Request, title string, question querier.Ask) {
	t := &task{Title: title, Statistic: question.Question.Statistic, get: func(ctx context.Context) (*querier.Answer, error) { return s.desk.querier.Answer(ctx, question) }}
	if r.PostForm.Get("sure") != "" {
		s.send(w, r, t)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), previewTimeout)
	defer cancel()
	switch forecast, err := s.desk.preview(ctx, question); {
	case err != nil && forecast.Unknown == "":
		s.askPage(w, r.PostForm, whyOf(err), nil)
	case forecast.Partial != nil:
		p := &proposal{Forecast: forecast, Action: r.URL.Path, Typed: maps.Clone(r.PostForm)}
		p.Typed.Set("sure", "yes")
		if forecast.LeftOut != nil {
			p.Earlier = s.desk.readable(forecast.LeftOut.Open())
		}
		s.askPage(w, r.PostForm, nil, p)
	default:
		t.Unknown = forecast.Unknown
		s.send(w, r, t)
	}
}

// send puts a question to the others and shows how it goes.
func (s *server) send(w http.ResponseWriter, r *http.Request, t *task) {
	if !s.desk.ask(t) {
		s.askPage(w, r.PostForm, &querier.Why{What: "Too many questions wait already", Next: "ask again when some are answered"}, nil)
		return
	}
	page := "/ask"
	if t.Statistic == stat.Course {
		page = "/" // her patients
	}
	http.Redirect(w, r, page, http.StatusSeeOther)
}

type step struct {
	Class, Title, Text string
	Icon               template.HTML
}

// Since is when it was asked.
func (t task) Since() string { return t.Asked.Format("15:04:05") }

// Steps are the way of a question that runs, as its asker sees it.
func (t task) Steps() []step {
	if !t.open() {
		return nil
	}
	p := t.Progress
	steps := []step{
		{Title: "Written down", Text: "Your question is signed and in the ledger."},
		{Title: "Gateways encrypt", Text: "Each adds up its own patients’ heartbeats."},
		{Title: "Verifiers check", Text: "Every answer, before anything is opened."},
		{Title: "Servers add", Text: "They add what they cannot read."},
		{Title: "You open", Text: "This computer checks all of it again."},
	}
	if p.Added > 0 {
		steps[1].Text = fmt.Sprintf("%d of %d have answered.", p.Added, p.Asked)
	}
	if p.Stage == querier.Replanning {
		steps[2].Text = "Disclosure control decides what the result must leave out."
	}
	done := map[querier.Stage]int{querier.Registered: 1, querier.Answering: 1, querier.Replanning: 2, querier.Opening: 3, querier.Closed: 4}[p.Stage]
	if t.Statistic == stat.Course { // nothing is added
		steps[1] = step{Title: "Gateways seal", Text: "Each its own patients’ day, for you alone."}
		steps = slices.Delete(steps, 3, 4)
		done = min(done, 3)
	}
	for i := range steps {
		switch {
		case i < done:
			steps[i].Class, steps[i].Icon = "done", icon("ok")
		case i == done:
			steps[i].Class, steps[i].Icon = "now", icon("now")
		default:
			steps[i].Class, steps[i].Icon = "todo", icon("todo")
		}
	}
	return steps
}

// words is the style that spells the question out: what may be asked decides it.
func (s *server) words(w http.ResponseWriter, _ *http.Request) {
	cluster, _ := s.desk.roster()
	f := formOf(cluster, s.desk.querier.ID)
	f.mark(nil)
	w.Header().Set("Content-Type", "text/css; charset=utf-8")
	_, _ = w.Write([]byte(f.spell()))
}

// progress is the part of a page that changes by itself.
func (s *server) progress(w http.ResponseWriter, _ *http.Request) {
	s.render(w, "progress", s.tasksPage())
}

// tasksPage is a page about the newest question.
func (s *server) tasksPage() askPage {
	tasks := s.desk.now()
	p := askPage{frame: s.frame("Ask"), Tasks: tasks}
	if len(tasks) > 0 {
		p.Title = tasks[0].Heading()
	}
	if slices.ContainsFunc(tasks, task.open) {
		p.Every, p.Renew = 1, "/progress"
	}
	return p
}
