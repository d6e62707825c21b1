package dashboard

import (
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"statnet/commands/dashboard/web"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/stat"
)

var queueIsFull = explain.Text{What: "Too many queries are waiting", Next: "try again when some have finished"}

// queueTask queues a task and reports whether the queue had room. If not, it has responded.
func (s *server) queueTask(w http.ResponseWriter, r *http.Request, t *task) bool {
	t.action, t.typed = r.URL.Path, maps.Clone(r.PostForm)
	t.typed.Del("sure")
	if !s.workspace.enqueue(t) {
		s.renderAskPage(w, r.PostForm, &queueIsFull, nil)
		return false
	}
	return true
}

// queueAndFollow queues a task and redirects to the page that shows its progress and then its result.
func (s *server) queueAndFollow(w http.ResponseWriter, r *http.Request, t *task) {
	if s.queueTask(w, r, t) {
		http.Redirect(w, r, followAddress(t.Number), http.StatusSeeOther)
	}
}

// followAddress returns the address at which [server.serveAsk] follows the task with a number.
func followAddress(number int) string { return "/ask?query=" + strconv.Itoa(number) }

// serveAsk serves the form, or the progress of the task that the address names. When that task has
// ended, it leads to the result, or to the form with its entries, which says why there is none.
func (s *server) serveAsk(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("query") == "" {
		s.renderAskPage(w, r.Form, nil, nil)
		return
	}
	switch t, ok := s.workspace.findTask(r.FormValue("query")); {
	case !ok:
		http.Redirect(w, r, "/answers", http.StatusSeeOther)
	case t.State == answered:
		http.Redirect(w, r, t.Address(), http.StatusSeeOther)
	case t.State == failed:
		http.Redirect(w, r, strings.TrimSuffix("/ask?"+t.typed.Encode(), "?"), http.StatusSeeOther)
	default:
		p := askPage{Frame: s.frame("Query"), Tasks: namesInTasks(s.workspace.knownNames(), []task{t})}
		p.Title, p.Every, p.Renew = t.Heading(), 1, followAddress(t.Number)
		s.pages.Render(w, "awaited", p)
	}
}

// stopTask stops the task that the form names, and leads to the page that follows it.
func (s *server) stopTask(w http.ResponseWriter, r *http.Request) {
	t, ok := s.workspace.findTask(r.PostFormValue("stop"))
	address := followAddress(t.Number)
	switch {
	case t.patient != "":
		address = progressAddress(t.patient, t.Number, "")
	case t.window != span{}:
		address = "/"
	}
	if ok {
		s.workspace.stop(t.Number)
	}
	http.Redirect(w, r, address, http.StatusSeeOther)
}

// findTask returns the task with a number. ok is false if a later query has displaced it.
func (d *workspace) findTask(number string) (t task, ok bool) {
	for _, t := range d.currentTasks() {
		if strconv.Itoa(t.Number) == number {
			return t, true
		}
	}
	return t, false
}

type step struct {
	Class, Title, Text string
	Icon               template.HTML
}

// Since returns the time of day at which the task was queued.
func (t task) Since() string { return t.Asked.Format("15:04:05") }

// Steps returns the steps of a running query with their states, or nil once it has ended.
func (t task) Steps() []step {
	if !t.isPending() {
		return nil
	}
	p := t.Progress
	steps := []step{
		{Title: "Query logged", Text: "Your query is signed and recorded in the ledger."},
		{Title: "Gateways encrypt", Text: "Each gateway encrypts the sums of its own patients."},
		{Title: "Verifiers check", Text: "They check each gateway’s answer before anything is decrypted."},
		{Title: "Servers re-encrypt", Text: "They re-encrypt the total for you without seeing it."},
		{Title: "You decrypt", Text: "This computer verifies the result and decrypts it."},
	}
	if p.Added > 0 {
		steps[1].Text = fmt.Sprintf("%d of %d have answered.", p.Added, p.Asked)
	}
	if p.Stage == querier.Replanning {
		steps[2].Text = "Disclosure control decides which data must be suppressed."
	}
	done := map[querier.Stage]int{querier.Registered: 1, querier.Answering: 1, querier.Replanning: 2, querier.Decrypting: 3, querier.Closed: 4}[p.Stage]
	if t.Statistic == stat.Trend { // a trend is not aggregated
		steps[1] = step{Title: "Gateways encrypt", Text: "Each gateway encrypts its patients’ trends for you alone."}
		steps = slices.Delete(steps, 3, 4)
		done = min(done, 3)
	}
	for i := range steps {
		switch {
		case i < done:
			steps[i].Class, steps[i].Icon = "done", web.Icon("ok")
		case i == done:
			steps[i].Class, steps[i].Icon = "now", web.Icon("now")
		default:
			steps[i].Class, steps[i].Icon = "todo", web.Icon("todo")
		}
	}
	return steps
}

// serveProgress serves the part of a page that the script refreshes.
func (s *server) serveProgress(w http.ResponseWriter, _ *http.Request) {
	s.pages.Render(w, "progress", s.tasksPage())
}

// tasksPage returns a page with the current tasks, titled after the newest.
func (s *server) tasksPage() askPage {
	tasks := s.workspace.sharedTasks()
	p := askPage{Frame: s.frame("Query"), Tasks: namesInTasks(s.workspace.knownNames(), tasks)}
	if len(tasks) > 0 {
		p.Title = tasks[0].Heading()
	}
	if slices.ContainsFunc(tasks, task.isPending) {
		p.Every, p.Renew = 1, "/progress"
	}
	return p
}
