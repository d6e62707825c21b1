package chain

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/disk"
)

// Buckets of ledger.db. Values in the last two carry a CRC32C. Leaves and
// hashes are checked against each other instead.
const (
	bucketLeaf  = "leaf"  // be64 index -> leaf
	bucketHash  = "hash"  // be64 index -> leaf hash || every node it completed
	bucketKey   = "key"   // idempotency key -> be64 index
	bucketNote  = "note"  // "newest" -> quorum-cosigned note
	bucketState = "state" // "head" -> be64 applied || be64 size || root, and others
)

// Limits of one Entries call.
const (
	maxEntries    = 1000
	maxEntryBytes = 1 << 20
)

// stepFunc is the type of [fsm.State.Step]. Tests substitute a simpler state
// machine.
type stepFunc func(s *fsm.State, index uint64, command []byte) (fsm.Result, error)

type stateFactory func(*config.Cluster) (*fsm.State, stepFunc)

func realState(c *config.Cluster) (*fsm.State, stepFunc) { return fsm.New(c), (*fsm.State).Step }

// ledger holds the leaves on disk, the Merkle tree over them, and the state
// that results from applying them. Reading the database needs no lock. The
// other fields are guarded by the owner's lock.
type ledger struct {
	path string
	temp string // directory of a temporary ledger, otherwise ""
	db   *bolt.DB

	state       *fsm.State
	stepState   stepFunc
	time        atomic.Int64 // state.LedgerTime, for readers without a lock
	tree        merkle.Frontier
	applied     uint64 // Raft index; always 0 in a Follower
	saveStateAt uint64 // tree size at which the next state snapshot is due
}

// openLedger opens or creates the file at path and replays the leaves after the
// state snapshot, or all leaves if there is none. An empty path selects a
// temporary file.
func openLedger(path string, open openBolt, genesis []byte, cluster *config.Cluster, fresh stateFactory) (*ledger, error) {
	temp := ""
	if path == "" {
		var err error
		if temp, err = os.MkdirTemp("", "statnet-ledger-"); err != nil {
			return nil, fmt.Errorf("open temporary ledger: %w", err)
		}
		path = filepath.Join(temp, "ledger.db")
	}
	db, err := openLedgerFile(path, open)
	if err != nil {
		return nil, errors.Join(err, removeTemp(temp))
	}
	l := newLedger(db, path, cluster, fresh)
	l.temp = temp
	_ = removeTemp(temp) // the open file outlives its name; on Windows this fails, and close removes it
	if err = disk.Guard(path, func() error { return l.replayStored(cluster) }); err == nil {
		err = l.ensureGenesis(genesis)
	}
	if err != nil {
		return nil, errors.Join(err, l.close())
	}
	return l, nil
}

// removeTemp removes the directory of a temporary ledger. Tests make it fail as
// it does on Windows.
var removeTemp = os.RemoveAll

func (l *ledger) close() error { return errors.Join(l.db.Close(), removeTemp(l.temp)) }

// newLedger returns a ledger over db that has not replayed any leaf yet.
func newLedger(db *bolt.DB, path string, cluster *config.Cluster, fresh stateFactory) *ledger {
	l := &ledger{path: path, db: db, saveStateAt: saveStateEvery}
	l.state, l.stepState = fresh(cluster)
	return l
}

func (l *ledger) step(index uint64, command []byte) (fsm.Result, error) {
	res, err := l.stepState(l.state, index, command)
	l.time.Store(l.state.LedgerTime())
	return res, err
}

type openBolt func(path string, buckets ...string) (*bolt.DB, error)

func openLedgerFile(path string, open openBolt) (*bolt.DB, error) {
	return open(path, bucketLeaf, bucketHash, bucketKey, bucketNote, bucketState)
}

// replayStored replays the stored leaves after the state snapshot and compares
// the result with the stored head. Earlier leaves are checked against their
// hashes whenever they are read.
func (l *ledger) replayStored(cluster *config.Cluster) error {
	return l.db.View(func(tx *bolt.Tx) error {
		l.loadState(cluster)
		l.time.Store(l.state.LedgerTime())
		hashes, keys := tx.Bucket([]byte(bucketHash)), tx.Bucket([]byte(bucketKey))
		c := tx.Bucket([]byte(bucketLeaf)).Cursor()
		for k, leaf := c.Seek(be64(l.tree.Size())); k != nil; k, leaf = c.Next() {
			index := l.tree.Size()
			if !bytes.Equal(k, be64(index)) {
				return disk.Damaged(l.path, "leaf %d missing", index)
			}
			tree := l.tree.Clone()
			if !bytes.Equal(hashes.Get(k), joinHashes(tree.Append(merkle.LeafHash(leaf)))) {
				return disk.Damaged(l.path, "leaf %d: hash mismatch", index)
			}
			err := l.replayLeaves(nil, bytes.Clone(leaf))
			if errors.Is(err, ErrRules) {
				return disk.Damaged(l.path, "%v", err)
			}
			if err != nil {
				return err // the leaf is intact, but may need a newer build
			}
			if cmd, err := record.Command(leaf); err != nil || !bytes.Equal(keys.Get(cmd[:32]), k) {
				return disk.Damaged(l.path, "leaf %d: idempotency key mismatch", index)
			}
		}
		return l.checkHead(tx)
	})
}

// checkHead compares the replayed tree with the head that was written last, to
// detect a ledger that has lost its newest leaves.
func (l *ledger) checkHead(tx *bolt.Tx) error {
	head, err := l.getValue(tx, bucketState, "head")
	if err != nil {
		return err
	}
	if head == nil && l.tree.Size() == 0 {
		return nil
	}
	if len(head) != 48 {
		return disk.Damaged(l.path, "head has %d bytes, want 48", len(head))
	}
	root := l.tree.Root()
	if size := binary.BigEndian.Uint64(head[8:]); size != l.tree.Size() || !bytes.Equal(head[16:], root[:]) {
		return disk.Damaged(l.path, "head says %d leaves, there are %d", size, l.tree.Size())
	}
	l.applied = binary.BigEndian.Uint64(head)
	return nil
}

// ensureGenesis writes GENESIS as leaf 0 of an empty ledger, or checks that it
// is leaf 0 already.
func (l *ledger) ensureGenesis(genesis []byte) error {
	if l.tree.Size() > 0 {
		first, err := l.leaf(0)
		if err == nil && !bytes.Equal(first, genesis) {
			return fmt.Errorf("open %s: it belongs to another ledger (leaf 0 is not this GENESIS)", l.path)
		}
		return err
	}
	cmd, err := record.Command(genesis)
	if err != nil {
		return fmt.Errorf("read GENESIS: %w", err)
	}
	return l.db.Update(func(tx *bolt.Tx) error {
		if _, err := l.applyCommand(tx, cmd); err != nil {
			return fmt.Errorf("apply GENESIS: %w", err)
		}
		return l.putHead(tx)
	})
}

// applyCommand steps the state machine and, if the command becomes a leaf,
// stores it in tx. A nil tx applies it in memory only. After any error other
// than a refusal, state and disk may differ and the caller must stop. The
// caller writes the head, once per transaction.
func (l *ledger) applyCommand(tx *bolt.Tx, cmd []byte) (fsm.Result, error) {
	res, err := l.step(l.tree.Size(), cmd)
	if err != nil || res.Duplicate {
		return res, err
	}
	if tx == nil {
		l.tree.Append(merkle.LeafHash(cmd[32:]))
		return res, nil
	}
	return res, putLeaf(tx, &l.tree, cmd)
}

// replayLeaves applies leaves that are already part of a ledger, and stops at
// the first error. A leaf that is refused or is a duplicate yields [ErrRules].
func (l *ledger) replayLeaves(tx *bolt.Tx, leaves ...[]byte) error {
	for _, leaf := range leaves {
		index := l.tree.Size()
		cmd, err := record.Command(leaf)
		if err != nil {
			return fmt.Errorf("leaf %d: %w: %w", index, ErrRules, err)
		}
		res, err := l.applyCommand(tx, cmd)
		switch _, refused := fsm.AsRefusal(err); {
		case refused:
			return fmt.Errorf("leaf %d: %w: %w", index, ErrRules, err)
		case err != nil:
			return fmt.Errorf("leaf %d: %w", index, err)
		case res.Duplicate:
			return fmt.Errorf("leaf %d: %w: duplicate of leaf %d", index, ErrRules, res.Index)
		}
	}
	return nil
}

// putLeaf stores the leaf in cmd and appends it to tree.
func putLeaf(tx *bolt.Tx, tree *merkle.Frontier, cmd []byte) error {
	k := be64(tree.Size())
	leaf := tx.Bucket([]byte(bucketLeaf))
	hash := tx.Bucket([]byte(bucketHash))
	leaf.FillPercent, hash.FillPercent = 0.95, 0.95 // keys only grow
	return errors.Join(
		leaf.Put(k, cmd[32:]),
		hash.Put(k, joinHashes(tree.Append(merkle.LeafHash(cmd[32:])))),
		tx.Bucket([]byte(bucketKey)).Put(cmd[:32], k))
}

func (l *ledger) putHead(tx *bolt.Tx) error {
	return errors.Join(putHead(tx, l.applied, &l.tree), l.saveState(tx))
}

func putHead(tx *bolt.Tx, applied uint64, tree *merkle.Frontier) error {
	root := tree.Root()
	return putValue(tx, bucketState, "head", slices.Concat(be64(applied), be64(tree.Size()), root[:]))
}

// ReadHashes implements [merkle.Reader].
func (l *ledger) ReadHashes(indexes []int64) ([]merkle.Hash, error) {
	out := make([]merkle.Hash, len(indexes))
	err := l.db.View(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(bucketHash))
		for i, x := range indexes {
			leaf, level := merkle.SplitStoredIndex(uint64(x))
			v := b.Get(be64(leaf))
			if len(v) < (level+1)*merkle.HashSize {
				return fmt.Errorf("stored hash %d: %w", x, merkle.ErrRange)
			}
			out[i] = merkle.Hash(v[level*merkle.HashSize:])
		}
		return nil
	})
	return out, err
}

// root returns the Merkle root of the first size leaves.
func (l *ledger) root(size uint64) (merkle.Hash, error) { return merkle.Root(size, l) }

// leaf reads one leaf and checks its hash.
func (l *ledger) leaf(index uint64) ([]byte, error) {
	es, err := l.entries(index, 1)
	if err != nil {
		return nil, err
	}
	if len(es) == 0 {
		return nil, fmt.Errorf("leaf %d: %w", index, ErrNotFound)
	}
	return es[0], nil
}

// entries reads leaves starting at index from, within the limits of one call.
// It checks each leaf's hash, because bbolt does not detect corrupt data.
func (l *ledger) entries(from uint64, max int) ([][]byte, error) {
	var out [][]byte
	total := 0
	err := l.db.View(func(tx *bolt.Tx) error {
		hashes := tx.Bucket([]byte(bucketHash))
		c := tx.Bucket([]byte(bucketLeaf)).Cursor()
		for k, v := c.Seek(be64(from)); k != nil && len(out) < min(max, maxEntries); k, v = c.Next() {
			if total += len(v); total > maxEntryBytes && len(out) > 0 {
				break
			}
			h, stored := merkle.LeafHash(v), hashes.Get(k)
			if len(stored) < merkle.HashSize || !bytes.Equal(stored[:merkle.HashSize], h[:]) {
				return disk.Damaged(l.path, "leaf %x: hash mismatch", k)
			}
			out = append(out, bytes.Clone(v))
		}
		return nil
	})
	return out, err
}

// findLeaf returns the index of the leaf that is byte for byte the record in
// cmd.
func (l *ledger) findLeaf(cmd []byte) (index uint64, ok bool) {
	_ = l.db.View(func(tx *bolt.Tx) error {
		k := tx.Bucket([]byte(bucketKey)).Get(cmd[:32])
		if len(k) == 8 && bytes.Equal(tx.Bucket([]byte(bucketLeaf)).Get(k), cmd[32:]) {
			index, ok = binary.BigEndian.Uint64(k), true
		}
		return nil
	})
	return index, ok
}
