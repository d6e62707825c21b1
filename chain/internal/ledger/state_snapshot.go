package ledger

import (
	"encoding/binary"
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
// added since the last one. A failed write is ignored, because it only slows
// the next start.
func (l *Ledger) saveState(tx *bolt.Tx) error {
	size := l.Tree.Size()
	if size < l.SaveStateAt || l.State.Size() != size || l.State.IsReplay() {
		return nil
	}
	state, err := l.State.Snapshot()
	if err != nil {
		return err
	}
	root := l.Tree.Root()
	b := append(root[:], state...)
	l.SaveStateAt = size + max(SaveStateEvery, uint64(len(b)/stateBytesPerLeaf))
	tx.OnCommit(func() {
		_ = disk.WriteFile(l.stateFile(), binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)))
	})
	return nil
}

// saveAfterLongReplay lets the next write save the state if the start has replayed a hundredth of
// the usual distance from the snapshot of size saved. A querier starts for every query, and would
// otherwise replay the same leaves each time.
func (l *Ledger) saveAfterLongReplay(saved uint64) {
	if 100*(l.Tree.Size()-saved) >= l.SaveStateAt-saved {
		l.SaveStateAt = l.Tree.Size()
	}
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
	l.State, l.Tree = s, tree
	l.SaveStateAt = s.Size() + max(SaveStateEvery, uint64(len(b)/stateBytesPerLeaf))
}
