package chain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/internal/disk"
)

// replica is what a verifier's ledger and a reader's copy have in common: one goroutine
// extends it, any number read it.
type replica struct {
	origin   string
	genesis  []fsm.Roster      // GENESIS's list of verifiers
	excluded []fsm.ExcludedKey // by files; see FollowerConfig.Evidence
	changed  signal            // after every batch, note and stop

	mu     sync.RWMutex
	ledger *ledger     // its fields are guarded by mu; its database is not
	newest note.Signed // q-cosigned and of these leaves; Size 0 if none
	halted error       // why nothing comes any more
}

// View calls f with the state of all leaves; f must not keep it, nor call the replica.
func (r *replica) View(f func(*fsm.State)) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	f(r.ledger.state)
}

// LedgerTime is State.LedgerTime without a lock: also for whoever is inside View.
func (r *replica) LedgerTime() int64 { return r.ledger.time.Load() }

// Until returns once cond holds; it is asked again after every change. Nil means it held,
// whatever came after. It must not call the replica: a second read lock waits for a writer
// that waits for the first.
func (r *replica) Until(ctx context.Context, cond func(*fsm.State) bool) error {
	return r.await(ctx, func() bool { return cond(r.ledger.state) })
}

// await asks cond under the read lock until it holds.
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
				return ctx.Err() // both were: only that it was cancelled
			}
			return halted
		}
		if !wait(ctx, next, nil) {
			return ctx.Err()
		}
	}
}

// stop makes those who wait return err. The first reason stays.
func (r *replica) stop(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.halted = cmp.Or(r.halted, err)
	r.changed.broadcast()
}

// Checkpoint is the newest q-cosigned note, nil before the first.
func (r *replica) Checkpoint() []byte { return r.checkpoint().Note }

func (r *replica) checkpoint() note.Signed {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.newest
}

// Size is the number of leaves, at least those of Checkpoint.
func (r *replica) Size() uint64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.ledger.tree.Size()
}

// Leaf returns one leaf.
func (r *replica) Leaf(index uint64) ([]byte, error) { return r.ledger.leaf(index) }

// lists are the lists of verifiers so far. GENESIS's stands in while the state has none:
// benchmarks run without rules. Caller holds mu or is alone.
func (r *replica) lists() []fsm.Roster {
	if r.ledger != nil && r.ledger.state != nil {
		if lists := r.ledger.state.Rosters(); len(lists) > 0 {
			return fsm.Exclude(lists, r.excluded...)
		}
	}
	return r.genesis
}

// newestList is the last list of verifiers, in force or not yet.
func (r *replica) newestList() fsm.Roster {
	r.mu.RLock()
	defer r.mu.RUnlock()
	lists := r.lists()
	return lists[len(lists)-1]
}

// inForce is the list of verifiers that counts for the next leaf.
func (r *replica) inForce() (list fsm.Roster) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for i, l := range r.lists() {
		if i == 0 || l.From <= r.ledger.tree.Size() {
			list = l
		}
	}
	return list
}

// Policy says whose cosignatures make a checkpoint of size leaves, as far as the lists of
// verifiers are known here.
func (r *replica) Policy(size uint64) note.Policy {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.policyAt(size)
}

// policyAt is Policy for who holds mu or is alone.
func (r *replica) policyAt(size uint64) note.Policy { return fsm.PolicyAt(r.origin, r.lists(), size) }

// verify checks a note by these lists. Caller holds mu or is alone.
func (r *replica) verify(data []byte) (note.Signed, error) {
	cp, err := note.Unsigned(data) // its size alone says whose signatures count
	if err != nil {
		return note.Signed{}, err
	}
	lists := r.lists()
	if lists[len(lists)-1].Rules == 0 && namedIn(data, r.origin) != r.origin {
		// Rules 5 have begun behind these leaves: the same quorum says so as of anything else.
		lists = slices.Clone(lists)
		for i := range lists {
			lists[i].Rules = fsm.TallyRules
		}
	}
	return fsm.PolicyAt(r.origin, lists, cp.Size).Verify(data)
}

// loadNote reads back the note that these leaves must stay consistent with.
func (r *replica) loadNote() error {
	data, err := r.ledger.read(bucketNote, "newest")
	if err != nil || data == nil {
		return err
	}
	s, err := r.verify(data)
	if err != nil {
		return disk.Damaged(r.ledger.path, "stored note: %v", err)
	}
	if root, err := r.ledger.root(s.Size); err != nil || root != s.Root {
		return fmt.Errorf("%w: a quorum signed %d leaves with another root", ErrDiverged, s.Size)
	}
	r.newest = s
	return nil
}

// wait returns with a change or a timer, either of which may be nil; false if ctx ends before.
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

// next is closed by the first broadcast after this call.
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
