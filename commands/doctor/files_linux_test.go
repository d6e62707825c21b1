package doctor

import (
	"path/filepath"
	"syscall"
	"testing"

	"statnet/config"
	"statnet/test/must"
	"statnet/test/testkit"
)

// No process writes to the pipe, so a check that opens it never ends.
func TestAPipeIsNoRecording(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "rr.txt")
	must.OK(t, syscall.Mkfifo(pipe, 0o600))
	got := (&Doctor{Node: &config.Node{Patches: []config.Patch{{Source: config.Source{File: pipe}}}}}).checkFiles()
	must.Equal(t, got.Level, Fail)
	must.Contains(t, got.Found, "is a pipe; save the data in a file")
}

func TestAStreamIsCheckedWithoutOpeningIt(t *testing.T) {
	pipe := filepath.Join(testkit.PrivateDir(t), "pipe")
	d := &Doctor{Node: &config.Node{Patches: []config.Patch{{ID: "bed-1", Source: config.Source{Kind: config.SourceStream, File: pipe}}}}}
	expect := func(level Level, found string) {
		t.Helper()
		got := d.checkStreams(t.Context())[0]
		must.Equal(t, got.Level, level)
		must.Contains(t, got.Found, found)
		must.Equal(t, d.checkFiles().Level, OK)
	}
	expect(Warn, "does not exist yet")
	must.OK(t, syscall.Mkfifo(pipe, 0o600))
	expect(OK, "the gateway can read it")
	must.OK(t, syscall.Chmod(pipe, 0o602))
	expect(Fail, "everybody may write")
	d.system, d.Node.Patches[0].Source.File = true, "/home/ada/pipe"
	expect(Fail, "sandbox hides")
}
