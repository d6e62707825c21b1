package ledgertest

import (
	"cmp"
	"context"
	"fmt"
	"testing"
	"time"

	"statnet/chain/note"
	"statnet/test/testkit"
)

// Reader is the part of a chain.Follower that [Follow] needs. The tests of
// package chain import this package, so it cannot name that type.
type Reader interface {
	Run(context.Context) error
	WaitForCheckpoint(ctx context.Context, size uint64) error
	Checkpoint() []byte
}

// Follow runs r until its checkpoint covers size leaves.
func Follow(t testing.TB, r Reader, size uint64) error {
	t.Helper()
	return FollowFor(t, r, size, time.Minute)
}

// FollowFor is like [Follow], but gives up after limit.
func FollowFor(t testing.TB, r Reader, size uint64, limit time.Duration) error {
	t.Helper()
	ctx := testkit.Within(t, limit)
	stop := testkit.Go(t, r.Run)
	err := r.WaitForCheckpoint(ctx, size)
	if err = cmp.Or(stop(), err); err != nil {
		return err
	}
	cp, err := note.ParseUnverified(r.Checkpoint())
	if err == nil && cp.Size < size {
		err = fmt.Errorf("the checkpoint covers %d leaves, want %d", cp.Size, size)
	}
	return err
}
