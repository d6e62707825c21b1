//go:build linux && (amd64 || arm64 || arm)

package shim

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"statnet/test/must"
)

// TestWrap checks that the command runs behind shim-exec, which is given the number of the descriptor
// that is added to the caller's.
func TestWrap(t *testing.T) {
	own, sock := os.Stdin, os.Stdout
	cmd := exec.Command("/bin/prog", "a", "b")
	cmd.ExtraFiles = []*os.File{own}
	wrap(cmd, "/bin/statnet", sock)
	if want := []string{"/bin/statnet", Command, "--sock", "4", "--", "/bin/prog", "a", "b"}; !slices.Equal(cmd.Args, want) || cmd.Path != "/bin/statnet" {
		t.Errorf("runs %s as %q, want %q", cmd.Path, cmd.Args, want)
	}
	if !slices.Equal(cmd.ExtraFiles, []*os.File{own, sock}) {
		t.Errorf("descriptors %v, want the caller's and then the socket", cmd.ExtraFiles)
	}
}

func pair(t *testing.T) (ours, theirs *os.File) {
	t.Helper()
	ours, theirs, err := socketpair()
	must.OK(t, err)
	t.Cleanup(func() { ours.Close(); theirs.Close() })
	return ours, theirs
}

// TestSocketKeepsPackets: one Read is one packet, both ways, until our end closes.
func TestSocketKeepsPackets(t *testing.T) {
	ours, theirs := pair(t)
	h := hciFile{ours}
	b := make([]byte, 16)
	for _, packet := range []string{"first", "2nd"} {
		for _, way := range []struct {
			from io.Writer
			to   io.Reader
		}{{h, theirs}, {theirs, h}} {
			sent := []string{packet + packet, packet}
			for _, p := range sent {
				_, err := io.WriteString(way.from, p)
				must.OK(t, err)
			}
			for _, want := range sent {
				if n, err := way.to.Read(b); err != nil || string(b[:n]) != want {
					t.Errorf("packet = %q, %v, want %q", b[:n], err, want)
				}
			}
		}
	}
	must.OK(t, h.Close())
	if n, err := theirs.Read(b); n != 0 || err != io.EOF {
		t.Errorf("after our end has closed: %d bytes, %v", n, err)
	}
}

// TestReceive: the other program hands over its listener, or says why it has none.
func TestReceive(t *testing.T) {
	send := func(text string, rights ...int) func(*testing.T, *os.File) {
		return func(t *testing.T, f *os.File) {
			var oob []byte
			if rights != nil {
				oob = unix.UnixRights(rights...)
			}
			must.OK(t, unix.Sendmsg(int(f.Fd()), []byte(text), oob, nil, 0))
		}
	}
	for _, tt := range []struct {
		name        string
		does        func(*testing.T, *os.File)
		fail        string
		unavailable bool
	}{
		{"a listener", send("", 0), "", false},
		{"a reason", send("no such program"), "no such program", false},
		{"ended", func(_ *testing.T, f *os.File) { f.Close() }, "ended before its filter was installed", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ours, theirs := pair(t)
			tt.does(t, theirs)
			fd, err := receive(ours)
			if tt.fail != "" {
				if err == nil || !strings.Contains(err.Error(), tt.fail) || errors.Is(err, ErrUnavailable) != tt.unavailable || fd != -1 {
					t.Errorf("receive = %d, %v, want %q", fd, err, tt.fail)
				}
				return
			}
			if err != nil || fd <= 2 {
				t.Fatalf("receive = %d, %v, want a descriptor", fd, err)
			}
			if err := unix.Close(fd); err != nil {
				t.Errorf("descriptor %d is not open: %v", fd, err)
			}
		})
	}
	ours, _ := pair(t)
	ours.Close()
	if _, err := receive(ours); !errors.Is(err, ErrUnavailable) {
		t.Errorf("receive from a closed socket = %v, want ErrUnavailable", err)
	}
}

// TestExecTellsTheSupervisor checks that Exec sends its error to the supervisor, which waits for
// either a listener or an error.
func TestExecTellsTheSupervisor(t *testing.T) {
	absent := filepath.Join(t.TempDir(), "absent")
	for want, argv := range map[string][]string{"needs a command after --": nil, absent: {absent}} {
		ours, theirs := pair(t)
		err := Exec(int(theirs.Fd()), argv)
		_, told := receive(ours)
		if err == nil || told == nil || told.Error() != err.Error() || !strings.Contains(err.Error(), want) {
			t.Errorf("Exec(%q) = %v, the supervisor hears %v; want %q", argv, err, told, want)
		}
	}
}

// TestStartFails with the reason, and leaves no process.
func TestStartFails(t *testing.T) {
	if err := Available(); err != nil {
		t.Skip(err)
	}
	absent := filepath.Join(t.TempDir(), "absent")
	if _, err := Start(exec.Command("true"), absent, nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("Start behind a program that is not there = %v", err)
	}
	cmd := exec.Command("true")
	if _, err := Start(cmd, "/bin/true", nil); !errors.Is(err, ErrUnavailable) || cmd.ProcessState == nil {
		t.Errorf("Start behind a program that installs no filter = %v, ended %v", err, cmd.ProcessState)
	}
}
