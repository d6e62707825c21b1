package chain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/internal/disk"
)

// replica is the part that [Node] and [Follower] share: a ledger that one
// goroutine extends and any number read.
type replica struct {
	origin   string
	genesis  []fsm.Roster      // the roster in GENESIS
	excluded []fsm.ExcludedKey // see FollowerConfig.Evidence
	changed  signal            // broadcast after every batch, note and halt

	mu     sync.RWMutex
	ledger *ledger     // its fields are guarded by mu; its database is not
	newest note.Signed // newest quorum-cosigned note of this ledger; Size 0 if none
	halted error       // why the replica no longer advances
}

// View calls f with the current state under the read lock. f must not retain
// the state or call the replica's methods.
func (r *replica) View(f func(*fsm.State)) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	f(r.ledger.state)
}

// LedgerTime returns [fsm.State.LedgerTime]. It takes no lock, so it may be
// called from within View.
func (r *replica) LedgerTime() int64 { return r.ledger.time.Load() }

// Until blocks until cond holds, and evaluates it under the read lock after
// every change. A nil result means that cond held at some moment, even if it no
// longer does. cond must not call the replica's methods: a second read lock
// deadlocks if a writer is waiting.
func (r *replica) Until(ctx context.Context, cond func(*fsm.State) bool) error {
	return r.await(ctx, func() bool { return cond(r.ledger.state) })
}

// await blocks until cond, evaluated under the read lock, holds. It fails if
// the replica halts or ctx ends first.
func (r *replica) await(ctx context.Context, cond func() bool) error {
	for {
		next := r.changed.next()
		r.mu.RLock()
		ok, halted := cond(), r.halted
		r.mu.RUnlock()
		switch {
		case ok:
			return nil
		case halted != nil:
			if errors.Is(halted, ErrStopped) && ctx.Err() != nil {
				return ctx.Err() // the cancellation caused the stop, so report that
			}
			return halted
		}
		if !wait(ctx, next, nil) {
			return ctx.Err()
		}
	}
}

// stop makes all waiters return err. Only the first reason is recorded.
func (r *replica) stop(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.halted = cmp.Or(r.halted, err)
	r.changed.broadcast()
}

// Checkpoint returns the newest quorum-cosigned note, or nil if there is none
// yet.
func (r *replica) Checkpoint() []byte { return r.checkpoint().Note }

func (r *replica) checkpoint() note.Signed {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.newest
}

// Size returns the number of leaves, which is at least the size of the newest
// checkpoint.
func (r *replica) Size() uint64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.ledger.tree.Size()
}

// Leaf returns one leaf.
func (r *replica) Leaf(index uint64) ([]byte, error) { return r.ledger.leaf(index) }

// rosters returns every set of verifiers so far, oldest first. It falls back to
// the one in GENESIS if the state has none, as in benchmarks without the real
// state machine. The caller must hold mu or have exclusive access.
func (r *replica) rosters() []fsm.Roster {
	if r.ledger != nil && r.ledger.state != nil {
		if lists := r.ledger.state.Rosters(); len(lists) > 0 {
			return fsm.Exclude(lists, r.excluded...)
		}
	}
	return r.genesis
}

// newestRoster returns the last roster, which may not be active yet.
func (r *replica) newestRoster() fsm.Roster {
	r.mu.RLock()
	defer r.mu.RUnlock()
	lists := r.rosters()
	return lists[len(lists)-1]
}

// activeRoster returns the roster that applies to the next leaf.
func (r *replica) activeRoster() (list fsm.Roster) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for i, l := range r.rosters() {
		if i == 0 || l.From <= r.ledger.tree.Size() {
			list = l
		}
	}
	return list
}

// Policy returns the cosignature policy for a checkpoint of size leaves,
// according to the rosters that this replica knows.
func (r *replica) Policy(size uint64) note.Policy {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.policyAt(size)
}

// policyAt is Policy for a caller that holds mu or has exclusive access.
func (r *replica) policyAt(size uint64) note.Policy { return fsm.PolicyAt(r.origin, r.rosters(), size) }

// verifyNote verifies that a quorum of the applicable roster cosigned the note
// in data. The caller must hold mu or have exclusive access.
func (r *replica) verifyNote(data []byte) (note.Signed, error) {
	cp, err := note.ParseUnverified(data) // the note's size selects the roster
	if err != nil {
		return note.Signed{}, err
	}
	return fsm.PolicyAt(r.origin, r.rostersFor(data), cp.Size).Verify(data)
}

// loadNote loads the stored note and checks that the leaves are consistent with
// it.
func (r *replica) loadNote() error {
	data, err := r.ledger.readValue(bucketNote, "newest")
	if err != nil || data == nil {
		return err
	}
	s, err := r.verifyNote(data)
	if err != nil {
		return disk.Damaged(r.ledger.path, "stored note: %v", err)
	}
	if root, err := r.ledger.root(s.Size); err != nil || root != s.Root {
		return fmt.Errorf("%w: a quorum signed %d leaves with another root", ErrDiverged, s.Size)
	}
	r.newest = s
	return nil
}

// wait blocks until change or timer fires, and returns false if ctx ends first.
// Either channel may be nil.
func wait(ctx context.Context, change <-chan struct{}, timer <-chan time.Time) bool {
	select {
	case <-change:
	case <-timer:
	case <-ctx.Done():
		return false
	}
	return true
}

// signal wakes any number of waiters. The zero value is ready.
type signal struct {
	mu sync.Mutex
	ch chan struct{}
}

// next returns a channel that the next broadcast closes.
func (s *signal) next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch == nil {
		s.ch = make(chan struct{})
	}
	return s.ch
}

func (s *signal) broadcast() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch != nil {
		close(s.ch)
		s.ch = nil
	}
}
