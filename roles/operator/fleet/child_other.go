//go:build !linux

package fleet

import "os/exec"

// dieWithParent does nothing: macOS and Windows have no parent-death signal.
func dieWithParent(*exec.Cmd) {}
