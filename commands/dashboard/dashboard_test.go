package dashboard

import (
	"cmp"
	"context"
	"errors"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/commands/status"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/page"
	"statnet/internal/provision"
	"statnet/roles/gateway"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/courses"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// pagesOf serves the pages of one member of a new cluster; nobody else runs. The last result
// is the addresses that were told.
func pagesOf(t *testing.T, id string) (*server, chan string) {
	t.Helper()
	s, told := openServer(t, id)
	srv := httptest.NewServer(s.handler())
	s.host = srv.Listener.Addr().String()
	t.Cleanup(srv.Close)
	return s, told
}

// openServer is pagesOf without a socket.
func openServer(t *testing.T, id string) (*server, chan string) {
	t.Helper()
	w := wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 3,
		Addresses: &provision.Addresses{Verifiers: []string{"127.0.0.1:1"}, Servers: []string{"127.0.0.1:2"}, Raft: []string{"127.0.0.1:3"}}})
	told := make(chan string, 9)
	s, err := open(wardtest.Open(t, w, id), "127.0.0.1:7080", func(address string) { told <- address })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.desk.ledger.Close() })
	return s, told
}

// eightOClock is when most tests of pages begin.
var eightOClock = time.Date(2026, 12, 22, 8, 0, 0, 0, time.Local)

// entered returns a server and a browser that was let in. No socket is between them, so they can
// run in virtual time.
func entered(t *testing.T, id string) (*server, *browser) {
	t.Helper()
	s, _ := openServer(t, id)
	b := &browser{T: t, site: "http://" + s.host, transport: direct{s.handler()}}
	b.get(strings.TrimPrefix(s.entrance(), b.site))
	return s, b
}

// direct passes requests to a handler in the caller's goroutine.
type direct struct{ http.Handler }

func (d direct) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	d.ServeHTTP(w, r)
	return w.Result(), nil
}

// browser keeps cookies, as browsers do, and follows no redirection.
type browser struct {
	*testing.T
	site      string
	cookies   []*http.Cookie
	transport http.RoundTripper // nil means the network
}

func (b *browser) send(r *http.Request) (code int, body string) {
	b.Helper()
	for _, c := range b.cookies {
		r.AddCookie(c)
	}
	answer, err := cmp.Or(b.transport, http.DefaultTransport).RoundTrip(r)
	if err != nil {
		b.Fatal(err)
	}
	defer answer.Body.Close()
	b.cookies = append(b.cookies, answer.Cookies()...)
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		b.Fatal(err)
	}
	if p := answer.Header.Get("Content-Security-Policy"); !strings.HasPrefix(p, "default-src 'none'") {
		b.Errorf("%s has the policy %q", r.URL, p)
	}
	return answer.StatusCode, string(text)
}

func (b *browser) request(method, path string, form url.Values) *http.Request {
	b.Helper()
	r, err := http.NewRequestWithContext(b.Context(), method, b.site+path, strings.NewReader(form.Encode()))
	if err != nil {
		b.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

func (b *browser) get(path string) (int, string) {
	b.Helper()
	return b.send(b.request(http.MethodGet, path, nil))
}

// post sends a form as the pages do.
func (b *browser) post(path string, form url.Values) (int, string) {
	b.Helper()
	return b.send(b.request(http.MethodPost, path, form))
}

// page is what is shown at a path.
func (b *browser) page(path string) string {
	b.Helper()
	_, text := b.get(path)
	return text
}

// TestOneBrowser: the address lets one browser in, once, and nobody without it.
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
	if code, text := first.get("/ask"); code != http.StatusOK || !strings.Contains(text, "What do you want to know?") {
		t.Errorf("the first browser sees %d %s", code, text)
	}
	for _, address := range []string{entrance, "/", "/answers", "/ward", "/progress"} {
		if code, text := second.get(address); code != http.StatusForbidden || strings.Contains(text, "p-0001") {
			t.Errorf("another browser at %s: %d %s", address, code, text)
		}
	}
	// The first one was closed, and forgot its cookie. The address that lets her in again is
	// told where the program runs, once, and on no page.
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

// TestOtherPages: what another page in the same browser sends changes nothing.
func TestOtherPages(t *testing.T) {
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
	if n := len(s.desk.now()); n != 1 {
		t.Errorf("%d questions, want that of the own page", n)
	}
}

// TestOperator sees the ward and can ask nothing.
func TestOperator(t *testing.T) {
	_, b := entered(t, "op-1")
	if code, text := b.get("/ward"); code != http.StatusOK || !strings.Contains(text, "Gateway gw-1") || strings.Contains(text, `href="/answers"`) {
		t.Errorf("the ward: %d %s", code, text)
	}
	if code, _ := b.get("/answers"); code != http.StatusNotFound {
		t.Errorf("an operator's answers: %d", code)
	}
}

// TestForm offers what the policy allows, and reads fields as flags are read.
func TestForm(t *testing.T) {
	c := &config.Cluster{Cohorts: []config.Cohort{{ID: "ward-a", Patients: []string{"p-1", "p-2", "p-3"}}}, Policy: []config.Rule{
		{Querier: "dr-a", Statistics: []string{"mean", "arrhythmia"}, Cohorts: []string{"ward-a"}, MinCohort: 3, Purpose: "clinical"},
		{Querier: "dr-b", Statistics: []string{"series"}, Patients: []string{"p-1", "p-10", "p-2"}},
	}}
	f := formOf(c, "dr-a")
	f.mark(nil)
	if len(f.Cohorts) != 1 || f.Cohorts[0].Title != "Ward-a together" || len(f.Patients) != 0 || len(f.What) != 2 || f.What[1].Value != "mean" || f.Fewest != 3 || f.Purpose != "For treatment" {
		t.Errorf("dr-a is offered %+v", f)
	}
	if !f.What[0].Checked || f.What[1].Checked || !strings.Contains(f.spell(), "form:has(#what1:checked) .what1") {
		t.Errorf("marked %+v, spelled by %s", f.What, f.spell())
	}
	if f := formOf(c, "dr-b"); f.Patients[1].Title != "p-2" || f.Patients[2].Title != "p-10" {
		t.Errorf("dr-b is offered patients out of order: %+v", f.Patients)
	}
	if f := formOf(c, "dr-c"); len(f.What) != 0 {
		t.Errorf("a stranger is offered %+v", f)
	}
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	typed := func(from, to string) url.Values {
		return url.Values{"whom": {"patient p-2"}, "window": {"other"}, "what": {"mean"}, "from": {from}, "to": {to}}
	}
	for _, tt := range []struct {
		from, to string
		length   time.Duration
		wrong    string
	}{
		{"2 Hours", "", 2 * time.Hour, ""},
		{"2026-12-22T06:00:00Z", "now", 6 * time.Hour, ""},
		{"3 days", "1 day", 48 * time.Hour, ""},
		{"yesterday 8:00", "yesterday 20:00", 12 * time.Hour, ""},
		{"", "", 0, "another time: required, or from and to, e.g. 24h"},
		{"soon", "", 0, "from soon: must be a time or how long ago, e.g. yesterday 8:00"},
		{"2 h", "then", 0, "to then: must be a time or how long ago, e.g. yesterday 8:00"},
		{"1 h", "2 h", 0, "from 1 h: must be before to 2 h, e.g. from 2h to 1h"},
	} {
		ask, err := typedForm(typed(tt.from, tt.to)).Ask(now)
		if tt.wrong != "" {
			if err == nil || !strings.HasPrefix(whyOf(err).What, tt.wrong) {
				t.Errorf("from %q to %q: %v, want %q", tt.from, tt.to, err, tt.wrong)
			}
			continue
		}
		if err != nil || ask.To.Sub(ask.From) != tt.length || len(ask.Patients) != 1 {
			t.Errorf("from %q to %q: %+v, %v", tt.from, tt.to, ask, err)
		}
	}
}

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

// TestCare: who could subtract what she knows by name is asked not to.
func TestCare(t *testing.T) {
	ward := []string{"p-1", "p-2", "p-3", "p-4", "p-5"}
	for named, want := range map[int]bool{0: false, 1: true, 2: true, 5: false} {
		c := &config.Cluster{Cohorts: []config.Cohort{{ID: "ward-a", Patients: ward}}, Policy: []config.Rule{
			{Querier: "dr-a", Statistics: []string{"mean"}, Cohorts: []string{"ward-a"}, Patients: ward[:named], MinCohort: 3}}}
		if got := formOf(c, "dr-a").Care; (got != "") != want {
			t.Errorf("who may name %d of 5 reads %q", named, got)
		}
	}
}

// TestNoCommandLine: what a page says of an error is nothing that can only be typed.
func TestNoCommandLine(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	ask := func(f querier.Form) error { _, err := f.Ask(now); return err }
	snap := func(from, to time.Duration) error {
		_, err := querier.Snap(now.Add(from), now.Add(to), now)
		return err
	}
	for _, tt := range []struct {
		err               error
		what, cause, next string
	}{
		{ask(querier.Form{}), "what: required, e.g. RR variance", "", ""},
		{ask(querier.Form{Statistic: "mean", Signal: "rr", Window: "24h", From: "1h"}), "24h and from, to: give the one or the others", "", ""},
		{snap(time.Hour, 2*time.Hour), "lies in the future, e.g. 24h", "", ""},
		{snap(-5*time.Minute, 0), "ended at least 3m ago, e.g. 1h", "", ""},
		{snap(-500*24*time.Hour, 0), "499 days are too long, at most 455, e.g. 24h", "", instead[cli.Refused]},
		{&cli.Error{Code: cli.Unavailable, What: "the ledger is not available", Cause: "1 of 3 verifiers reachable", Next: "statnet status shows which nodes to start"},
			"the ledger is not available", "1 of 3 verifiers reachable", "see under Ward what is away, and ask again"},
		{&cli.Error{Code: cli.Refused, What: "cohort too small", Cause: "only 2 patients", Next: "ask about a larger cohort"}, "cohort too small", "only 2 patients", "ask about a larger cohort"},
		{&cli.Error{Code: cli.Unavailable, What: "query 0eabf8ec: no_answers", Cause: "gw-1: declined_no_data", Next: "ask about another time", Err: &querier.Plain{Text: "Nothing was recorded at that time"}},
			"Nothing was recorded at that time", "", "ask about another time"},
		{errors.New("disk full"), "The question could not be asked", "disk full", ""},
	} {
		why := whyOf(tt.err)
		if !strings.HasSuffix(why.What, tt.what) || why.Cause != tt.cause || why.Next != tt.next {
			t.Errorf("%v is said as %+v, want %q, %q, %q", tt.err, why, tt.what, tt.cause, tt.next)
		}
		if all := why.What + why.Cause + why.Next; strings.Contains(all, "--") || strings.Contains(all, "statnet ") {
			t.Errorf("a page says %s", all)
		}
	}
}

// TestTitles: a tab says what it shows, and how old it is.
func TestTitles(t *testing.T) {
	s, b := entered(t, "dr-a")
	for address, want := range map[string]string{
		"/ask": "Ask", "/answers": "Answers", "/ward": "(3) Ward", "/nowhere": "There is no such page",
	} {
		if text := b.page(address); !strings.Contains(text, "<title>"+want+" · statnet</title>") || !strings.Contains(text, "dr-a · as of ") {
			t.Errorf("%s has not the title %q, or no age:\n%s", address, want, text)
		}
	}
	if text := b.page("/ward"); !strings.Contains(text, `<noscript><meta http-equiv="refresh" content="30"></noscript>`) || !strings.Contains(text, `data-renew="/ward" data-every="30"`) {
		t.Errorf("the ward does not renew itself:\n%s", text)
	}
	s.desk.ask(&task{Title: "Rhythm of p-1"})
	if text := b.page("/progress"); !strings.Contains(text, "<title>Waiting for the one before: Rhythm of p-1 · statnet</title>") || !strings.Contains(text, `data-every="1"`) {
		t.Errorf("while a question waits:\n%s", text)
	}
}

// at is an answer about the two hours before a time, asked then.
func at(day time.Time, key, whom, rate string, weekly bool) entry {
	return entry{key: key, Length: 2 * time.Hour, Kept: querier.Kept{Weekly: weekly, Record: &record.Query{NotAfter: uint64(day.Add(5 * time.Minute).UnixMilli())}},
		Shown: &querier.Shown{From: day.Add(-2 * time.Hour), To: day, Page: &page.Report{Whom: whom, Badge: page.Badge{Icon: page.OK}, Figures: []page.Figure{{Name: "Mean heart rate", Value: rate, Unit: "/min"}}}}}
}

// TestChange compares what can be compared.
func TestChange(t *testing.T) {
	day := time.Date(2026, 12, 21, 9, 0, 0, 0, time.UTC)
	for _, tt := range []struct{ whomThen, whomNow, then, now, want string }{
		{"p", "p", "73", "76", "up from 73 /min"},
		{"p", "p", "1\u202f073", "76", "down from 1\u202f073 /min"},
		{"p", "p", "76", "76", "as before"},
		{"9 of 9 patients", "6 of 9 patients", "73", "76", "other patients: not comparable"},
		{"p", "p", "–", "76", ""},
	} {
		got, moved := change(at(day.AddDate(0, 0, -1), "", tt.whomThen, tt.then, false), at(day, "", tt.whomNow, tt.now, false))
		if got != tt.want || moved != strings.Contains(tt.want, " from ") {
			t.Errorf("%+v: %q, moved %t", tt, got, moved)
		}
	}
	for apart, want := range map[time.Duration]string{0: "up from 73 /min; the same hours", 30 * time.Minute: "up from 73 /min; 90 min in common", 118 * time.Minute: "up from 73 /min", 2 * time.Hour: "up from 73 /min"} {
		if got, _ := change(at(day, "", "p", "73", false), at(day.Add(apart), "", "p", "76", false)); got != want {
			t.Errorf("%v later: %q, want %q", apart, got, want)
		}
	}
	other := at(day.AddDate(0, 0, -1), "", "p", "95.8", false)
	other.Shown.Page.Figures[0].Name = "Irregular rhythm"
	if got, _ := change(other, at(day, "", "p", "76", false)); got != "" {
		t.Errorf("an answer without that figure: %q", got)
	}
	other.Shown.Page.Figures = append(other.Shown.Page.Figures, page.Figure{Name: "Mean heart rate", Value: "73", Unit: "/min"})
	if got, _ := change(other, at(day, "", "p", "76", false)); got != "" {
		t.Errorf("a figure that stood second: %q", got)
	}
	newer, older := at(day, "k", "p", "76", false), at(day.AddDate(0, 0, -1), "k", "p", "73", false)
	unjudged := at(day, "k", "p", "40", false)
	unjudged.Shown.Page.Finding = &page.Finding{Unjudged: true}
	first, _ := change(unjudged, newer)
	if then, _ := change(older, unjudged); first != "" || then != "" {
		t.Errorf("an answer that could not be judged: %q, %q", first, then)
	}
	newer.Change, newer.moved = change(older, newer)
	newer.Shown.Page.Figures[0].Note = "without 26 % of the beats"
	if n := newsOf([]entry{unjudged, newer, older}); len(n) != 0 {
		t.Errorf("the latest answer could not be judged, and the one before is news: %+v", n)
	}
	if n := newsOf([]entry{newer, older, at(day, "other", "p", "60", false)}); len(n) != 1 || n[0].Value != "76" || n[0].Text != "up from 73 /min; without 26 % of the beats" || !strings.Contains(string(n[0].Trend), "<polyline") {
		t.Errorf("news %+v", n)
	}
}

// TestTheOrderOfWindows: the night was asked about from its end to its beginning.
func TestTheOrderOfWindows(t *testing.T) {
	four := time.Date(2026, 12, 24, 4, 0, 0, 0, time.Local)
	about := func(to, asked time.Time, value string) entry {
		e := at(asked, "k", "p", value, false)
		e.Shown.From, e.Shown.To = to.Add(-2*time.Hour), to
		return e
	}
	first := about(four, four.Add(time.Hour), "95.8")                      // 02:00 to 04:00
	second := about(four.Add(-2*time.Hour), four.Add(61*time.Minute), "0") // 00:00 to 02:00
	entries := compared([]entry{second, first})
	if entries[0].Change != "" || entries[1].Change != "up from 0 /min" {
		t.Errorf("changes %q and %q, want none and a rise", entries[0].Change, entries[1].Change)
	}
	if n := newsOf(entries); len(n) != 1 || n[0].Value != "95.8" || n[0].Text != "up from 0 /min" {
		t.Errorf("news %+v", n)
	}
}

// TestDue: a reminder waits from Monday until the question is asked again.
func TestDue(t *testing.T) {
	monday := time.Date(2026, 12, 21, 8, 0, 0, 0, time.Local)
	asked := at(monday.AddDate(0, 0, -4), "k", "p", "73", true)
	for _, tt := range []struct {
		name    string
		entries []entry
		now     time.Time
		want    int
	}{
		{"on Sunday", []entry{asked}, monday.AddDate(0, 0, -1), 0},
		{"on Monday", []entry{asked}, monday, 1},
		{"still on Thursday", []entry{asked}, monday.AddDate(0, 0, 3), 1},
		{"asked again on Monday", []entry{at(monday, "k", "p", "74", false), asked}, monday.AddDate(0, 0, 3), 0},
		{"another question on Monday", []entry{at(monday, "other", "p", "74", false), asked}, monday.AddDate(0, 0, 3), 1},
		{"a week later", []entry{at(monday, "k", "p", "74", false), asked}, monday.AddDate(0, 0, 7), 1},
	} {
		if got := due(tt.entries, tt.now); len(got) != tt.want {
			t.Errorf("%s: %d due, want %d", tt.name, len(got), tt.want)
		}
	}
}

// TestWard puts first what needs somebody, and once: patches of a silent gateway do not.
func TestWard(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.Local)
	low := 9
	patch := func(gw, patient string, beat, told time.Duration, battery *int) status.Patch {
		return status.Patch{Gateway: gw, At: now.Add(-told), PatchState: gateway.PatchState{Patient: patient, Patch: "patch-1", State: "connected", Battery: battery, LastBeat: now.Add(-beat)}}
	}
	p := wardOf(&status.Cluster{Nodes: []status.Node{
		{Path: "verifier/v1", Role: "verifier", Health: "ok"}, {Path: "server/s1", Role: "server", Health: "ok"}, {Path: "server/s2", Role: "server", Health: "unreachable"},
		{Path: "gateway/gw-1", Role: "gateway", Health: "ok", Committed: now.Add(-time.Hour).Format(time.RFC3339)}, {Path: "gateway/gw-2", Role: "gateway", Health: "not attached to s1"},
	}}, &status.Patches{Patches: []status.Patch{
		patch("gw-1", "p-1", time.Second, 0, nil), patch("gw-1", "p-10", time.Second, 0, &low), patch("gw-1", "p-2", time.Hour, 0, nil), patch("gw-2", "p-4", 10*time.Hour, 10*time.Hour, nil),
	}}, now)
	var needs []string
	for _, n := range p.Needs {
		needs = append(needs, n.Title)
	}
	want := "Server s2: unreachable.\nGateway gw-2: not attached to s1.\nNo heartbeat of p-2 since today 11:00.\nThe patch of p-10 has 9 % of its battery left."
	if got := strings.Join(needs, "\n"); got != want {
		t.Errorf("needs\n%s\nwant\n%s", got, want)
	}
	if g := p.Gateways; len(g) != 2 || g[0].State != "connected; heartbeats committed up to today 11:00" || g[1].Patches[0].Worn != "unknown since today 02:00" || p.Others != "" {
		t.Errorf("gateways %+v, others %q", g, p.Others)
	}
}

// TestTasks: what has ended stands on the page until the next question, and a queue has an end.
func TestTasks(t *testing.T) {
	d := &desk{queue: make(chan *task, 2)}
	if !d.ask(&task{Title: "first"}) || !d.ask(&task{Title: "second"}) || d.ask(&task{Title: "third"}) {
		t.Error("want room for two questions")
	}
	(<-d.queue).State = answered
	if !d.ask(&task{Title: "fourth"}) {
		t.Error("no room after one was answered")
	}
	var titles []string
	for _, task := range d.now() {
		titles = append(titles, task.Title)
	}
	if got := strings.Join(titles, ", "); got != "fourth, second" {
		t.Errorf("the page has %s", got)
	}
}

// TestListedAnswers are read once; one whose check failed may still get better.
func TestListedAnswers(t *testing.T) {
	s, _ := pagesOf(t, "dr-a")
	k := querier.Kept{ID: record.Hash{1}, Record: &record.Query{Cohort: "all"}}
	file := filepath.Join(filepath.Dir(s.desk.querier.ReceiptOf(k.ID)), "answer.json")
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if s.desk.shown(k) != nil {
		t.Error("an answer that nobody has read")
	}
	for _, tt := range []struct{ text, want string }{
		{`{"page":{"Badge":{"Icon":"stop"},"Whom":"nobody"}}`, "nobody"},
		{`{"page":{"Badge":{"Icon":"ok"},"Whom":"9 patients"}}`, "9 patients"},
		{`{"page":{"Badge":{"Icon":"ok"},"Whom":"read again"}}`, "9 patients"},
	} {
		testkit.Write(t, file, tt.text)
		if got := s.desk.shown(k); got == nil || got.Page.Whom != tt.want {
			t.Errorf("after %s: %+v", tt.text, got)
		}
	}
}

// TestListNamesQuestions by what they were taken of, and says what their numbers leave out.
func TestListNamesQuestions(t *testing.T) {
	for _, tt := range []struct {
		question stat.Question
		want     string
	}{
		{stat.Question{Statistic: stat.Max, Signal: stat.RR}, "Longest interval"},
		{stat.Question{Statistic: stat.Max, Signal: stat.HR}, "Fastest beats (five minutes of them)"},
		{stat.Question{Statistic: stat.StdDev, Signal: stat.HR}, "Deviation of heart rates"},
		{stat.Question{Statistic: stat.RMSSD, Signal: stat.RR}, "RMSSD"},
		{stat.Question{Statistic: stat.Summary, Signal: stat.HR}, "Distribution"},
	} {
		k := querier.Kept{Record: &record.Query{Statistic: string(tt.question.Statistic), Params: tt.question.Params()}}
		if got := querier.NameOf(k.Question().Statistic, k.Question().Signal); got != tt.want {
			t.Errorf("%s of %s is called %q, want %q", tt.question.Statistic, tt.question.Signal, got, tt.want)
		}
	}
	for _, s := range stat.Statistics() {
		for _, signal := range []stat.Signal{stat.RR, stat.HR} {
			q := stat.Question{Statistic: s, Signal: signal, Cells: 1}
			if s != stat.Profile {
				q.Cells = 0
			}
			if got := querier.NameOf(s, signal); q.Validate() == nil && got == string(s) {
				t.Errorf("%s of %s has no name that people read", s, signal)
			}
		}
	}
	e := entry{Shown: &querier.Shown{Page: &page.Report{Figures: []page.Figure{{Name: "SDNN", Value: "16", Unit: "ms", Note: "without 26 % of the beats"}}}}}
	if got, want := e.Answer(), "SDNN 16 ms (without 26 % of the beats)"; got != want {
		t.Errorf("the list says %q, want %q", got, want)
	}
}

// TestListSaysTheFinding where it matters more than the numbers.
func TestListSaysTheFinding(t *testing.T) {
	for finding, want := range map[*page.Finding]string{
		nil:                              "SDNN 16 ms",
		{Title: "Nothing."}:              "SDNN 16 ms",
		{Title: "A pause.", Look: true}:  "A pause.",
		{Title: "Half.", Unjudged: true}: "Half.",
	} {
		e := entry{Shown: &querier.Shown{Page: &page.Report{Badge: page.Badge{Icon: page.OK}, Finding: finding, Figures: []page.Figure{{Name: "SDNN", Value: "16", Unit: "ms"}}}}}
		if got := e.Answer(); got != want || e.Look() != (want == "A pause.") {
			t.Errorf("%+v: the list says %q, look %t, want %q", finding, got, e.Look(), want)
		}
	}
}

// TestPagesMarkIndividualLevelData wherever they show a result about named patients.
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

// TestFirstAttemptIsNoFailure: the steps stop at the verifiers, and the list shows only the retry.
func TestFirstAttemptIsNoFailure(t *testing.T) {
	steps := task{State: running, Progress: querier.Progress{Stage: querier.Replanning}}.Steps()
	if steps[2].Class != "now" || !strings.HasPrefix(steps[2].Text, "Disclosure control") {
		t.Errorf("steps = %+v, want the verifiers at work", steps)
	}
	s, _ := pagesOf(t, "dr-a")
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	first, retry := keepDay(t, s, now, courses.Ward), keepDay(t, s, now.Add(5*time.Minute), courses.Ward)
	testkit.Write(t, filepath.Join(s.desk.querier.Dir, "queries", first, "repeated-as"), retry)
	if list, err := s.desk.entries(); err != nil || len(list) != 1 || list[0].ID != retry {
		t.Errorf("got %d entries, %v; want the retry only", len(list), err)
	}
}
