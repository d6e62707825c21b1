package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/internal/cli"
)

// Limits of reading a ledger for a command.
const (
	contactTimeout = 3 * time.Second // for a verifier to show its checkpoint
	readTimeout    = 5 * time.Minute // for the ledger up to there
	retryPause     = time.Second     // of a node that needs the verifiers
)

// Read follows the ledger from its beginning until it has what an honest
// verifier has now, and calls use. It keeps nothing on disk, so it also works
// beside a running process of the same data directory.
func (n *Node) Read(ctx context.Context, use func(*chain.Follower) error) error {
	return n.read(ctx, "", func(reading context.Context, f *chain.Follower) error {
		err := n.CatchUp(reading, f)
		switch {
		case err == nil:
			return use(f)
		case errors.Is(err, fsm.ErrNewer):
			return n.Explain(err)
		case !errors.Is(err, chain.ErrFork):
			return n.Unread(ctx, err)
		}
		return err
	})
}

// ReadKept calls use with the copy that this node keeps, which reads on meanwhile.
func (n *Node) ReadKept(ctx context.Context, use func(context.Context, *chain.Follower) error) error {
	return n.read(ctx, n.ledgerFile(), use)
}

func (n *Node) read(ctx context.Context, file string, use func(context.Context, *chain.Follower) error) error {
	f, err := n.follower(file)
	if err != nil {
		return n.Explain(err)
	}
	defer f.Close()
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	ran, err := during(ctx, f, func(ctx context.Context) error { return use(ctx, f) })
	for _, fork := range []error{ran, err} {
		if errors.Is(fork, chain.ErrFork) {
			return n.Forked(f, fork)
		}
	}
	return err
}

// during runs a follower for as long as use works, and returns the errors of both.
func during(ctx context.Context, f *chain.Follower, use func(context.Context) error) (ran, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- f.Run(ctx) }()
	err = use(ctx)
	cancel()
	return <-stopped, err
}

// Unread explains a ledger that could not be read.
func (n *Node) Unread(ctx context.Context, err error) error {
	if ctx.Err() != nil { // what err says may only follow from that
		return fmt.Errorf("read the ledger: %w: %w", ctx.Err(), err)
	}
	up, ailing := n.Verifiers.Reachable(ctx)
	if removed := Removed(n.Config.Path(), Refusals(ailing), n.Live().F()); removed != nil {
		return removed
	}
	return &cli.Error{Code: cli.Unavailable, What: "read the ledger", Next: "statnet status", Err: err,
		Cause: fmt.Sprintf("%d of %d verifiers reachable, %d must sign", up, n.Live().N(), n.Live().Q())}
}

// CatchUp waits until a follower that runs has what an honest verifier has now.
func (n *Node) CatchUp(ctx context.Context, f *chain.Follower) error {
	size, err := n.reach(ctx)
	if err != nil {
		return err
	}
	return f.UntilSigned(ctx, size)
}

// MustCatchUp tries CatchUp until it succeeds or ctx ends. A node calls it before it
// holds its own files against the ledger: they may be as old as its copy of that.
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

// awaitCheckpoint waits until the follower has more than size leaves, which shows that verifiers
// answer, or for retryPause. It reports whether ctx still lives.
func awaitCheckpoint(ctx context.Context, f *chain.Follower, size uint64) bool {
	pause, cancel := context.WithTimeout(ctx, retryPause)
	defer cancel()
	if f.UntilSigned(pause, size+1) != nil {
		<-pause.Done() // a follower that has stopped returns at once
	}
	return ctx.Err() == nil
}

// reach is what an honest verifier has.
func (n *Node) reach(ctx context.Context) (uint64, error) {
	_, faulty, _ := n.Verifiers.current()
	var sizes []uint64
	for _, text := range n.Verifiers.Checkpoints(ctx) {
		if cp, err := note.Unsigned(text); err == nil && fsm.OfLedger(n.Origin, cp.Origin) {
			sizes = append(sizes, cp.Size) // whoever signed: it is what this verifier says
		}
	}
	if len(sizes) <= faulty {
		return 0, errors.New("too few verifiers show a checkpoint")
	}
	return Honest(sizes, faulty), nil
}

// Honest is the size of the ledger that an honest verifier has at least, if verifiers claim
// these: the (f+1)-th largest.
func Honest(sizes []uint64, faulty int) uint64 {
	slices.Sort(sizes)
	return sizes[max(len(sizes)-1-faulty, 0)]
}

// FollowerIn is Follower with another file name, for a process that runs beside
// commands of the same data directory.
func (n *Node) FollowerIn(name string) (*chain.Follower, error) {
	return n.follower(filepath.Join(n.Config.DataDir, name))
}
