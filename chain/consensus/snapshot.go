package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"statnet/chain/raftstore"
)

// snapshotStore wraps Raft's file snapshot store. It keeps a manifest only once
// the local ledger contains it (see restore.go). The check comes before the
// file is committed, because after a restart Raft would take its index and
// voters from a forged snapshot even if Restore had refused it.
type snapshotStore struct {
	raft.SnapshotStore
	node   *Node
	newest atomic.Pointer[entryID] // last entry of the newest snapshot, or nil
}

func (n *Node) openSnapshots() error {
	files, err := raft.NewFileSnapshotStoreWithLogger(n.upgradedFile(""), retainSnapshots, raftLogger(n.log, n.cfg.Now))
	if err != nil {
		return fmt.Errorf("open snapshots: %w", err)
	}
	n.snapshots = &snapshotStore{SnapshotStore: files, node: n}
	list, err := files.List()
	if err == nil && len(list) > 0 {
		n.snapshots.newest.Store(&entryID{list[0].Index, list[0].Term})
		n.voting = raftVoters{list[0].ConfigurationIndex, list[0].Configuration.Servers}
	}
	return err
}

// Create implements raft.SnapshotStore.
func (s *snapshotStore) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(v, index, term, c, ci, t)
	if err != nil {
		return nil, err
	}
	return &checkedSink{SnapshotSink: sink, node: s.node, index: index, term: term, voters: raftVoters{ci, c.Servers}}, nil
}

// checkedSink holds a snapshot back until Close has checked it.
type checkedSink struct {
	raft.SnapshotSink
	node   *Node
	index  uint64 // Raft index that the snapshot claims
	term   uint64 // of that entry
	voters raftVoters
	own    bool // taken here, not sent by a leader
	data   bytes.Buffer
}

// Write implements io.Writer.
func (s *checkedSink) Write(p []byte) (int, error) {
	if s.data.Len()+len(p) > maxManifest {
		return 0, fmt.Errorf("refuse snapshot of more than %d bytes: %w", maxManifest, io.ErrShortWrite)
	}
	s.data.Write(p)
	return s.SnapshotSink.Write(p)
}

// minIndex returns the lowest Raft index that the snapshot may have. A local
// snapshot is taken while batches continue, so it only must not be older than
// the previous one.
func (s *checkedSink) minIndex() uint64 {
	if !s.own {
		return s.node.store.AppliedIndex()
	}
	return s.node.snapshots.lastIndex()
}

// lastIndex returns the last Raft index that the newest snapshot covers, or 0.
func (s *snapshotStore) lastIndex() uint64 {
	if e := s.newest.Load(); e != nil {
		return e.index
	}
	return 0
}

// Close implements [io.Closer]. The snapshot is stored only if it returns nil.
func (s *checkedSink) Close() error {
	m, err := parseManifest(s.data.Bytes())
	if err == nil && m.Applied > s.index {
		err = fmt.Errorf("manifest is of raft entry %d, not %d", m.Applied, s.index)
	}
	if guard := s.minIndex(); err == nil && s.index < guard {
		err = fmt.Errorf("%w: it is of raft entry %d, not %d or later", errOlder, s.index, guard)
	}
	if err == nil {
		err = s.node.requestRestore(m)
	}
	if err == nil { // only now, because the ROSTER may be among the restored leaves
		s.node.replica.RLock()
		if !s.node.allowsVoters(raft.Configuration{Servers: s.voters.servers}) {
			err = errors.New("it changes the voters without a ROSTER")
		}
		s.node.replica.RUnlock()
	}
	if err != nil {
		if !errors.Is(err, errFetching) && !errors.Is(err, errOlder) {
			s.node.log.Error("snapshot refused", "err", err)
		}
		return errors.Join(fmt.Errorf("refuse snapshot: %w", err), s.Cancel())
	}
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	s.node.snapshots.newest.Store(&entryID{s.index, s.term})
	s.node.replica.Lock()
	defer s.node.replica.Unlock()
	if s.voters.at > s.node.voting.at {
		s.node.voting = s.voters
	}
	return nil
}

// entryID identifies the last Raft entry that a snapshot covers.
type entryID struct{ index, term uint64 }

// logStore is Raft's log store, extended by a placeholder for the newest
// snapshot's last entry. Raft looks for the predecessor of incoming entries
// only in the log. Without the placeholder, a follower with a snapshot and one
// later entry would refuse that entry if it were sent again, and its leader
// would back up for ever.
type logStore struct {
	*raftstore.Store
	newest *atomic.Pointer[entryID]
}

// logPlaceholder is the placeholder's type. No real entry has it, because
// [checkEntries] refuses it.
const logPlaceholder raft.LogType = 255

// GetLog implements raft.LogStore.
func (s logStore) GetLog(index uint64, l *raft.Log) error {
	err := s.Store.GetLog(index, l)
	if e := s.newest.Load(); errors.Is(err, raft.ErrLogNotFound) && e != nil && e.index == index && index > 1 {
		*l = raft.Log{Index: e.index, Term: e.term, Type: logPlaceholder}
		return nil
	}
	return err
}

// errOlder refuses a snapshot that ends before what this node has applied: raft
// would drop its log and ask for applied entries once more. A leader of any
// release matches the text, so it must not change.
var errOlder = errors.New("older than what this node has applied")

// snapshotSender is the transport through which a leader sends snapshots. It
// takes a new snapshot when a follower refuses one as too old. That happens if
// the follower's response was lost, or it stopped between two batches: it is
// then ahead of the snapshot but behind the leader's log. Raft would resend the
// same snapshot for as long as the ledger is idle.
type snapshotSender struct {
	*checkedTransport
	node *Node
}

// AppendEntries implements raft.Transport. It refuses to send the placeholder of
// [logStore], which Raft reads if the log is compacted while it assembles a
// request. The follower would store it in place of a record, and diverge. Raft's
// next attempt finds the earlier entries missing, and sends the snapshot.
func (s snapshotSender) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	for _, e := range args.Entries {
		if e.Type == logPlaceholder {
			return fmt.Errorf("entry %d has just been compacted: %w", e.Index, raft.ErrLogNotFound)
		}
	}
	return s.checkedTransport.AppendEntries(id, target, args, resp)
}

// InstallSnapshot implements raft.Transport.
func (s snapshotSender) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := s.checkedTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil && strings.Contains(err.Error(), errOlder.Error()) { // Raft's transport preserves only an error's text
		if r := s.node.raftIfRunning(); r != nil {
			r.Snapshot() // asynchronous, and a no-op if nothing is new
		}
	}
	return err
}
