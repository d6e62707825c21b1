package fleet

import (
	"os/exec"
	"runtime"
)

// RunChild runs cmd to its end, and kills it when abort is closed. On Linux the kernel also kills
// it if this process dies, whatever the cause.
func RunChild(cmd *exec.Cmd, abort <-chan struct{}) error {
	ended := make(chan error, 1)
	if err := startChild(cmd, cmd.Start, func(err error) { ended <- err }); err != nil {
		return err
	}
	select {
	case err := <-ended:
		return err
	case <-abort:
		_ = cmd.Process.Kill()
		return <-ended
	}
}

// startChild starts cmd by calling start and, if that succeeds, later passes the result of
// cmd.Wait to ended. Linux sends the parent-death signal when the thread that started the child
// exits, so one goroutine holds that thread for as long as the child lives.
func startChild(cmd *exec.Cmd, start func() error, ended func(error)) error {
	dieWithParent(cmd)
	started := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := start()
		started <- err
		if err == nil {
			ended(cmd.Wait())
		}
	}()
	return <-started
}
