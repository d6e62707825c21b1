package host

import (
	"os/exec"
	"syscall"
)

// endWithThread has the kernel kill cmd when the thread that starts it ends.
func endWithThread(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
