package chain

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"statnet/chain/blob"
	"statnet/chain/note"
	"statnet/chain/raftstore"
	"statnet/chain/record"
)

// Node is a verifier's ledger. Its methods may be called from any goroutine,
// before, during and after Run; without Run nothing is added or signed.
type Node struct {
	replica
	cfg       Config
	log       *slog.Logger
	fresh     newState
	anew      bool   // GENESIS names older rules than 5
	waits     bool   // so does the ledger: see update.go
	update    update // while it waits
	store     *raftstore.Store
	signers   []keySigner // the first cosigning key's first; none if diverged
	blobs     *blob.Store
	snapshots *snapshots
	wanted    chan manifest // from raft's thread to restoreLoop
	copying   atomic.Bool   // leaves are on their way, for Metrics
	rates     rates

	closed sync.Once

	cutMu sync.Mutex // held by the one attempt to post a CUT

	raft          atomic.Pointer[raft.Raft] // nil unless running
	stopTransport func()                    // set before raft is

	// Guarded by mu.
	watch       watched // for Metrics
	handed      uint64  // newest raft entry that raft has applied in this run
	voting      configured
	wantsCut    bool      // a leaf after the last CUT asks for one soon
	yielded     time.Time // when leadership was last handed on for lack of room
	yieldWarned time.Time // when a failure of that was last logged as a warning
	toSign      []signJob
	lines       map[string][]held // by verifier id: its newest lines, see hold
	mine        note.Checkpoint   // own newest signed one; Size 0 if none
	suspects    []suspicion       // contradictions that were seen and not shown yet
	outdated    map[string]bool   // verifiers that lack newest
}

// Run votes, applies and signs until ctx is cancelled, then hands leadership on,
// closes every file and returns nil. A diverged node serves reads until then;
// any other stop is an error. Run is called once.
//
// ErrBegins says that rules 5 begin: the caller opens the node again.
func (n *Node) Run(ctx context.Context) error {
	defer n.Close()
	if err := n.haltedErr(); err != nil {
		_ = n.cfg.Listener.Close() // peers see at once that nobody votes here
		return n.serveReads(ctx, err)
	}
	if err := n.startRaft(); err != nil {
		return err
	}
	loops := []func(context.Context) error{n.cutLoop, n.signLoop, n.restoreLoop, n.retainLoop, n.votersLoop, n.pushAll}
	if n.waits {
		loops = []func(context.Context) error{n.takeLoop, n.proposeLoop, n.knowLoop}
	}
	eg, work := errgroup.WithContext(ctx)
	for _, loop := range loops {
		eg.Go(func() error { return loop(work) })
	}
	eg.Go(func() error {
		_ = n.await(work, func() bool { return false }) // until a loop ends or the node halts
		return n.haltedErr()
	})
	err := eg.Wait()
	n.stopRaft(err == nil || errors.Is(err, ErrBegins))
	if err == nil || ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return n.serveReads(ctx, err)
}

// serveReads keeps a diverged node's files open for readers; what it holds is
// evidence. Other reasons end Run.
func (n *Node) serveReads(ctx context.Context, err error) error {
	if !errors.Is(err, ErrDiverged) {
		return fmt.Errorf("verifier %s: %w", n.cfg.ID, err)
	}
	<-ctx.Done()
	return nil
}

// Close releases the files. Run does it; it is for a node that never ran.
func (n *Node) Close() (err error) {
	n.closed.Do(func() {
		n.stop(ErrStopped)
		err = errors.Join(n.closeFiles(), n.cfg.Listener.Close())
	})
	return err
}

// closeFiles closes those that are open.
func (n *Node) closeFiles() (err error) {
	for _, s := range n.signers {
		err = errors.Join(err, s.Close())
	}
	if n.store != nil {
		err = errors.Join(err, n.store.Close())
	}
	if n.ledger != nil {
		err = errors.Join(err, n.ledger.close())
	}
	return err
}

func (n *Node) haltedErr() error {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.halted
}

// Waits reports whether the ledger has older rules than this verifier takes part in: it
// applies and signs nothing, see update.go.
func (n *Node) Waits() bool { return n.waits }

// Blobs is this verifier's store of ciphertexts and proofs.
func (n *Node) Blobs() *blob.Store { return n.blobs }

// Status is what a health page shows.
type Status struct {
	Size     uint64      // leaves applied
	Root     record.Hash // of these
	Raft     string      // "Leader", "Follower", "Candidate", "Shutdown", or "Waiting", see Waits
	Leader   string      // id, "" if none is known
	Term     uint64      // raft's; it rises with each election
	Cosigned uint64      // size of the newest q-cosigned checkpoint
	Signed   uint64      // size of the newest checkpoint signed by this node
	Halted   string      // why it stopped voting and signing, "" if it did not
	Diverged string      // the same, if its files contradict the cluster's
	Full     string      // what it refuses for want of disk space, "" for nothing
	Waits    string      // what it waits for before it takes part, "" if it does
	Updating string      // the same for who asks questions meanwhile

	Restoring bool // leaves are fetched from other verifiers
}

// Restoring is the health of a verifier that fetches the leaves of a snapshot. The status command of
// other builds matches it, so it must not change.
const Restoring = "copying the ledger from the other verifiers"

// Status reports the node's state.
func (n *Node) Status() Status {
	s := Status{Raft: raft.Shutdown.String(), Signed: n.lastSigned(), Full: n.full(), Restoring: n.copying.Load()}
	if r := n.running(); r != nil {
		_, id := r.LeaderWithID()
		s.Raft, s.Leader, s.Term = r.State().String(), string(id), r.CurrentTerm()
	}
	if n.waits && s.Raft != raft.Shutdown.String() {
		s.Raft, s.Leader = "Waiting", "" // whoever leads there leads no ledger
		s.Waits, s.Updating = n.progress(), n.updating()
	}
	n.mu.RLock()
	defer n.mu.RUnlock()
	s.Size, s.Root, s.Cosigned = n.ledger.tree.Size(), n.ledger.tree.Root(), n.newest.Size
	if n.halted != nil {
		s.Halted = n.halted.Error()
		if errors.Is(n.halted, ErrDiverged) {
			s.Diverged = s.Halted
		}
	}
	return s
}

func (n *Node) lastSigned() (size uint64) {
	for _, s := range n.signers {
		size = max(size, s.Last().Size)
	}
	return size
}

// Wait returns once the newest q-cosigned note covers more than size leaves,
// and its size.
func (n *Node) Wait(ctx context.Context, size uint64) (uint64, error) {
	var got uint64
	err := n.await(ctx, func() bool {
		got = n.newest.Size
		return got > size
	})
	return got, err
}

func (n *Node) file(name string) string { return filepath.Join(n.cfg.Dir, name) }
