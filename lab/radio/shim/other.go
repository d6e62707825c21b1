//go:build !linux || !(amd64 || arm64 || arm)

package shim

import (
	"os/exec"
	"runtime"
)

// Available always returns an error on this platform. On linux/386 all socket
// calls are one system call, socketcall, whose arguments a filter cannot see.
func Available() error { return unavailable("this is %s/%s", runtime.GOOS, runtime.GOARCH) }

// Exec refuses; see Available.
func Exec(int, []string) error { return Available() }

// Start refuses; see Available.
func Start(*exec.Cmd, string, Open) (<-chan struct{}, error) { return nil, Available() }
