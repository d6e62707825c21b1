package testkit

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// envInside holds the name of the test that a child process of [Inside] runs.
const envInside = "STATNET_TEST_INSIDE"

// IsInside reports whether [Inside] has started this process for the test.
func IsInside(t *testing.T) bool { return os.Getenv(envInside) == t.Name() }

// Inside runs the calling test again in a child process with a new mount namespace and those of
// flags, so that its mounts and network links need no clean-up. It returns true in the child, and
// false in the parent once the child has ended. If the kernel forbids new namespaces, the test ends
// as in [Unavailable].
func Inside(t *testing.T, flags uintptr, env ...string) bool {
	t.Helper()
	if IsInside(t) {
		if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
			t.Fatalf("make mounts private: %v", err)
		}
		return true
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	if deadline, ok := t.Deadline(); ok { // the child ends first, so that its stacks are shown
		cmd.Args = append(cmd.Args, "-test.timeout="+max(time.Until(deadline)-10*time.Second, time.Second).String())
	}
	cmd.Env = append(append(os.Environ(), env...), envInside+"="+t.Name())
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: flags | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	if os.Getuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	var out bytes.Buffer
	cmd.Stdout = io.MultiWriter(&out, t.Output())
	cmd.Stderr = cmd.Stdout
	switch err := cmd.Run(); {
	case errors.As(err, new(*exec.ExitError)):
		t.Fatalf("inside: %v", err)
	case err != nil:
		Unavailable(t, "namespaces are not allowed here: %v", err)
	case strings.Contains(out.String(), "--- SKIP"):
		t.Skip("see above")
	}
	return false
}
