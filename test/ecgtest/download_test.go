//go:build unix

package ecgtest

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	firstFile, firstURL   = "ecg/mitdb/100.dat", "/mitdb/1.0.0/100.dat"
	secondFile, secondURL = "events/vfdb/418.dat", "/vfdb/1.0.0/418.dat"
)

// bothFiles is a complete download. The content of each file is the path of its URL.
var bothFiles = map[string]string{firstFile: firstURL, secondFile: secondURL}

// mirror is a local server, with a copy of download.sh whose SHA256SUMS lists bothFiles.
type mirror struct {
	url, script, data string

	mu       sync.Mutex
	fault    http.HandlerFunc // answers the next request in place of the file
	requests []string
}

func newMirror(t *testing.T, fault http.HandlerFunc) *mirror {
	t.Helper()
	testkit.NeedProgram(t, "bash")
	testkit.NeedProgram(t, "curl")
	root := filepath.Join(t.TempDir(), "a checkout")
	m := &mirror{script: filepath.Join(root, "test/ecgtest/download.sh"), data: filepath.Join(t.TempDir(), "the data"), fault: fault}
	write(t, m.script, string(testkit.Read(t, "download.sh")))
	write(t, filepath.Join(root, "test/ecgtest/SHA256SUMS"),
		fmt.Sprintf("%x  %s\n%x  %s\n", sha256.Sum256([]byte(firstURL)), firstFile, sha256.Sum256([]byte(secondURL)), secondFile))
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	m.url = server.URL
	return m
}

func (m *mirror) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests = append(m.requests, r.URL.Path)
	if m.fault != nil {
		m.fault(w, r)
		m.fault = nil
		return
	}
	io.WriteString(w, r.URL.Path)
}

// download runs the script and checks its exit code and its requests. The script inherits no proxy.
func (m *mirror) download(t *testing.T, code int, requests ...string) (output string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", m.script)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "no_proxy=*", "PHYSIONET_URL=" + m.url, Env + "=" + m.data}
	out, err := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != code {
		t.Fatalf("exit code %d (%v), want %d:\n%s", got, err, code, out)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	must.Equal(t, m.requests, requests)
	m.requests = nil
	return string(out)
}

// contents returns every file below dir by its name.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must.OK(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[name] = string(testkit.Read(t, dir, name))
		}
		return err
	}))
	return files
}

func TestDownloadFetchesEachFileOnce(t *testing.T) {
	m := newMirror(t, nil)
	m.download(t, 0, firstURL, secondURL)
	must.Equal(t, contents(t, m.data), bothFiles)
	m.download(t, 0)
	must.Equal(t, contents(t, m.data), bothFiles)
}

func TestDownloadGoesBesideTheCheckoutByDefault(t *testing.T) {
	m := newMirror(t, nil)
	m.data = ""
	m.download(t, 0, firstURL, secondURL)
	must.Equal(t, contents(t, filepath.Join(filepath.Dir(m.script), "../../../shared/data")), bothFiles)
}

func TestDownloadLeavesNoDamagedFileAndResumes(t *testing.T) {
	for _, tt := range []struct {
		name   string
		fault  http.HandlerFunc
		says   string
		goesOn bool
	}{
		{"wrong checksum", func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "other bytes") }, "does not have the SHA-256 checksum", true},
		{"not found", http.NotFound, "the server did not deliver", true},
		{"broken transfer", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			io.WriteString(w, "the beginning")
		}, "run the script again", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			m := newMirror(t, tt.fault)
			write(t, filepath.Join(m.data, firstFile), "damaged on the disk")
			requests, kept, left := []string{firstURL}, map[string]string{}, []string{firstURL, secondURL}
			if tt.goesOn {
				requests, kept, left = left, map[string]string{secondFile: secondURL}, requests
			}
			out := m.download(t, 1, requests...)
			for _, want := range []string{firstFile + " is damaged", m.url + firstURL, tt.says} {
				if !strings.Contains(out, want) {
					t.Errorf("the output lacks %q:\n%s", want, out)
				}
			}
			must.Equal(t, contents(t, m.data), kept)

			m.download(t, 0, left...)
			must.Equal(t, contents(t, m.data), bothFiles)
		})
	}
}
