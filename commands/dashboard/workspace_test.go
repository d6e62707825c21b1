package dashboard

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/commands/query"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
	"statnet/test/level"
	"statnet/test/testkit"
	"statnet/test/trends"
)

// TestNoCommandLine checks that errors on a page mention no commands or flags.
func TestNoCommandLine(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	ask := func(f query.Form) error { _, err := f.Ask(now); return err }
	snap := func(from, to time.Duration) error {
		_, err := querier.Snap(now.Add(from), now.Add(to), now)
		return err
	}
	for _, tt := range []struct {
		err               error
		what, cause, next string
	}{
		{ask(query.Form{}), "Statistic: required, e.g. RR variance", "", ""},
		{ask(query.Form{Statistic: "mean", Signal: "rr", Window: "24h", From: "1h"}), "24h and from, to: give the one or the others", "", ""},
		{snap(time.Hour, 2*time.Hour), "lies in the future", "", "enter an earlier start"},
		{snap(-5*time.Minute, 0), "no whole five minutes that can be queried yet", "", "enter an earlier start"},
		{snap(-500*24*time.Hour, 0), "A query covers at most 455 days", "", "choose a shorter period"},
		{failure.New(failure.LedgerUnavailable{Reachable: 1, Verifiers: 3, Quorum: 2}),
			"The ledger is not available", "1 of 3 verifiers reachable, 2 must sign", "check on the Ward page which nodes are offline, then repeat the query"},
		{errors.New("disk full"), "The query could not be run", "disk full", ""},
	} {
		why := explain.Page(tt.err)
		if !strings.HasSuffix(why.What, tt.what) || why.Cause != tt.cause || why.Next != tt.next {
			t.Errorf("%v is said as %+v, want %q, %q, %q", tt.err, why, tt.what, tt.cause, tt.next)
		}
		if all := why.What + why.Cause + why.Next; strings.Contains(all, "--") || strings.Contains(all, "statnet ") {
			t.Errorf("a page says %s", all)
		}
	}
}

// TestErrorsNameTheFormsFields checks the labels by which an error names a field of the form.
func TestErrorsNameTheFormsFields(t *testing.T) {
	form := string(testkit.Read(t, "ask.html"))
	for flag, label := range explain.FormLabels {
		if !strings.Contains(form, "<legend>"+label+"</legend>") {
			t.Errorf("--%s is called %q, and the form has no such field", flag, label)
		}
	}
}

// TestTasks checks that a finished task is shown until the next query, and that the queue is bounded.
func TestTasks(t *testing.T) {
	d := &workspace{queue: make(chan *task, 2)}
	if !d.enqueue(&task{Title: "first"}) || !d.enqueue(&task{Title: "second"}) || d.enqueue(&task{Title: "third"}) {
		t.Error("want room for two queries")
	}
	(<-d.queue).State = answered
	if !d.enqueue(&task{Title: "fourth"}) {
		t.Error("no room after one was answered")
	}
	var titles []string
	for _, task := range d.currentTasks() {
		titles = append(titles, task.Title)
	}
	if got := strings.Join(titles, ", "); got != "fourth, second" {
		t.Errorf("the page has %s", got)
	}
}

// TestFirstAttemptIsNoFailure: the steps stop at the verifiers, and the list shows only the retry.
func TestFirstAttemptIsNoFailure(t *testing.T) {
	level.SkipIfQuick(t)
	steps := task{State: running, Progress: querier.Progress{Stage: querier.Replanning}}.Steps()
	if steps[2].Class != "now" || !strings.HasPrefix(steps[2].Text, "Disclosure control") {
		t.Errorf("steps = %+v, want the verifiers at work", steps)
	}
	s, _ := pagesOf(t, "dr-a")
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	first, retry := keepDay(t, s, now, trends.Ward), keepDay(t, s, now.Add(5*time.Minute), trends.Ward)
	testkit.Write(t, filepath.Join(s.workspace.querier.Dir, "queries", first, "repeated-as"), retry)
	if list, err := s.workspace.listEntries(0, ""); err != nil || len(list) != 1 || list[0].ID != retry {
		t.Errorf("got %d entries, %v; want the retry only", len(list), err)
	}
}
