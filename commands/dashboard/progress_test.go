package dashboard

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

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
		submit := func(patient string) string {
			return w.location(http.MethodPost, "/ask", url.Values{"whom": {"patient " + patient}, "what": {"course"}, "window": {"24h"}, "sure": {"yes"}})
		}
		answered, failed := submit("p-0001"), submit("p-0002")
		page := w.page(answered)
		wantAll(t, page, "Queued: Events and ECG of p-0001", `id="awaited"`, `data-renew="`+answered+`"`)
		wantNone(t, page, "<form", "p-0002")

		w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
		w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
		must.Equal(t, w.location(http.MethodGet, answered, nil), "/answers/"+strings.Repeat("0", 64))
		wantAll(t, w.page(w.location(http.MethodGet, failed, nil)), "No result: Events and ECG of p-0002", "disk full", "New query")

		submit("p-0001") // it displaces the finished tasks
		must.Equal(t, w.location(http.MethodGet, answered, nil), "/answers")
	})
}
