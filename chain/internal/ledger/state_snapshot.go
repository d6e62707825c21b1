package ledger

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"strings"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/config"
	"statnet/internal/disk"
)

// The file ledger.state holds a recent snapshot of the state machine, so that a
// start replays only the leaves after it. It is separate from ledger.db because
// rewriting a large value would fragment the database.

const (
	SaveStateEvery    = 5000 // least number of leaves between two snapshots
	stateBytesPerLeaf = 500  // snapshot bytes written per leaf: a large state is saved less often
)

// stateFile returns the path of the snapshot. The file holds Merkle root ||
// state || CRC32C of both.
func (l *Ledger) stateFile() string { return strings.TrimSuffix(l.Path, ".db") + ".state" }

// saveState writes a snapshot after tx commits, if enough leaves have been
// added since the last one.
func (l *Ledger) saveState(tx *bolt.Tx) error {
	if l.Tree.Size() < l.SaveStateAt {
		return nil
	}
	write, err := l.prepareSnapshot()
	if write != nil {
		tx.OnCommit(write)
	}
	return err
}

// SaveStateForNextStart writes a snapshot if a start would replay more than a
// hundredth of the usual distance between two. A command starts far more often
// than a node, and would otherwise replay the same leaves each time.
func (r *Replica) SaveStateForNextStart() {
	r.Lock()
	defer r.Unlock()
	if !errors.Is(r.Halted, ErrStopped) { // the state may be ahead of the file
		return
	}
	if r.temp != "" || 100*(r.Tree.Size()-r.savedAt) < r.SaveStateAt-r.savedAt {
		return
	}
	if write, _ := r.prepareSnapshot(); write != nil {
		write()
	}
}

// prepareSnapshot encodes the state and returns the function that writes it, or
// nil for a state that cannot be restored. A failed write is ignored, because it
// only slows the next start.
func (l *Ledger) prepareSnapshot() (write func(), err error) {
	if l.State.Size() != l.Tree.Size() || l.State.IsReplay() {
		return nil, nil
	}
	state, err := l.State.Snapshot()
	if err != nil {
		return nil, err
	}
	root := l.Tree.Root()
	b := append(root[:], state...)
	l.noteSnapshot(len(b))
	return func() {
		_ = disk.WriteLikeFolder(l.stateFile(), binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)))
	}, nil
}

// noteSnapshot records that the present state has a snapshot of so many bytes.
func (l *Ledger) noteSnapshot(bytes int) {
	l.savedAt = l.Tree.Size()
	l.SaveStateAt = l.savedAt + max(SaveStateEvery, uint64(bytes/stateBytesPerLeaf))
}

// LoadState loads the snapshot if it exists, this build can read it, and its
// root matches the stored leaves. Otherwise it leaves l unchanged, to be
// replayed from leaf 0.
func (l *Ledger) LoadState(cluster *config.Cluster) {
	b, err := os.ReadFile(l.stateFile())
	if err != nil || len(b) < merkle.HashSize+4 || binary.BigEndian.Uint32(b[len(b)-4:]) != crc32.Checksum(b[:len(b)-4], castagnoli) {
		return
	}
	b = b[:len(b)-4]
	s, err := fsm.Restore(cluster, b[merkle.HashSize:], l.Leaf)
	if err != nil {
		return
	}
	tree, err := merkle.LoadFrontier(s.Size(), l)
	if err != nil || tree.Root() != merkle.Hash(b[:merkle.HashSize]) {
		return
	}
	l.State.Adopt(s)
	l.Tree = tree
	l.noteSnapshot(len(b))
}
