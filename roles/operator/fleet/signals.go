package fleet

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// CatchSignals keeps signals from ending a command before it has stopped its children and removed
// their files. The first SIGINT, SIGTERM or SIGHUP cancels the returned context. The second closes
// abort, for [Fleet.Abort]. A third has its default effect, once main has stopped catching it too.
// A write to a closed pipe fails instead of ending the process. The caller must call stop.
func CatchSignals(parent context.Context) (ctx context.Context, abort <-chan struct{}, stop func()) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // nohup asks us to go on
		signal.Notify(signals, syscall.SIGHUP)
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)

	ctx, cancel := context.WithCancel(parent)
	second, stopped, done := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		defer signal.Stop(signals)
		for _, react := range []func(){cancel, func() { close(second) }} {
			select {
			case <-signals:
				react()
			case <-stopped:
				return
			}
		}
	}()
	return ctx, second, func() { close(stopped); <-done }
}
