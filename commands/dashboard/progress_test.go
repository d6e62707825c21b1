package dashboard

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
	"statnet/test/must"
	"statnet/test/testkit"
)

// location returns the route to which a request is redirected.
func (b *browser) location(method, path string, form url.Values) string {
	b.Helper()
	r := b.request(method, path, form)
	for _, c := range b.cookies {
		r.AddCookie(c)
	}
	answer, err := b.transport.RoundTrip(r)
	must.OK(b, err)
	defer answer.Body.Close()
	must.Equal(b, answer.StatusCode, http.StatusSeeOther)
	return answer.Header.Get("Location")
}

func TestRunQueryLeadsToTheResult(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course", "p-0001 p-0002"))
		w.fails["p-0002"] = errors.New("disk full")
		answered, failed := w.submitTrend("p-0001"), w.submitTrend("p-0002")
		page := w.page(answered)
		wantAll(t, page, "Queued: Events and ECG of p-0001", `id="awaited"`, `data-renew="`+answered+`"`)
		wantNone(t, page, "Run query", "p-0002")

		w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
		w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
		must.Equal(t, w.location(http.MethodGet, answered, nil), "/answers/"+strings.Repeat("0", 64))
		wantAll(t, w.page(w.location(http.MethodGet, failed, nil)), "No result: Events and ECG of p-0002", "disk full", "New query")
		must.Equal(t, w.location(http.MethodGet, failed, nil), "/ask?what=course&whom=patient+p-0002&window=24h")

		time.Sleep(time.Second)
		w.submitTrend("p-0001") // it displaces the finished tasks
		must.Equal(t, w.location(http.MethodGet, answered, nil), "/answers")
	})
}

// submitTrend posts the form for a patient's trend, and returns the address that follows the query.
func (w *answeringWard) submitTrend(patient string) string {
	w.Helper()
	return w.location(http.MethodPost, "/ask", url.Values{"whom": {"patient " + patient}, "what": {"course"}, "window": {"24h"}, "sure": {"yes"}})
}

func TestASecondClickRunsNoSecondQuery(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course", "p-0001 p-0002"))
		first := w.submitTrend("p-0001")
		must.Equal(t, w.submitTrend("p-0001"), first)
		w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
		must.Equal(t, w.submitTrend("p-0001"), first) // the query was quicker than her finger
		must.Equal(t, len(w.s.workspace.queue), 0)

		time.Sleep(time.Second)
		w.submitTrend("p-0001")
		w.submitTrend("p-0002")
		must.Equal(t, len(w.s.workspace.queue), 2)
	})
}

func TestALongQueryShowsItsProgressAndCanBeStopped(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course", "p-0001 p-0002"))
		w.s.workspace.runQuery = func(ctx context.Context, q *querier.Querier, ask querier.Request) (*querier.Result, error) {
			w.requests = append(w.requests, ask)
			q.Progress(querier.Progress{Part: querier.Part{Name: "day", Number: 3, Of: 7}})
			<-ctx.Done()
			return nil, explain.Error(failure.New(failure.Interrupted{}))
		}
		long, queued := w.submitTrend("p-0001"), w.submitTrend("p-0002")
		go func() { _ = w.s.workspace.run(t.Context()) }()
		synctest.Wait()
		wantAll(t, w.page(long), "<b>day 3 of 7</b>", `name="stop" value="1"`)

		must.Equal(t, w.location(http.MethodPost, "/progress", url.Values{"stop": {"2"}}), queued)
		must.Equal(t, w.location(http.MethodPost, "/progress", url.Values{"stop": {"1"}}), long)
		synctest.Wait()
		wantAll(t, w.page(w.location(http.MethodGet, long, nil)), "You stopped the query at day 3 of 7", "You stopped the query before it was sent")
		must.Equal(t, len(w.requests), 1)
	})
}
