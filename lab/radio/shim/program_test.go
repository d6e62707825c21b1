//go:build linux && (amd64 || arm64 || arm)

package shim

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"statnet/test/must"
)

// opens makes this test's own binary a program that opens two Bluetooth sockets.
const opens = "STATNET_TEST_OPENS"

// TestMain makes the test binary its own shim-exec and its own program.
func TestMain(m *testing.M) {
	if len(os.Args) > 5 && os.Args[1] == Command {
		var sock int
		_, _ = fmt.Sscan(os.Args[3], &sock)
		fmt.Fprintln(os.Stderr, Exec(sock, os.Args[5:]))
		os.Exit(7)
	}
	if os.Getenv(opens) == "" {
		os.Exit(m.Run())
	}
	for _, name := range []string{"one", "two"} {
		if err := talk(name); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	}
}

// talk sends a packet and prints the response.
func talk(name string) error {
	fd, err := unix.Socket(unix.AF_BLUETOOTH, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.BTPROTO_HCI)
	if err != nil {
		return err
	}
	if own, err := unix.Getsockname(fd); err != nil {
		return err
	} else if _, ok := own.(*unix.SockaddrUnix); !ok {
		return fmt.Errorf("this is a socket of the machine's own Bluetooth: %T", own) // which tests leave alone
	}
	if err := unix.Bind(fd, &unix.SockaddrHCI{Dev: 0, Channel: unix.HCI_CHANNEL_USER}); err != nil {
		return fmt.Errorf("bind: %w", err)
	}
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
	if err != nil || flags&unix.FD_CLOEXEC == 0 {
		return fmt.Errorf("the socket stays open in children: %v", err)
	}
	if _, err := unix.Write(fd, []byte(name)); err != nil {
		return err
	}
	b := make([]byte, 16)
	n, err := unix.Read(fd, b)
	fmt.Println(string(b[:max(n, 0)]))
	return err
}

// TestProgramGetsOurSockets: each socket that it opens is one of its own, and the
// supervisor ends with it.
func TestProgramGetsOurSockets(t *testing.T) {
	if err := Available(); err != nil {
		t.Skip(err)
	}
	closed := make(chan error, 2)
	open := func(conn io.ReadWriteCloser) {
		defer conn.Close()
		b := make([]byte, 16)
		n, err := conn.Read(b)
		if err == nil {
			_, err = conn.Write(append([]byte("heard "), b[:n]...))
		}
		if err == nil {
			_, err = conn.Read(b) // until the program ends
		}
		closed <- err
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), opens+"=1")
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	ended, err := Start(cmd, "", open)
	if err != nil {
		t.Skip(err) // another supervisor may listen to these tests
	}
	if err := cmd.Wait(); err != nil || out.String() != "heard one\nheard two\n" {
		t.Errorf("the program ends with %v and says %q", err, out.String())
	}
	<-ended
	for range 2 {
		if err := <-closed; err != io.EOF {
			t.Errorf("a socket ends with %v, want io.EOF", err)
		}
	}
}

// TestAvailable compares the availability check with the seccomp actions that the kernel lists.
func TestAvailable(t *testing.T) {
	actions, err := os.ReadFile("/proc/sys/kernel/seccomp/actions_avail")
	if err != nil {
		t.Skip(err)
	}
	var u unix.Utsname
	var major, minor int
	must.OK(t, unix.Uname(&u))
	if _, err := fmt.Sscanf(unix.ByteSliceToString(u.Release[:]), "%d.%d", &major, &minor); err != nil {
		t.Skip(err)
	}
	want := strings.Contains(string(actions), "user_notif") && (major > 5 || major == 5 && minor >= 14)
	if err := Available(); (err == nil) != want {
		t.Errorf("Available = %v on Linux %d.%d with %s", err, major, minor, actions)
	}
}
