// Package program builds the statnet binary for tests that run it as a process.
package program

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// Main is for TestMain: it builds the program, sets binary, and runs the tests.
func Main(m *testing.M, binary *string) (code int) {
	dir, err := os.MkdirTemp("", "statnet-program-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	*binary = filepath.Join(dir, "statnet")
	if err := Build("statnet", "", *binary); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// Build builds the main package pkg of the module in dir, with further flags of go build.
func Build(pkg, dir, binary string, flags ...string) error {
	args := append([]string{"build", "-trimpath", "-ldflags=-s -w", "-o", binary}, flags...) // as make build does
	build := exec.Command("go", append(args, pkg)...)
	build.Dir, build.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", pkg, err, out)
	}
	return nil
}

// NotRun is the exit code that Run returns for a program that did not run.
const NotRun = -2

// Run executes the program with a time limit and returns its output and exit
// code.
func Run(limit time.Duration, binary string, args ...string) (stdout, stderr string, code int) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, args...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return "", err.Error(), NotRun
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}
