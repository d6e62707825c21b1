package chain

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

// snapshots is raft's file store, which keeps only manifests that the own ledger
// holds, after fetching what it lacked (see restore.go). The check stands before the
// file gets its name: raft would start from a forged snapshot's index and voters after
// a restart, even if Restore had refused it.
type snapshots struct {
	raft.SnapshotStore
	node   *Node
	newest atomic.Pointer[entryID] // of the newest snapshot, nil without one
}

func (n *Node) openSnapshots() error {
	files, err := raft.NewFileSnapshotStoreWithLogger(n.anewFile(""), retainSnapshots, raftLogger(n.log, n.cfg.Now))
	if err != nil {
		return fmt.Errorf("open snapshots: %w", err)
	}
	n.snapshots = &snapshots{SnapshotStore: files, node: n}
	list, err := files.List()
	if err == nil && len(list) > 0 {
		n.snapshots.newest.Store(&entryID{list[0].Index, list[0].Term})
		n.voting = configured{list[0].ConfigurationIndex, list[0].Configuration.Servers}
	}
	return err
}

// Create implements raft.SnapshotStore.
func (s *snapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(v, index, term, c, ci, t)
	if err != nil {
		return nil, err
	}
	return &checkedSink{SnapshotSink: sink, node: s.node, index: index, term: term, voters: configured{ci, c.Servers}}, nil
}

// checkedSink holds a snapshot back until Close has checked it.
type checkedSink struct {
	raft.SnapshotSink
	node   *Node
	index  uint64 // raft index that raft takes it for
	term   uint64 // of that entry
	voters configured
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

// guard is the raft entry that the snapshot must reach. An own one is taken while
// batches go on: it need only be newer than the one before.
func (s *checkedSink) guard() uint64 {
	if !s.own {
		return s.node.store.Guard()
	}
	return s.node.snapshots.end()
}

// end is the last raft entry that the newest snapshot stands for.
func (s *snapshots) end() uint64 {
	if e := s.newest.Load(); e != nil {
		return e.index
	}
	return 0
}

// Close implements io.Closer: the snapshot exists only if it returns nil.
func (s *checkedSink) Close() error {
	m, err := parseManifest(s.data.Bytes())
	if err == nil && m.Applied > s.index {
		err = fmt.Errorf("manifest is of raft entry %d, not %d", m.Applied, s.index)
	}
	if guard := s.guard(); err == nil && s.index < guard {
		err = fmt.Errorf("%w: it is of raft entry %d, not %d or later", errOlder, s.index, guard)
	}
	if err == nil {
		err = s.node.restoreTo(m)
	}
	if err == nil { // only now: the ROSTER may have come with the leaves
		s.node.mu.RLock()
		if !s.node.sameVoters(raft.Configuration{Servers: s.voters.servers}) {
			err = errors.New("it changes the voters without a ROSTER")
		}
		s.node.mu.RUnlock()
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
	s.node.mu.Lock()
	defer s.node.mu.Unlock()
	if s.voters.at > s.node.voting.at {
		s.node.voting = s.voters
	}
	return nil
}

// entryID is the last raft entry that a snapshot stands for.
type entryID struct{ index, term uint64 }

// logs is raft's log store, which knows the term of the newest snapshot's entry,
// too. Raft looks for the entry before those it is sent in the log only: a
// follower that has a snapshot and one entry after it would refuse that entry a
// second time, and its leader go back for ever. The entry is never sent on: a
// leader looks for the one before it first, which is missing.
type logs struct {
	*raftstore.Store
	newest *atomic.Pointer[entryID]
}

// GetLog implements raft.LogStore.
func (s logs) GetLog(index uint64, l *raft.Log) error {
	err := s.Store.GetLog(index, l)
	if e := s.newest.Load(); errors.Is(err, raft.ErrLogNotFound) && e != nil && e.index == index && index > 1 {
		*l = raft.Log{Index: e.index, Term: e.term, Type: raft.LogNoop}
		return nil
	}
	return err
}

// errOlder refuses a snapshot that ends before what this node has applied: raft
// would drop its log and ask for applied entries once more. A leader of any
// release matches the text, so it must not change.
var errOlder = errors.New("older than what this node has applied")

// snapshotSender is the transport by which a leader sends its snapshots. Raft sends
// its newest snapshot until it takes a newer one, which on an idle ledger never
// happens. A follower whose answer was lost, or that stopped between two batches, is
// ahead of that snapshot and behind the leader's log: it needs a newer one.
type snapshotSender struct {
	*terms
	node *Node
}

// InstallSnapshot implements raft.Transport.
func (s snapshotSender) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := s.terms.InstallSnapshot(id, target, args, resp, data)
	if err != nil && strings.Contains(err.Error(), errOlder.Error()) { // all that raft's transport keeps of an error
		if r := s.node.running(); r != nil {
			r.Snapshot() // raft takes none if nothing is new; nobody waits for it here
		}
	}
	return err
}
