package dashboard

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/commands/status"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/report"
	"statnet/roles/querier"
	"statnet/stat"
)

// States of a task.
const (
	waiting  = "waiting"
	running  = "running"
	answered = "answered"
	failed   = "failed"
)

// headings begin what a page says of a task.
var headings = map[string]string{waiting: "Waiting for the one before: ", running: "Running: ", answered: "Answered: ", failed: "No answer: "}

// task is a question that was asked, or an answer that is fetched, since the dashboard began.
type task struct {
	Number    int
	Title     string
	Statistic stat.Statistic
	Asked     time.Time
	State     string
	Progress  querier.Progress
	ID        string       // of the question, once it is known
	Unknown   string       // why the preview could not predict the verdict
	Why       *querier.Why // if it failed
	get       func(context.Context) (*querier.Answer, error)
}

// Heading is what a page says of it.
func (t task) Heading() string { return headings[t.State] + t.Title }

// open reports whether there is still to come something of it.
func (t task) open() bool { return t.State == waiting || t.State == running }

// desk asks one question after the other: a querier follows one copy of the ledger.
type desk struct {
	node     *node.Node
	ledger   *chain.Follower
	querier  *querier.Querier // nil for an operator
	queue    chan *task
	readings readings

	mu      sync.Mutex
	tasks   []*task                        // newest first; guarded by mu
	number  int                            // of the last task; guarded by mu
	courses bool                           // there is an answer about single patients; guarded by mu
	seen    map[record.Hash]*querier.Shown // what a list says of answers; guarded by mu
}

// openDesk opens a copy of the ledger of its own, so that other commands can run beside it.
func openDesk(n *node.Node) (*desk, error) {
	ledger, err := n.FollowerIn("dashboard.db")
	if err != nil {
		return nil, err
	}
	d := &desk{node: n, ledger: ledger, queue: make(chan *task, 32), seen: map[record.Hash]*querier.Shown{}}
	d.readings.path = filepath.Join(n.Config.DataDir, "queries", "read.json")
	if n.Config.Role == config.RoleQuerier {
		d.querier = querier.New(n, ledger)
		d.querier.Followed = true
	}
	return d, nil
}

// run works off the questions until ctx ends.
func (d *desk) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case t := <-d.queue:
			d.do(ctx, t)
		}
	}
}

// stopped explains why the ledger cannot be followed any more.
func (d *desk) stopped(err error) error {
	if !errors.Is(err, chain.ErrFork) {
		return d.node.Explain(err)
	}
	return d.node.Forked(d.ledger, err)
}

// roster is who takes part and what the policy allows, as the ledger has it now.
func (d *desk) roster() (cluster *config.Cluster, patches status.Sources) {
	cluster = d.node.Cluster
	d.ledger.View(func(s *fsm.State) {
		if s.Size() > 0 {
			cluster, patches = s.Cluster(), status.SourcesOf(s)
		}
	})
	return cluster, patches
}

// named are the patients whose day the doctor may ask about in one question.
func (d *desk) named() []string {
	cluster, _ := d.roster()
	return named(cluster, d.querier.ID)
}

// aboutPatients reports whether there is a page about a doctor's own patients.
func (d *desk) aboutPatients() bool {
	if d.querier == nil {
		return false
	}
	may := len(d.named()) > 0
	d.mu.Lock()
	defer d.mu.Unlock()
	return may || d.courses
}

// ask puts a question to the others; false if too many wait. What has ended before goes
// off the page: it is in the list of answers.
func (d *desk) ask(t *task) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	t.Number, t.Asked, t.State = d.number+1, time.Now(), waiting
	select {
	case d.queue <- t:
		d.number++
		d.tasks = slices.Insert(slices.DeleteFunc(d.tasks, func(t *task) bool { return !t.open() }), 0, t)
		return true
	default:
		return false
	}
}

// preview predicts the verdict on a query. The desk's querier may be asking
// another one meanwhile.
func (d *desk) preview(ctx context.Context, ask querier.Ask) (*querier.Forecast, error) {
	q := querier.New(d.node, d.ledger)
	q.Verifiers = d.querier.Verifiers
	return q.Preview(ctx, ask)
}

// readable is the id of a question if its answer can be read here, else "".
func (d *desk) readable(id string) string {
	if k, err := d.querier.Find(id); err != nil || d.shown(k) == nil {
		return ""
	}
	return id
}

func (d *desk) do(ctx context.Context, t *task) {
	set := func(change func()) {
		d.mu.Lock()
		defer d.mu.Unlock()
		change()
	}
	set(func() { t.State = running })
	d.querier.Progress = func(p querier.Progress) {
		set(func() { t.Progress, t.ID = p, fmt.Sprintf("%x", p.QueryID) })
	}
	a, err := t.get(ctx)
	set(func() {
		if err == nil {
			t.State, t.ID = answered, fmt.Sprintf("%x", a.Query.ID)
			return
		}
		t.State, t.Why = failed, whyOf(err)
	})
}

// instead of a command that an error proposes: nothing can be typed on a page.
var instead = map[cli.Code]string{
	cli.NotAuthorised: "ask an operator for leave to ask this",
	cli.Refused:       "ask something else that is offered here",
	cli.Unavailable:   "see under Ward what is away, and ask again",
	cli.Interrupted:   "fetch its answer under Answers",
}

// whyOf is an error for somebody who has seen no command line.
func whyOf(err error) *querier.Why {
	var known *cli.Error
	if !errors.As(err, &known) {
		return &querier.Why{What: "The question could not be asked", Cause: err.Error()}
	}
	why := querier.WhyOf(known)
	if known.Code == cli.Usage {
		why.Cause, why.Next = "", ""
	} else if strings.Contains(why.Next, "statnet ") {
		why.Next = instead[known.Code]
	}
	return why
}

// now is a copy of the tasks.
func (d *desk) now() (out []task) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, t := range d.tasks {
		out = append(out, *t)
	}
	return out
}

// shown is what a list says of an answer; nil if nobody has looked yet. Of hundreds of
// answers only the new ones are read.
func (d *desk) shown(k querier.Kept) *querier.Shown {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s := d.seen[k.ID]; s != nil {
		return s
	}
	s, err := d.querier.Shown(k)
	if err != nil {
		return nil
	}
	if len(s.Courses) > 0 {
		d.courses = true
		s.Page, s.Courses = summaryOf(s), nil
	}
	if p := s.Page; p != nil && !p.Stopped() { // the others may still get an answer
		d.seen[k.ID] = &querier.Shown{From: s.From, To: s.To, Page: &report.Page{Whom: p.Whom, Partial: p.Partial, Handling: p.Handling, Badge: p.Badge, Finding: p.Finding, Figures: p.Figures}}
	}
	return &s
}
