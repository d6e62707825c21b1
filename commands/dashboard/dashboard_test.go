package dashboard

import (
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/wardtest"
)

// pagesOf serves the dashboard of one member of a new cluster, whose other nodes do not run.
// The channel receives the sign-in addresses that the dashboard prints.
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
	s, err := newServer(wardtest.Open(t, w, id), node.DashboardFile, "127.0.0.1:7080", func(address string) { told <- address })
	must.OK(t, err)
	t.Cleanup(func() { _ = s.workspace.ledger.Close() })
	return s, told
}

// eightOClock is when most tests of pages begin.
var eightOClock = time.Date(2026, 12, 22, 8, 0, 0, 0, time.Local)

// entered returns a server and a signed-in browser. They do not use a socket, so they can
// run in virtual time.
func entered(t *testing.T, id string) (*server, *browser) {
	t.Helper()
	s, _ := openServer(t, id)
	b := &browser{T: t, site: "http://" + s.host, transport: direct{s.handler()}}
	b.get(strings.TrimPrefix(s.entrance(), b.site))
	return s, b
}

// treating is entered for dr-a, who may name only the given patients.
func treating(t *testing.T, patients ...string) (*server, *browser) {
	t.Helper()
	s, b := entered(t, "dr-a")
	s.workspace.node.Cluster.Policy[0].Patients = patients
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

// page returns the body of the page at path.
func (b *browser) page(path string) string {
	b.Helper()
	_, text := b.get(path)
	return text
}
