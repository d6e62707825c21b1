package fleet

import (
	"context"
	"fmt"
	"time"
)

// The pause before a restart doubles from firstPause to longestPause. It begins again after a
// process has run for longer than that.
const (
	firstPause   = time.Second
	longestPause = time.Minute
)

// Service is a node that [Fleet.Supervise] keeps running.
type Service struct {
	Name  string
	Args  []string
	Ready func()                               // called whenever a process has joined its cluster
	Ended func(err error, pause time.Duration) // called whenever a process has ended by itself
}

// Supervise runs a node until ctx is done, and starts it again after a growing pause whenever it
// ends. The node has stopped when Supervise returns.
func (f *Fleet) Supervise(ctx context.Context, s Service) {
	restart(ctx, func() error { return f.runOnce(ctx, s) }, s.Ended)
}

// restart calls run until ctx is done. It tells ended of each return and of the pause that follows.
func restart(ctx context.Context, run func() error, ended func(error, time.Duration)) {
	for pause := firstPause; ctx.Err() == nil; pause = min(2*pause, longestPause) {
		began := time.Now()
		err := run()
		if ctx.Err() != nil {
			return
		}
		if time.Since(began) > longestPause {
			pause = firstPause
		}
		ended(err, pause)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

// runOnce runs one process of a service until it ends or ctx is done.
func (f *Fleet) runOnce(ctx context.Context, s Service) error {
	defer f.Stop(s.Name)
	p, err := f.start(ctx, s.Name, s.Args)
	if err != nil {
		return err
	}
	s.Ready()
	select {
	case <-p.done:
		return fmt.Errorf("%s ended (%v):\n%s", s.Name, p.err, lastLines(p.log.Name(), 6))
	case <-ctx.Done():
		return ctx.Err()
	}
}
