package dashboard

import (
	"cmp"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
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
	told := make(chan string, 9)
	s, err := newServer(wardtest.Open(t, copyOfWard(t, id), id), node.DashboardFile, "127.0.0.1:7080", func(address string) { told <- address })
	must.OK(t, err)
	t.Cleanup(func() { _ = s.workspace.ledger.Close() })
	return s, told
}

// wards holds the files of a cluster for each minute in which a test has begun, because provisioning
// takes longer than most tests of a page, and its certificates depend on the time.
var wards = struct {
	sync.Mutex
	byMinute map[int64]fstest.MapFS
}{byMinute: map[int64]fstest.MapFS{}}

func wardFiles(t *testing.T) fstest.MapFS {
	t.Helper()
	wards.Lock()
	defer wards.Unlock()
	now := time.Now().Truncate(time.Minute)
	if files, ok := wards.byMinute[now.Unix()]; ok {
		return files
	}
	w := wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 3, Now: now,
		Addresses: &provision.Addresses{Verifiers: []string{"127.0.0.1:1"}, Servers: []string{"127.0.0.1:2"}, Raft: []string{"127.0.0.1:3"}}})
	files := fstest.MapFS{}
	must.OK(t, fs.WalkDir(os.DirFS(w.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[name] = &fstest.MapFile{Data: testkit.Read(t, filepath.Join(w.Dir, name))}
		}
		return err
	}))
	wards.byMinute[now.Unix()] = files
	return files
}

// copyOfWard gives the test its own folder of one member, and a cluster that it may change.
func copyOfWard(t *testing.T, id string) *provision.Written {
	t.Helper()
	dir := t.TempDir()
	for name, file := range wardFiles(t) {
		if strings.HasPrefix(name, id+"/") {
			path := filepath.Join(dir, name)
			must.OK(t, os.MkdirAll(filepath.Dir(path), 0o700))
			must.OK(t, os.WriteFile(path, file.Data, 0o600))
		}
	}
	cluster, err := config.ReadCluster(filepath.Join(dir, id, provision.ClusterFile))
	must.OK(t, err)
	return &provision.Written{Dir: dir, Cluster: cluster}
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
