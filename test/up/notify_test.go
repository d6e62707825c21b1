//go:build e2e && linux

package up

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// pushService keeps the POSTs that it gets, as "path body".
type pushService struct {
	*httptest.Server
	mu    sync.Mutex
	posts []string
}

func newPushService(t *testing.T) *pushService {
	s := &pushService{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.posts = append(s.posts, r.URL.Path+" "+string(body))
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *pushService) urlFile(t *testing.T, path string) string {
	file := filepath.Join(t.TempDir(), "url")
	testkit.Write(t, file, s.URL+path)
	return file
}

func (s *pushService) has(path, text string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.ContainsFunc(s.posts, func(p string) bool { return strings.HasPrefix(p, path+" ") && strings.Contains(p, text) }) {
		return fmt.Errorf("%s has not got %q, only %q", path, text, s.posts)
	}
	return nil
}

// checkBothWatches starts them beside a trial's other processes. The second URL shows that a round has worked.
func (w *homeWard) checkBothWatches(t *testing.T) {
	push, data := newPushService(t), filepath.Join(w.Dir, "dr-a", "data")
	countStored := func() int {
		stored, err := filepath.Glob(filepath.Join(data, "queries", "*"))
		must.OK(t, err)
		return len(stored)
	}
	countLogged := func() int { return strings.Count(w.operate("ledger", "log", "--patient", "p-0001"), "trend") }
	stored, logged := countStored(), countLogged()
	harness.Succeeds(t, "query", "--stat", "mean", "--window", "24h", "--config", w.File("dr-a"))
	defer w.Fleet.Stop("notify-op-1", "notify-dr-a")
	for _, id := range []string{"op-1", "dr-a"} {
		must.OK(t, w.Fleet.Spawn("notify-"+id, "notify", "--config", w.File(id), "--url-file", push.urlFile(t, "/"+id), "--alive-url-file", push.urlFile(t, "/"+id+"/alive")))
		w.WaitFor(func() error { return push.has("/"+id, "This is a test.") })
		w.WaitFor(func() error { return push.has("/"+id+"/alive", "") })
	}
	if state := string(testkit.Read(t, data, "notify.json")); strings.Count(state, `"recorded":true`) != 4 {
		t.Errorf("the watch has not seen four patients: %s", state)
	}
	must.Equal(t, countStored(), stored+1) // the doctor's own
	if got := countLogged(); got <= logged {
		t.Errorf("the access log lacks the watch's query: it has %d trends, and had %d before", got, logged)
	}
	if _, errs, code := harness.Run(t, "notify", "--config", w.File("dr-a")); code == 0 || !strings.Contains(errs, "notify.db") {
		t.Errorf("a second watch = %d\n%s", code, errs)
	}
}
