package doctor

import (
	"path/filepath"
	"syscall"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

// No process writes to the pipe, so a check that opens it never ends.
func TestAPipeIsNoRecording(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "rr.txt")
	must.OK(t, syscall.Mkfifo(pipe, 0o600))
	got := (&Doctor{Node: &config.Node{Patches: []config.Patch{{Source: config.Source{File: pipe}}}}}).checkFiles()
	must.Equal(t, got.Level, Fail)
	must.Contains(t, got.Found, "is a pipe; save the data in a file")
}
