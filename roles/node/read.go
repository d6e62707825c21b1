package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
)

// Limits of reading a ledger for a command.
const (
	contactTimeout = 3 * time.Second // for a verifier to return its checkpoint
	retryPause     = time.Second     // between attempts of a node that needs the verifiers
)

// Read follows the ledger until it has every leaf that an honest verifier has now, and then calls
// use, which must not call Read. It works beside a running process with the same data directory;
// see [Node.openCopyForCommand].
func (n *Node) Read(ctx context.Context, use func(*chain.Follower) error) error {
	f, err := n.openCopyForCommand(ctx)
	if err != nil {
		return n.Explain(err)
	}
	return n.readToEnd(ctx, f, use)
}

// ReadForRole is [Node.Read] for a gateway's restore. It extends ledger.db if that is free, so that the first
// start fetches nothing again. The service cannot start meanwhile.
func (n *Node) ReadForRole(ctx context.Context, use func(*chain.Follower) error) error {
	f, err := n.openRoleCopy(ctx)
	if err != nil {
		return n.Explain(err)
	}
	return n.readToEnd(ctx, f, use)
}

// readToEnd is [Node.Read] with an opened copy, which it closes.
func (n *Node) readToEnd(ctx context.Context, f *chain.Follower, use func(*chain.Follower) error) error {
	if joined := n.seen.Load(); joined != nil {
		defer n.keepLonger(joined, f)
	}
	return n.read(ctx, f, func(reading context.Context) error {
		err := n.CatchUp(reading, f)
		switch {
		case err == nil:
			return use(f)
		case errors.Is(err, fsm.ErrNewer), errors.Is(err, syscall.ENOSPC):
			return n.Explain(err)
		case !errors.Is(err, chain.ErrFork):
			return n.ExplainReadError(ctx, err)
		}
		return err
	})
}

// ReadStored calls use with this node's stored copy of the ledger, which keeps following during
// the call.
func (n *Node) ReadStored(ctx context.Context, use func(context.Context, *chain.Follower) error) error {
	f, err := n.openStoredCopy(ctx)
	if err != nil {
		return n.Explain(err)
	}
	return n.read(ctx, f, func(reading context.Context) error { return use(reading, f) })
}

// read runs f for the duration of use, and then closes it.
func (n *Node) read(ctx context.Context, f *chain.Follower, use func(context.Context) error) error {
	defer f.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel(nil)
	watch.Go(func() { cancel(awaitStall(ctx, f.Fetched)) })
	ran, err := whileFollowing(ctx, f, use)
	for _, fork := range []error{ran, err} {
		if errors.Is(fork, chain.ErrFork) {
			return n.ForkError(f, fork)
		}
	}
	return err
}

// whileFollowing runs f for the duration of use, and returns the errors of both.
func whileFollowing(ctx context.Context, f *chain.Follower, use func(context.Context) error) (ran, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- f.Run(ctx) }()
	err = use(ctx)
	cancel()
	return <-stopped, err
}

// ExplainReadError returns the error to show when the ledger could not be read.
func (n *Node) ExplainReadError(ctx context.Context, err error) error {
	if ctx.Err() != nil { // err may be only a consequence
		return fmt.Errorf("read the ledger: %w: %w", ctx.Err(), err)
	}
	if errors.Is(err, context.Canceled) { // by [Node.read], not by the user
		err = errStalled
	}
	reach := n.Verifiers.Reachable(ctx)
	if reach.Refusals > n.Live().F() {
		return RemovedError(n.Config.Path())
	}
	return &cli.Error{Code: cli.Unavailable, What: "read the ledger", Next: "statnet status", Err: err,
		Cause: fmt.Sprintf("%d of %d verifiers reachable, %d must sign", reach.Up, n.Live().N(), n.Live().Q())}
}

// CatchUp blocks until the running follower f has every leaf that an honest verifier has now.
func (n *Node) CatchUp(ctx context.Context, f *chain.Follower) error {
	size, err := n.fetchHonestSize(ctx)
	if err != nil {
		return err
	}
	return f.WaitForCheckpoint(ctx, size)
}

// CatchUpWithin is [Node.CatchUp], but gives up after limit. The limit does not count the time spent reading.
func (n *Node) CatchUpWithin(ctx context.Context, f *chain.Follower, limit time.Duration) error {
	size, err := n.fetchHonestSize(ctx)
	if err != nil {
		return err
	}
	return f.UntilWithin(ctx, limit, func(s *fsm.State) bool { return s.Size() >= size })
}

// MustCatchUp retries CatchUp until it succeeds or ctx is done. A node calls it before comparing
// its own files with the ledger, because its copy of the ledger may be as stale as they are.
func (n *Node) MustCatchUp(ctx context.Context, f *chain.Follower) error {
	for {
		size := f.Size()
		err := n.CatchUp(ctx, f)
		if err == nil {
			return nil
		}
		n.Log.Debug("ledger not caught up yet", "err", err)
		if !awaitCheckpoint(ctx, f, size) {
			return ctx.Err()
		}
	}
}

// awaitCheckpoint waits for retryPause, or until the follower has more than size leaves, which
// shows that verifiers are reachable. It returns false if ctx is done.
func awaitCheckpoint(ctx context.Context, f *chain.Follower, size uint64) bool {
	pause, cancel := context.WithTimeout(ctx, retryPause)
	defer cancel()
	if f.WaitForCheckpoint(pause, size+1) != nil {
		<-pause.Done() // a follower that has stopped returns at once
	}
	return ctx.Err() == nil
}

// fetchHonestSize returns a ledger size that at least one honest verifier has reached.
func (n *Node) fetchHonestSize(ctx context.Context) (uint64, error) {
	_, faulty, _ := n.Verifiers.current()
	var sizes []uint64
	for _, text := range n.Verifiers.Checkpoints(ctx) {
		if cp, err := note.ParseUnverified(text); err == nil && fsm.IsCheckpointOrigin(n.Origin, cp.Origin) {
			sizes = append(sizes, cp.Size) // unverified: it counts only as this verifier's claim
		}
	}
	if len(sizes) <= faulty {
		return 0, errors.New("too few verifiers show a checkpoint")
	}
	return HonestSize(sizes, faulty), nil
}

// HonestSize returns the (f+1)th largest of the ledger sizes that verifiers claim, which at least
// one honest verifier has reached. It sorts sizes in place.
func HonestSize(sizes []uint64, faulty int) uint64 {
	slices.Sort(sizes)
	return sizes[max(len(sizes)-1-faulty, 0)]
}

// ReadWithin is [Node.Read] for a command that can do without the ledger. It gives up once it has waited for limit, either for
// another command or for the verifiers. Opening the copy and reading records do not count.
func (n *Node) ReadWithin(ctx context.Context, limit time.Duration, use func(*chain.Follower) error) error {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	f, err := n.openCopyForCommand(waiting)
	if err != nil {
		return n.Explain(err)
	}
	ctx, stop := clock.WithStopwatch(ctx, limit, f.Stopwatch())
	defer stop()
	return n.readToEnd(ctx, f, use)
}
