package dashboard

import (
	"context"
	"html"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestOneBrowser checks that signing in needs the address, which admits one browser once.
func TestOneBrowser(t *testing.T) {
	s, told := pagesOf(t, "dr-a")
	site := "http://" + s.host
	first, second := &browser{T: t, site: site}, &browser{T: t, site: site}
	entrance := strings.TrimPrefix(s.entrance(), site)
	if code, _ := second.get("/enter/" + strings.Repeat("A", 26)); code != http.StatusForbidden {
		t.Errorf("a guessed address: %d", code)
	}
	if code, _ := first.get(entrance); code != http.StatusSeeOther {
		t.Fatalf("the address: %d", code)
	}
	if code, text := first.get("/ask"); code != http.StatusOK || !strings.Contains(text, "<h1>New query</h1>") {
		t.Errorf("the first browser sees %d %s", code, text)
	}
	for _, address := range []string{entrance, "/", "/answers", "/ward", "/progress"} {
		if code, text := second.get(address); code != http.StatusForbidden || strings.Contains(text, "p-0001") {
			t.Errorf("another browser at %s: %d %s", address, code, text)
		}
	}
	// The first browser was closed and lost its cookie. The new address is printed once in the
	// terminal, and appears on no page.
	if <-told != site+entrance || len(told) != 1 {
		t.Fatalf("%d more addresses were told, want one", len(told))
	}
	again := strings.TrimPrefix(<-told, site)
	_, token, _ := strings.Cut(again, "/enter/")
	if code, text := second.get("/"); code != http.StatusForbidden || strings.Contains(text, token) || len(told) != 0 {
		t.Errorf("a stranger reads %d %s, and %d more addresses were told", code, text, len(told))
	}
	if code, _ := second.get(again); code != http.StatusSeeOther {
		t.Errorf("the second address: %d", code)
	}
	if code, _ := second.get("/answers"); code != http.StatusOK {
		t.Errorf("with the second address: %d", code)
	}
	if code, _ := first.get("/answers"); code != http.StatusForbidden {
		t.Errorf("the browser before: %d, want one at a time", code)
	}
}

// TestOtherPages checks that cross-origin, misdirected and oversized requests are refused.
func TestOtherPages(t *testing.T) {
	if testing.Short() {
		t.Skip("sends oversized requests")
	}
	s, b := entered(t, "dr-a")
	form := url.Values{"whom": {"cohort all"}, "window": {"24h"}, "what": {"mean"}}
	for _, tt := range []struct {
		name   string
		change func(*http.Request)
		want   int
	}{
		{"own page", func(r *http.Request) { r.Header.Set("Sec-Fetch-Site", "same-origin") }, http.StatusSeeOther},
		{"another site", func(r *http.Request) { r.Header.Set("Sec-Fetch-Site", "cross-site") }, http.StatusForbidden},
		{"another port, in an old browser", func(r *http.Request) { r.Header.Set("Origin", "http://127.0.0.1:9") }, http.StatusForbidden},
		{"a name that points here", func(r *http.Request) { r.Host = "ward.example:80" }, http.StatusMisdirectedRequest},
		{"a form without end", func(r *http.Request) {
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader("whom="+strings.Repeat("x", maxForm))), -1
		}, http.StatusBadRequest},
	} {
		r := b.request(http.MethodPost, "/ask", form)
		tt.change(r)
		if code, text := b.send(r); code != tt.want {
			t.Errorf("%s: %d %s, want %d", tt.name, code, text, tt.want)
		}
	}
	if n := len(s.workspace.currentTasks()); n != 1 {
		t.Errorf("%d queries, want that of the own page", n)
	}
}

// TestOperator checks that an operator sees the Ward page and cannot run queries.
func TestOperator(t *testing.T) {
	_, b := entered(t, "op-1")
	if code, text := b.get("/ward"); code != http.StatusOK || !strings.Contains(text, "Gateway gw-1") || strings.Contains(text, `href="/answers"`) {
		t.Errorf("the ward: %d %s", code, text)
	}
	if code, _ := b.get("/answers"); code != http.StatusNotFound {
		t.Errorf("an operator's answers: %d", code)
	}
}

// TestTitles checks that every page has a title and states its age.
func TestTitles(t *testing.T) {
	if testing.Short() {
		t.Skip("renders every page of a ward")
	}
	s, b := entered(t, "dr-a")
	for address, want := range map[string]string{
		"/ask": "Query", "/answers": "Results", "/ward": "(5) Ward", "/nowhere": "There is no such page", // three nodes are down, queries have stopped, and the ledger is unread
	} {
		if text := b.page(address); !strings.Contains(text, "<title>"+want+" · statnet</title>") || !strings.Contains(text, "dr-a · as of ") {
			t.Errorf("%s has not the title %q, or no age:\n%s", address, want, text)
		}
	}
	if text := b.page("/ward"); !strings.Contains(text, `<noscript><meta http-equiv="refresh" content="30"></noscript>`) || !strings.Contains(text, `data-renew="/ward" data-every="30"`) {
		t.Errorf("the ward does not renew itself:\n%s", text)
	}
	s.workspace.enqueue(&task{Title: "Rhythm of p-1"})
	if text := b.page("/progress"); !strings.Contains(text, "<title>Queued: Rhythm of p-1 · statnet</title>") || !strings.Contains(text, `data-every="1"`) {
		t.Errorf("while a query waits:\n%s", text)
	}
}

// TestPagesMarkIndividualLevelData checks every page that shows a result for named patients.
func TestPagesMarkIndividualLevelData(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		_, b := morning(t)
		for _, path := range []string{"/", "/patients/p-0002", "/answers"} {
			if !strings.Contains(html.UnescapeString(b.page(path)), cli.IndividualLevel) {
				t.Errorf("%s lacks %q", path, cli.IndividualLevel)
			}
		}
	})
}

func TestACrashedPageIsLogged(t *testing.T) {
	var log testkit.Log
	s, _ := openServer(t, "dr-a")
	lis := testkit.Listen(t)
	s.host, s.log = lis.Addr().String(), log.Logger()
	s.announce = func(string) { panic("a fault of the page") }
	testkit.Run(t, func(ctx context.Context) error { return s.Run(ctx, lis) })

	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+s.host, nil)
	must.OK(t, err)
	if response, err := http.DefaultClient.Do(request); err == nil {
		_ = response.Body.Close()
		t.Fatalf("the page has not crashed: %s", response.Status)
	}
	must.Equal(t, log.Count(`level=WARN msg="http: panic serving`), 1)
}
