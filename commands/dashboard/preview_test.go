package dashboard

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"statnet/roles/querier"
	"statnet/test/testkit"
)

// TestProposal: a doctor reads what would be missing before anybody is asked, and her yes asks the
// same question.
func TestProposal(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		typed := url.Values{"whom": {"cohort all"}, "window": {"other"}, "from": {`"><b>`}, "what": {"mean"}, "sure": {"yes"}}
		w := httptest.NewRecorder()
		s.askPage(w, typed, nil, &proposal{&querier.Forecast{Partial: &querier.Shortfall{Title: "Partial result: covers 16 h."}, LeftOut: &querier.LeftOut{Text: "Left out: 2 patients."}}, "/ask", typed, "1f3a"})
		for _, want := range []string{"<b>Partial result: covers 16 h.</b>", " Left out: 2 patients.", `action="/ask"`,
			`name="sure" value="yes"`, `name="whom" value="cohort all"`, `name="from" value="&#34;&gt;&lt;b&gt;"`, `href="/answers/1f3a"`} {
			if !strings.Contains(w.Body.String(), want) {
				t.Errorf("the page lacks %s:\n%s", want, w.Body)
			}
		}
		typed.Set("window", "24h")
		if code, text := b.post("/ask", typed); code != http.StatusSeeOther || len(s.desk.now()) != 1 {
			t.Errorf("her yes: %d %s", code, text)
		}
	})
}

// TestPreviewSaysThatItCannotKnow: no verifier runs here. The query is sent, and the page says why
// there was no verdict.
func TestPreviewSaysThatItCannotKnow(t *testing.T) {
	s, b := entered(t, "dr-a")
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // as if the preview had timed out
	w := httptest.NewRecorder()
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/ask", nil)
	r.PostForm = url.Values{"whom": {"cohort all"}, "window": {"24h"}, "what": {"mean"}}
	s.ask(w, r)
	if page := b.page("/ask"); w.Code != http.StatusSeeOther || !strings.Contains(page, "could not be known in advance: the ledger is not available") {
		t.Errorf("status %d, page %s", w.Code, page)
	}
}
