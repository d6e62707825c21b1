package host

import (
	"context"
	"os/exec"
)

// Background returns a command that runs at the lowest priority, if the system has nice(1).
func Background(ctx context.Context, program string, args ...string) *exec.Cmd {
	if nice, err := exec.LookPath("nice"); err == nil {
		program, args = nice, append([]string{"-n", "19", program}, args...)
	}
	return exec.CommandContext(ctx, program, args...)
}
