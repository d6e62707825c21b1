package chain

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/raftstore"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// Rules 5 begin anew (see fsm/rules5.go), and only between two starts: nobody sees leaves vanish
// while a process runs. What a verifier votes and signs then is kept in a directory of its
// own, and the ledger moves there; raft.db beside it nobody reads any more.
//
//	update.go: agreed ─▶ leaves on disk ─▶ beginning in rules-5/raft.db ─▶ Run ends
//	Open:      beginning ─▶ rules-5/ledger.db: other leaves go, those come, one transaction ─▶ as ever
const anewDir = "rules-5"

// beginning is what the ledger must be once rules 5 count.
type beginning struct {
	_       struct{}    `cbor:",toarray"`
	Applied uint64      // entry of the new raft log
	Size    uint64      // leaves
	Root    merkle.Hash // of these
	Kept    merkle.Hash // names the file of those that ledger.db lacks
}

var keyBeginning = []byte("beginning")

// openLogs opens the ledger and raft's log. Where that says how rules 5 begin and the ledger
// has not begun them, it does now.
func (n *Node) openLogs() error {
	if err := n.openLedger(); err != nil {
		return err
	}
	if n.anew {
		if err := n.once(anewDir, n.raftFile(), makeRaftLog); err != nil {
			return err
		}
	}
	var err error
	if n.store, err = raftstore.Open(n.raftFile()); err != nil || !n.anew {
		return err
	}
	data, err := n.store.Get(keyBeginning)
	if errors.Is(err, raftstore.ErrNotFound) {
		return nil
	}
	if err == nil && n.waits {
		if err = errors.Join(n.ledger.close(), n.begin(data)); err == nil {
			err = n.openLedger()
		}
	}
	if err != nil {
		return fmt.Errorf("begin rules %d: %w", fsm.TallyRules, err)
	}
	files, err := filepath.Glob(n.keptFiles())
	for _, f := range files { // the ledger has what it needs
		err = errors.Join(err, os.Remove(f))
	}
	return err
}

func (n *Node) openLedger() (err error) {
	n.ledger, err = openLedger(n.ledgerFile(), disk.OpenBolt, n.cfg.Genesis, n.cfg.Cluster, n.fresh)
	n.waits = err == nil && n.anew && n.ledger.state.Rules() < fsm.TallyRules
	return err
}

// begin makes the ledger on disk what data says.
func (n *Node) begin(data []byte) error {
	var b beginning
	err := record.DecodeStrict(data, &b)
	if err == nil {
		err = n.moveLedger()
	}
	if err != nil {
		return err
	}
	path := n.ledgerFile()
	db, err := openLedgerFile(path, disk.OpenBolt)
	if err != nil {
		return err
	}
	return errors.Join(disk.Guard(path, func() error { return n.goOn(&ledger{path: path, db: db}, b) }), db.Close())
}

// moveLedger puts the ledger beside raft's new log, and in its old place one that holds GENESIS
// and the mark: older builds cannot read what follows, and would call it damaged. At any time
// what they find is marked.
func (n *Node) moveLedger() error {
	old, moved := n.file("ledger.db"), n.anewFile("ledger.db")
	if !exists(moved) {
		if err := os.Link(old, moved); err != nil {
			return err
		}
		_ = os.Rename(n.file("ledger.state"), n.anewFile("ledger.state")) // saves time, no more
	}
	a, err1 := os.Stat(old)
	b, err2 := os.Stat(moved)
	if err := errors.Join(err1, err2); err != nil || !os.SameFile(a, b) {
		return err
	}
	path := n.anewFile("marked.db")
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	l, err := openLedger(path, disk.OpenBolt, n.cfg.Genesis, n.cfg.Cluster, n.fresh)
	if err != nil {
		return err
	}
	err = l.write(bucketState, "diverged", []byte(errApproved.Error()))
	if err = errors.Join(err, l.close()); err == nil {
		err = os.Rename(path, old)
	}
	return errors.Join(err, disk.SyncDir(n.cfg.Dir), disk.SyncDir(n.anewFile("")))
}

// once makes a file unless it is there. The ledger remembers that it was made, so a lost one
// is noticed.
func (n *Node) once(name, path string, make func(path string) error) error {
	made, err := n.ledger.read(bucketState, name)
	if err != nil || made != nil && exists(path) {
		return err
	}
	if made != nil {
		return disk.Damaged(path, "missing; what was voted or signed with it is forgotten, and must never be again: set the node up anew under a new id")
	}
	if !exists(path) {
		if err := make(path); err != nil {
			return err
		}
	}
	if err := n.ledger.write(bucketState, name, []byte{1}); err != nil {
		return fmt.Errorf("write %s: %w", n.ledger.path, err)
	}
	return nil
}

// anewFile is where a file is that older builds do not read, if the ledger began with their
// rules.
func (n *Node) anewFile(name string) string {
	if n.anew {
		name = filepath.Join(anewDir, name)
	}
	return n.file(name)
}

// raftFile is the path of raft's log and votes.
func (n *Node) raftFile() string { return n.anewFile("raft.db") }

// ledgerFile is the path of the ledger, which moves when rules 5 begin.
func (n *Node) ledgerFile() string {
	if moved := n.anewFile("ledger.db"); exists(moved) {
		return moved
	}
	return n.file("ledger.db")
}

// journal is the path of what one key has signed under the origin that signs gives.
func (n *Node) journal(name string) string {
	if n.waits {
		return n.file(name)
	}
	return n.anewFile(name)
}

// signs is the origin of the checkpoints that this node signs.
func (n *Node) signs() string {
	if n.anew && !n.waits {
		return fsm.CheckpointOrigin(n.origin, fsm.TallyRules)
	}
	return n.origin
}

// keptFile holds leaves that lead to a root, be64 index -> leaf in bucketLeaf.
func (n *Node) keptFile(root merkle.Hash) string {
	return n.anewFile(fmt.Sprintf("leaves-%x.db", root[:16]))
}

func (n *Node) keptFiles() string { return n.anewFile("leaves-*.db") }
