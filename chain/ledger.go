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

// Buckets of ledger.db. Values of the last two carry a CRC32C; leaves and
// hashes are checked by hashing.
const (
	bucketLeaf  = "leaf"  // be64 index -> leaf
	bucketHash  = "hash"  // be64 index -> leaf hash || every node it completed
	bucketKey   = "key"   // idem key -> be64 index
	bucketNote  = "note"  // "newest" -> q-cosigned note
	bucketState = "state" // "head" -> be64 applied || be64 size || root, and others
)

// Limits of one Entries call.
const (
	maxEntries    = 1000
	maxEntryBytes = 1 << 20
)

// stepFunc is fsm.State.Step; tests replace it by one with simpler rules.
type stepFunc func(s *fsm.State, index uint64, command []byte) (fsm.Result, error)

type newState func(*config.Cluster) (*fsm.State, stepFunc)

func realState(c *config.Cluster) (*fsm.State, stepFunc) { return fsm.New(c), (*fsm.State).Step }

// ledger is leaves on disk, the tree over them and the state they fold to.
// Readers of the database need no lock; the fields do, see the owners.
type ledger struct {
	path string
	temp string // folder of a private file; "" for others
	db   *bolt.DB

	state   *fsm.State
	rules   stepFunc
	time    atomic.Int64 // state.LedgerTime, for readers without a lock
	tree    merkle.Frontier
	applied uint64 // raft index; a Follower leaves it 0
	keepAt  uint64 // size from which the state is stored again
}

// openLedger opens or creates the file with one of disk's functions, and folds the leaves
// behind the state that was kept, all if there is none. path "" is a private temporary file.
func openLedger(path string, open openBolt, genesis []byte, cluster *config.Cluster, fresh newState) (*ledger, error) {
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
	_ = removeTemp(temp) // the open file lives on without its name and goes with the process; on Windows close removes it
	if err = disk.Guard(path, func() error { return l.load(cluster) }); err == nil {
		err = l.begin(genesis)
	}
	if err != nil {
		return nil, errors.Join(err, l.close())
	}
	return l, nil
}

// removeTemp removes the folder of a private file; tests let it fail as Windows does.
var removeTemp = os.RemoveAll

func (l *ledger) close() error { return errors.Join(l.db.Close(), removeTemp(l.temp)) }

// newLedger has folded nothing yet.
func newLedger(db *bolt.DB, path string, cluster *config.Cluster, fresh newState) *ledger {
	l := &ledger{path: path, db: db, keepAt: keepEvery}
	l.state, l.rules = fresh(cluster)
	return l
}

func (l *ledger) step(index uint64, command []byte) (fsm.Result, error) {
	res, err := l.rules(l.state, index, command)
	l.time.Store(l.state.LedgerTime())
	return res, err
}

type openBolt func(path string, buckets ...string) (*bolt.DB, error)

func openLedgerFile(path string, open openBolt) (*bolt.DB, error) {
	return open(path, bucketLeaf, bucketHash, bucketKey, bucketNote, bucketState)
}

// load folds what is stored and compares with the stored head. Of older leaves every read
// checks the hash.
func (l *ledger) load(cluster *config.Cluster) error {
	return l.db.View(func(tx *bolt.Tx) error {
		l.restore(cluster)
		l.time.Store(l.state.LedgerTime())
		hashes, keys := tx.Bucket([]byte(bucketHash)), tx.Bucket([]byte(bucketKey))
		c := tx.Bucket([]byte(bucketLeaf)).Cursor()
		for k, leaf := c.Seek(be64(l.tree.Size())); k != nil; k, leaf = c.Next() {
			index := l.tree.Size()
			if !bytes.Equal(k, be64(index)) {
				return disk.Damaged(l.path, "leaf %d missing", index)
			}
			tree := l.tree.Clone()
			if !bytes.Equal(hashes.Get(k), join(tree.Append(merkle.LeafHash(leaf)))) {
				return disk.Damaged(l.path, "leaf %d: hash", index)
			}
			err := l.take(nil, bytes.Clone(leaf))
			if errors.Is(err, ErrRules) {
				return disk.Damaged(l.path, "%v", err)
			}
			if err != nil {
				return err // it is whole, but perhaps not for this build
			}
			if cmd, err := record.Command(leaf); err != nil || !bytes.Equal(keys.Get(cmd[:32]), k) {
				return disk.Damaged(l.path, "leaf %d: idem key", index)
			}
		}
		return l.checkHead(tx)
	})
}

// checkHead compares the fold with the head written last, so that a ledger that
// lost its newest leaves is noticed.
func (l *ledger) checkHead(tx *bolt.Tx) error {
	head, err := l.get(tx, bucketState, "head")
	if err != nil {
		return err
	}
	if head == nil && l.tree.Size() == 0 {
		return nil
	}
	if len(head) != 48 {
		return disk.Damaged(l.path, "head of %d bytes", len(head))
	}
	root := l.tree.Root()
	if size := binary.BigEndian.Uint64(head[8:]); size != l.tree.Size() || !bytes.Equal(head[16:], root[:]) {
		return disk.Damaged(l.path, "head says %d leaves, there are %d", size, l.tree.Size())
	}
	l.applied = binary.BigEndian.Uint64(head)
	return nil
}

// begin writes GENESIS as leaf 0, or compares it.
func (l *ledger) begin(genesis []byte) error {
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
		if _, err := l.add(tx, cmd); err != nil {
			return fmt.Errorf("apply GENESIS: %w", err)
		}
		return l.putHead(tx)
	})
}

// add steps the state and, if the command makes a leaf, stores it in tx unless that is nil. Errors
// that are not refusals mean that state and disk may differ: the caller must
// stop. The head is the caller's to write, once per transaction.
func (l *ledger) add(tx *bolt.Tx, cmd []byte) (fsm.Result, error) {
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

// take adds leaves of another's ledger, up to the first error. One that the rules refuse, or that
// is here already, is ErrRules.
func (l *ledger) take(tx *bolt.Tx, leaves ...[]byte) error {
	for _, leaf := range leaves {
		index := l.tree.Size()
		cmd, err := record.Command(leaf)
		if err != nil {
			return fmt.Errorf("leaf %d: %w: %w", index, ErrRules, err)
		}
		res, err := l.add(tx, cmd)
		switch _, refused := fsm.AsRefusal(err); {
		case refused:
			return fmt.Errorf("leaf %d: %w: %w", index, ErrRules, err)
		case err != nil:
			return fmt.Errorf("leaf %d: %w", index, err)
		case res.Duplicate:
			return fmt.Errorf("leaf %d: %w: it is leaf %d again", index, ErrRules, res.Index)
		}
	}
	return nil
}

// putLeaf stores a command's leaf as the next one of tree.
func putLeaf(tx *bolt.Tx, tree *merkle.Frontier, cmd []byte) error {
	k := be64(tree.Size())
	leaf := tx.Bucket([]byte(bucketLeaf))
	hash := tx.Bucket([]byte(bucketHash))
	leaf.FillPercent, hash.FillPercent = 0.95, 0.95 // keys only grow
	return errors.Join(
		leaf.Put(k, cmd[32:]),
		hash.Put(k, join(tree.Append(merkle.LeafHash(cmd[32:])))),
		tx.Bucket([]byte(bucketKey)).Put(cmd[:32], k))
}

func (l *ledger) putHead(tx *bolt.Tx) error {
	return errors.Join(putHead(tx, l.applied, &l.tree), l.keep(tx))
}

func putHead(tx *bolt.Tx, applied uint64, tree *merkle.Frontier) error {
	root := tree.Root()
	return put(tx, bucketState, "head", slices.Concat(be64(applied), be64(tree.Size()), root[:]))
}

// ReadHashes implements merkle.Reader.
func (l *ledger) ReadHashes(indexes []int64) ([]merkle.Hash, error) {
	out := make([]merkle.Hash, len(indexes))
	err := l.db.View(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(bucketHash))
		for i, x := range indexes {
			leaf, level := merkle.Stored(uint64(x))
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

// root is the root of the first size leaves.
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

// entries reads leaves from index on, within the limits of one call, and checks
// each one's hash: what bbolt returns is not always what was written.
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
				return disk.Damaged(l.path, "leaf %x: hash", k)
			}
			out = append(out, bytes.Clone(v))
		}
		return nil
	})
	return out, err
}

// find returns the leaf index of a record that is already in the ledger, byte
// for byte.
func (l *ledger) find(cmd []byte) (index uint64, ok bool) {
	_ = l.db.View(func(tx *bolt.Tx) error {
		k := tx.Bucket([]byte(bucketKey)).Get(cmd[:32])
		if len(k) == 8 && bytes.Equal(tx.Bucket([]byte(bucketLeaf)).Get(k), cmd[32:]) {
			index, ok = binary.BigEndian.Uint64(k), true
		}
		return nil
	})
	return index, ok
}
