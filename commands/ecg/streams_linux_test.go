package ecg

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// No process writes to these pipes, so a command that opens one never returns.
func TestStreamsAreRefused(t *testing.T) {
	dir := t.TempDir()
	for name, kind := range map[string]uint32{"rr.txt": syscall.S_IFIFO, "socket": syscall.S_IFSOCK, "a.hea": syscall.S_IFIFO, "b.dat": syscall.S_IFIFO, "b.atr": syscall.S_IFIFO} {
		must.OK(t, syscall.Mknod(filepath.Join(dir, name), kind|0o600, 0))
	}
	testkit.Write(t, filepath.Join(dir, "b.hea"), "b 1 250 1000\nb.dat 16\n")
	must.OK(t, os.Symlink(os.DevNull, filepath.Join(dir, "null")))
	for name, kind := range map[string]string{"rr.txt": "pipe", "RR.TXT": "pipe", "socket": "socket", "null": "device", "a": "pipe", "b": "pipe"} {
		for _, command := range []string{"events", "hrv", "detect"} {
			must.Contains(t, refusalOf(t, command, filepath.Join(dir, name)).What, kind+"; save the data in a file")
		}
	}
	must.Contains(t, refusalOf(t, "hrv", filepath.Join(dir, "b"), "--from", "atr").What, "pipe")
}

// A shell redirects standard input in this way.
func TestTheDescriptorOfAFileIsRead(t *testing.T) {
	f, err := os.Open(testFile("rr.csv.gz"))
	must.OK(t, err)
	defer f.Close()
	must.Equal(t, hrvOf(t, fmt.Sprint("/dev/fd/", f.Fd())).Raw.N, 60)
}
