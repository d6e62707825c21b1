package host

import (
	"context"
	"os/exec"
	"runtime"
)

// RunBackground runs a program and returns its standard output and standard error. The program yields
// to other work without starving, if the system has nice(1). On Linux it ends when this process does.
func RunBackground(ctx context.Context, program string, args ...string) ([]byte, error) {
	if nice, err := exec.LookPath("nice"); err == nil {
		program, args = nice, append([]string{"-n", "5", program}, args...)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	endWithThread(cmd)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	return cmd.CombinedOutput()
}
