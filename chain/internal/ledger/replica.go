package ledger

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/internal/disk"
)

// Replica is the part that a follower and a verifier's node share: a ledger that
// one goroutine extends and any number read.
//
// One lock covers the state and the disk. The writer holds it until its
// transaction has committed, so no reader sees a leaf that a power cut could
// remove, and no verifier signs one. Readers wait for the batch in return.
type Replica struct {
	Origin   string
	Genesis  []fsm.Roster      // the roster in GENESIS
	Excluded []fsm.ExcludedKey // keys whose cosignatures no longer count
	Changed  Signal            // broadcast after every batch, note and halt

	sync.RWMutex
	*Ledger             // the lock guards its fields, but not its database
	Newest  note.Signed // newest quorum-cosigned note of this ledger; Size 0 if none
	Halted  error       // why the replica no longer advances
}

// View calls f with the current state under the read lock. f must not retain
// the state or call the replica's methods.
func (r *Replica) View(f func(*fsm.State)) {
	r.RLock()
	defer r.RUnlock()
	f(r.State)
}

// LedgerTime returns [fsm.State.LedgerTime]. It takes no lock, so it may be
// called from within View.
func (r *Replica) LedgerTime() int64 { return r.Time.Load() }

// Until blocks until cond holds, and evaluates it under the read lock after
// every change. A nil result means that cond held at some moment, even if it no
// longer does. cond must not call the replica's methods: a second read lock
// deadlocks if a writer is waiting.
func (r *Replica) Until(ctx context.Context, cond func(*fsm.State) bool) error {
	return r.Await(ctx, func() bool { return cond(r.State) })
}

// Await blocks until cond, evaluated under the read lock, holds. It fails if
// the replica halts or ctx ends first.
func (r *Replica) Await(ctx context.Context, cond func() bool) error {
	for {
		next := r.Changed.Next()
		r.RLock()
		ok, halted := cond(), r.Halted
		r.RUnlock()
		switch {
		case ok:
			return nil
		case halted != nil:
			if errors.Is(halted, ErrStopped) && ctx.Err() != nil {
				return ctx.Err() // the cancellation caused the stop, so report that
			}
			return halted
		}
		if !Wait(ctx, next, nil) {
			return ctx.Err()
		}
	}
}

// Stop makes all waiters return err. Only the first reason is recorded.
func (r *Replica) Stop(err error) {
	r.Lock()
	defer r.Unlock()
	r.Halted = cmp.Or(r.Halted, err)
	r.Changed.Broadcast()
}

// Checkpoint returns the newest quorum-cosigned note, or nil if there is none
// yet.
func (r *Replica) Checkpoint() []byte { return r.NewestNote().Note }

// NewestNote is like [Replica.Checkpoint], but returns the parsed note.
func (r *Replica) NewestNote() note.Signed {
	r.RLock()
	defer r.RUnlock()
	return r.Newest
}

// Size returns the number of leaves, which is at least the size of the newest
// checkpoint.
func (r *Replica) Size() uint64 {
	r.RLock()
	defer r.RUnlock()
	return r.Tree.Size()
}

// Rosters returns every set of verifiers so far, oldest first. It falls back to
// the one in GENESIS if the state has none, as in benchmarks without the real
// state machine. The caller must hold the lock or have exclusive access.
func (r *Replica) Rosters() []fsm.Roster {
	if r.Ledger != nil && r.State != nil {
		if lists := r.State.Rosters(); len(lists) > 0 {
			return fsm.Exclude(lists, r.Excluded...)
		}
	}
	return r.Genesis
}

// NewestRoster returns the last roster, which may not be active yet.
func (r *Replica) NewestRoster() fsm.Roster {
	r.RLock()
	defer r.RUnlock()
	lists := r.Rosters()
	return lists[len(lists)-1]
}

// ActiveRoster returns the roster that applies to the next leaf.
func (r *Replica) ActiveRoster() (list fsm.Roster) {
	r.RLock()
	defer r.RUnlock()
	for i, l := range r.Rosters() {
		if i == 0 || l.From <= r.Tree.Size() {
			list = l
		}
	}
	return list
}

// Policy returns the cosignature policy for a checkpoint of size leaves,
// according to the rosters that this replica knows.
func (r *Replica) Policy(size uint64) note.Policy {
	r.RLock()
	defer r.RUnlock()
	return r.PolicyAt(size)
}

// PolicyAt is Policy for a caller that holds the lock or has exclusive access.
func (r *Replica) PolicyAt(size uint64) note.Policy { return fsm.PolicyAt(r.Origin, r.Rosters(), size) }

// VerifyNote verifies that a quorum of the applicable roster cosigned the note
// in data. The caller must hold the lock or have exclusive access.
func (r *Replica) VerifyNote(data []byte) (note.Signed, error) {
	cp, err := note.ParseUnverified(data) // the note's size selects the roster
	if err != nil {
		return note.Signed{}, err
	}
	return fsm.PolicyAt(r.Origin, r.rostersFor(data), cp.Size).Verify(data)
}

// LoadNote loads the stored note and checks that the leaves are consistent with
// it.
func (r *Replica) LoadNote() error {
	data, err := r.ReadValue(BucketNote, "newest")
	if err != nil || data == nil {
		return err
	}
	s, err := r.VerifyNote(data)
	if err != nil {
		return disk.Damaged(r.Path, "stored note: %v", err)
	}
	root, err := r.Root(s.Size)
	if damage := r.DB.Damage(); damage != nil {
		return damage // unlike divergence, damage can be repaired
	}
	if err != nil || root != s.Root {
		return fmt.Errorf("%w: a quorum signed %d leaves with another root", ErrDiverged, s.Size)
	}
	r.Newest = s
	return nil
}

// AnyKeyPolicy returns a policy that accepts every key of every roster. It
// verifies single cosignatures before it is known which quorum applies to them.
func AnyKeyPolicy(origin string, lists []fsm.Roster) note.Policy {
	p := note.Policy{Origin: origin, Quorum: 1}
	seen := map[note.LineKey]bool{}
	for _, r := range lists {
		for _, v := range r.Verifiers {
			c := note.NewCosigner(origin, v.ID, bytes.Clone(v.CosignKey[:]))
			if k := (note.LineKey{Name: c.Name, KeyID: c.KeyID()}); !seen[k] {
				seen[k] = true
				p.Cosigners = append(p.Cosigners, c)
			}
		}
	}
	return p
}
