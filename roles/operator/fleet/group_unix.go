//go:build unix

package fleet

import (
	"os/exec"
	"syscall"
)

// ownGroup puts the process in its own group, so that terminal signals do not
// reach it.
func ownGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
