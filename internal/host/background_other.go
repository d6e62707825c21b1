//go:build !linux

package host

import "os/exec"

func endWithThread(*exec.Cmd) {}
