package chain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/disk"
)

// FollowerConfig is what a reader of the ledger needs.
type FollowerConfig struct {
	Genesis []byte          // leaf 0, pinned
	Cluster *config.Cluster // cluster.yaml; GENESIS carries its digest
	Sources []Source        // verifiers of cluster.yaml; all are watched, any may deliver
	// Later reaches a verifier that a ROSTER let in, or gave another address, which
	// must count for its Source of before, too; nil: only Sources are watched. It
	// must not wait.
	Later func(record.GenesisVerifier) Source
	// Forked is called with a *ForkError before Run or CheckTicket returns it, so that
	// the evidence is kept. It may be called more than once, from several goroutines;
	// may be nil.
	Forked func(error)
	// Evidence is what this reader was shown about verifiers. Their signatures do
	// not count under what it reads from now on; what it has read stays.
	Evidence []*record.Evidence
	File     string       // bbolt file of leaves and the last note; "" keeps nothing beyond the process
	Log      *slog.Logger // default slog.Default
}

// Follower is a checked copy of the ledger: every leaf in it is under a
// checkpoint that q verifiers cosigned and that extends all seen before. Servers,
// gateways and queriers act on this copy only. Safe for concurrent use.
type Follower struct {
	replica
	cfg FollowerConfig
	log *slog.Logger

	slot     chan struct{}  // held by the one source that extends the copy
	unproven map[int][]byte // by source: a q-cosigned note that it could not connect to this copy; guarded by mu
}

// NewFollower opens the file, checks it and folds what it holds. A file that
// another process holds is disk.ErrLocked.
func NewFollower(cfg FollowerConfig) (*Follower, error) { return newFollower(cfg, realState) }

func newFollower(cfg FollowerConfig, fresh newState) (*Follower, error) {
	f := &Follower{cfg: cfg, log: cmp.Or(cfg.Log, slog.Default()), slot: make(chan struct{}, 1), unproven: map[int][]byte{}}
	g, origin, err := genesisOf(cfg.Genesis)
	if err != nil {
		return nil, fmt.Errorf("open ledger copy: %w", err)
	}
	if cfg.Cluster == nil || g.Cluster != cfg.Cluster.Digest {
		return nil, errors.New("open ledger copy: GENESIS names another cluster.yaml")
	}
	f.origin, f.genesis = origin, fsm.FirstRoster(g)
	if f.ledger, err = openLedger(cfg.File, disk.OpenAfterCut, cfg.Genesis, cfg.Cluster, fresh); err != nil {
		return nil, fmt.Errorf("open ledger copy: %w", err)
	}
	f.ledger.state.Vouched("") // see accept
	if err := f.loadNote(); err != nil {
		if errors.Is(err, ErrDiverged) {
			err = disk.Damaged(f.ledger.path, "%v", err) // a copy is fetched again
		}
		return nil, errors.Join(fmt.Errorf("open ledger copy: %w", err), f.ledger.close())
	}
	f.exclude(cfg.Evidence)
	return f, nil
}

// exclude leaves out keys that signed two ledgers: for notes larger than the last.
func (f *Follower) exclude(shown []*record.Evidence) {
	for _, e := range shown {
		if f.ledger.state.CheckEvidence(e) != nil {
			continue // of another ledger, or of a verifier that this copy does not know yet
		}
		if key := f.ledger.state.ForkedKey(e); key != ([32]byte{}) {
			f.excluded = append(f.excluded, fsm.ExcludedKey{Key: key, Leaf: f.newest.Size})
			f.log.Warn("a verifier signed two ledgers: its signature does not count", "verifier", e.Accused)
		}
	}
}

// forked passes err on.
func (f *Follower) forked(err error) error {
	if f.cfg.Forked != nil && errors.Is(err, ErrFork) {
		f.cfg.Forked(err)
	}
	return err
}

// Close releases the file, after Run has returned or without it.
func (f *Follower) Close() error {
	f.stop(ErrStopped)
	return f.ledger.close()
}

// accept stores leaves that are under a checkpoint, and the note if they reach its size, in one
// transaction. Leaves before one that needs a newer build are kept.
func (f *Follower) accept(leaves [][]byte, s note.Signed) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var newer error
	covered := false // s is of these leaves
	err := f.ledger.db.Update(func(tx *bolt.Tx) error {
		if err := f.ledger.take(tx, leaves...); errors.Is(err, fsm.ErrNewer) {
			newer = err
		} else if err != nil {
			return err
		}
		if covered = f.ledger.tree.Size() == s.Size && f.policyAt(s.Size).Complete(s) == nil; covered {
			if err := put(tx, bucketNote, "newest", s.Note); err != nil {
				return err
			}
		}
		return f.ledger.putHead(tx)
	})
	if err != nil {
		// The state in memory may be ahead of the file: nothing may follow it.
		return fmt.Errorf("apply leaves: %w", err)
	}
	if covered {
		f.newest = s
	}
	clear(f.unproven)
	f.changed.broadcast()
	return newer
}

// UntilSigned returns once the copy has size leaves and a checkpoint.
func (f *Follower) UntilSigned(ctx context.Context, size uint64) error {
	return f.await(ctx, func() bool { return f.ledger.tree.Size() >= size && len(f.newest.Note) > 0 })
}

// Proof shows that leaf index is in the ledger of size leaves.
func (f *Follower) Proof(index, size uint64) ([]record.Hash, error) {
	if own := f.Size(); size > own {
		return nil, fmt.Errorf("ledger copy of %d leaves, %d wanted: %w", own, size, ErrNotFound)
	}
	hs, err := merkle.ProveInclusion(index, size, f.ledger)
	return recordHashes(hs), err
}

// CheckNote compares the last checkpoint that another node has seen with this copy.
// Nodes send theirs with a question, so two that were shown different ledgers find out
// at their first contact. A contradiction is a *ForkError; the result is nil for no
// note, and for one longer than this copy.
func (f *Follower) CheckNote(data []byte) error {
	if len(data) == 0 {
		return nil
	}
	cp, err := note.Unsigned(data)
	if err != nil {
		return fmt.Errorf("check note: %w", err)
	}
	if cp.Size > f.Size() {
		return nil // it may be signed by verifiers that this copy does not know yet
	}
	s, err := f.Policy(cp.Size).Verify(data)
	if err != nil {
		return fmt.Errorf("check note: %w", err)
	}
	return f.agrees(s)
}

// agrees compares a note with this copy, which is long enough. A contradiction is a *ForkError.
func (f *Follower) agrees(s note.Signed) error {
	root, err := f.ledger.root(s.Size)
	if err != nil {
		return fmt.Errorf("check note: %w", err)
	}
	if root != s.Root {
		return forkOf(f.ledger, f.checkpoint(), s)
	}
	return nil
}
