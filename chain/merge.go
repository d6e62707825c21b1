package chain

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/config"
	"statnet/internal/disk"
)

// Merger joins copies of a ledger whose verifiers are lost into the longest one. It trusts no copy: unlike a [Follower]
// it also takes leaves that no checkpoint covers, and verifies all their signatures. It is not safe for concurrent use.
type Merger struct {
	replica ledger.Replica
	file    string
	genesis []byte
	cluster *config.Cluster
	covered uint64 // size of the checkpoint that [Merger.AddUnder] is going to verify
}

// OpenMerger opens or creates a file in the format of a verifier's ledger.db.
func OpenMerger(file string, genesis []byte, cluster *config.Cluster) (*Merger, error) {
	g, origin, err := ledger.GenesisOf(genesis)
	if err != nil {
		return nil, err
	}
	m := &Merger{file: file, genesis: genesis, cluster: cluster}
	m.replica.Origin, m.replica.Genesis = origin, fsm.FirstRoster(g)
	return m, m.open()
}

func (m *Merger) open() error {
	l, err := ledger.Open(m.file, disk.OpenLog, m.genesis, m.cluster, ledger.RealState)
	if err != nil {
		return err
	}
	m.replica.Ledger = l
	return m.replica.LoadNote()
}

// Close releases the file, and saves the state beside it.
func (m *Merger) Close() error {
	m.replica.Stop(ErrStopped)
	m.replica.SaveStateForNextStart()
	return m.replica.Close()
}

// Add adds the leaves from an index on, and a cosigned checkpoint that ends no later than they do, unless that is nil.
// It returns [ErrFork] if they contradict what it has. An error leaves the ledger as it was.
func (m *Merger) Add(from uint64, leaves [][]byte, checkpoint []byte) error {
	fresh, err := m.withoutKnown(from, leaves)
	if err != nil {
		return err
	}
	if err := m.checkRoot(fresh, checkpoint); err != nil {
		return err
	}
	newest := m.replica.Newest
	m.replica.State.AssumeCheckpointedUntil(max(m.covered, claimedSize(checkpoint))) // the transaction verifies its quorum
	err = m.replica.DB.Update(func(tx *bolt.Tx) error {
		if err := m.replica.ReplayLeaves(tx, fresh...); err != nil {
			return err
		}
		if newest, err = m.storeIfNewer(tx, checkpoint); err != nil {
			return err
		}
		return m.replica.PutHead(tx)
	})
	if err != nil { // the state in memory is ahead of the file
		return errors.Join(err, m.replica.Close(), m.open())
	}
	m.replica.Newest = newest
	return nil
}

// AddUnder calls add, whose calls of [Merger.Add] must reach a checkpoint, and then verifies that checkpoint. The
// verifiers' signatures of the leaves under it are skipped meanwhile, so after an error the caller must discard the file
// and all that it has derived from the leaves.
func (m *Merger) AddUnder(checkpoint []byte, add func() error) error {
	m.covered = claimedSize(checkpoint)
	err := add()
	m.covered = 0
	if err != nil {
		return err
	}
	return m.Add(m.Size(), nil, checkpoint)
}

// claimedSize returns the number of leaves that a checkpoint claims to cover, or 0 if it is malformed.
func claimedSize(checkpoint []byte) uint64 {
	claimed, err := note.ParseUnverified(checkpoint)
	if err != nil {
		return 0
	}
	return claimed.Size
}

// withoutKnown compares the leaves that the ledger has already, and returns the others.
func (m *Merger) withoutKnown(from uint64, leaves [][]byte) ([][]byte, error) {
	if from > m.Size() {
		return nil, fmt.Errorf("leaf %d follows a ledger of %d leaves", from, m.Size())
	}
	for ; len(leaves) > 0 && from < m.Size(); from, leaves = from+1, leaves[1:] {
		own, err := m.Leaf(from)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(own, leaves[0]) {
			return nil, fmt.Errorf("leaf %d differs from that of another copy: %w", from, ErrFork)
		}
	}
	return leaves, nil
}

// checkRoot checks that the ledger, extended by fresh, has the root that a checkpoint claims.
func (m *Merger) checkRoot(fresh [][]byte, checkpoint []byte) error {
	if len(checkpoint) == 0 {
		return nil
	}
	claimed, err := note.ParseUnverified(checkpoint)
	if err != nil {
		return fmt.Errorf("read checkpoint: %w", err)
	}
	if size := m.Size() + uint64(len(fresh)); claimed.Size > size {
		return fmt.Errorf("checkpoint of %d leaves, of which there are %d", claimed.Size, size)
	}
	root, err := m.rootAt(claimed.Size, fresh)
	if err == nil && root != claimed.Root {
		err = fmt.Errorf("checkpoint of %d leaves has another root: %w", claimed.Size, ErrFork)
	}
	return err
}

func (m *Merger) rootAt(size uint64, fresh [][]byte) (merkle.Hash, error) {
	if size <= m.Size() {
		return m.replica.Root(size)
	}
	tree := m.replica.Tree.Clone()
	for _, leaf := range fresh[:size-m.Size()] {
		tree.Append(merkle.LeafHash(leaf))
	}
	return tree.Root(), nil
}

// storeIfNewer verifies a checkpoint's quorum under the rosters of the replayed leaves, and returns the newest checkpoint.
func (m *Merger) storeIfNewer(tx *bolt.Tx, checkpoint []byte) (note.Signed, error) {
	if len(checkpoint) == 0 {
		return m.replica.Newest, nil
	}
	s, err := m.replica.VerifyNote(checkpoint)
	if err != nil {
		return s, fmt.Errorf("verify checkpoint: %w", err)
	}
	if s.Size <= m.replica.Newest.Size {
		return m.replica.Newest, nil
	}
	return s, ledger.PutValue(tx, ledger.BucketNote, "newest", s.Note)
}

// Size returns the number of leaves.
func (m *Merger) Size() uint64 { return m.replica.Size() }

// IsCosigned reports whether a checkpoint covers every leaf. Only then may a [Follower] open the file.
func (m *Merger) IsCosigned() bool { return m.replica.Newest.Size == m.Size() }

// Leaf returns one leaf.
func (m *Merger) Leaf(index uint64) ([]byte, error) { return m.replica.Leaf(index) }

// View calls fn with the state after the last leaf.
func (m *Merger) View(fn func(*fsm.State)) { m.replica.View(fn) }

// Time returns the ledger time after the last leaf.
func (m *Merger) Time() time.Time { return time.UnixMilli(m.replica.LedgerTime()) }
