package ecgtest

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// ending records how a helper ends a test.
type ending struct {
	testing.TB
	how string
}

func (e *ending) Skipf(string, ...any)  { e.how = "skips"; runtime.Goexit() }
func (e *ending) Fatalf(string, ...any) { e.how = "fails"; runtime.Goexit() }

func write(t *testing.T, file, text string) {
	t.Helper()
	must.OK(t, os.MkdirAll(filepath.Dir(file), 0o755))
	testkit.Write(t, file, text)
}

func TestMissingDataSkipsOrFails(t *testing.T) {
	const public, other = "ecg/mitdb/100.hea", "af/epochs.csv"
	for _, tt := range []struct{ name, ci, has, needs, want string }{
		{"a download is missing", "", "", public, "skips"},
		{"a download is missing in CI", "true", "", public, "fails"},
		{"a download is present in CI", "true", public, public, "runs"},
		{"a download is incomplete in CI", "true", public, "ecg/mitdb/*", "fails"},
		{"CI has only downloads", "true", public, other, "skips"},
		{"CI has only downloads, and a pattern finds nothing", "true", public, "af/*", "skips"},
		{"the full collection lacks a file", "", manifest, other, "skips"},
		{"the full collection lacks a file in CI", "true", manifest, other, "fails"},
		{"the full collection lacks a directory in CI", "true", manifest, "af/*", "fails"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			t.Setenv(Env, dir)
			t.Setenv("CI", tt.ci)
			if tt.has != "" {
				write(t, filepath.Join(dir, tt.has), "")
			}
			e, done := &ending{t, "runs"}, make(chan struct{})
			go func() {
				defer close(done)
				if strings.Contains(tt.needs, "*") {
					Glob(e, tt.needs)
				} else {
					File(e, tt.needs)
				}
			}()
			<-done
			must.Equal(t, e.how, tt.want)
		})
	}
}

func TestRecordsHaveTheListedChecksums(t *testing.T) {
	if testing.Short() {
		t.Skip("reads every record")
	}
	var got strings.Builder
	for _, name := range downloads() {
		fmt.Fprintf(&got, "%x  %s\n", sha256.Sum256(testkit.Read(t, File(t, name))), name)
	}
	must.Equal(t, got.String(), checksums)
}
