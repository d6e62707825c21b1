package chain

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
)

// machine is Node as raft sees it. Its methods run on raft's one FSM goroutine.
type machine Node

// applied is what ApplyBatch answers for a command.
type applied struct {
	index uint64
	err   error // a *fsm.Refusal, or why the node stopped
}

// ApplyBatch implements raft.BatchingFSM: one transaction, one fsync for all. A
// command is acknowledged only after its leaf is on disk.
func (m *machine) ApplyBatch(logs []*raft.Log) []any {
	n := (*Node)(m)
	if n.waits {
		return n.offerAll(logs)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	out := make([]any, len(logs))
	if n.halted != nil {
		return n.refuseAll(out, 0)
	}
	var stop error // for good: ErrDiverged; until an update: fsm.ErrNewer
	done := 0
	err := n.ledger.db.Update(func(tx *bolt.Tx) error {
		done, stop = n.applyAll(tx, logs, out)
		if stop != nil && !errors.Is(stop, ErrDiverged) && !errors.Is(stop, fsm.ErrNewer) {
			return stop
		}
		return errors.Join(put(tx, bucketState, "signed", be64(n.lastSigned())), n.ledger.putHead(tx))
	})
	if err != nil {
		// State in memory is ahead of the disk: nothing may follow it.
		n.haltLocked(fmt.Errorf("write %s: %w", n.ledger.path, err))
		return n.refuseAll(out, 0)
	}
	if errors.Is(stop, ErrDiverged) {
		if err := n.mark(stop); err != nil { // else raft brings the entry again
			n.log.Error("keep evidence", "err", err)
		}
	}
	if stop != nil {
		n.haltLocked(stop)
	}
	if done > 0 {
		n.handed = logs[done-1].Index
		n.store.Applied(n.handed) // not ledger.applied: after a restore raft may still need entries below it
	}
	n.changed.broadcast()
	return n.refuseAll(out, done)
}

// applyAll applies logs until one of them contradicts what this node knows, needs
// rules that it does not know, or cannot be written. It returns how many it did.
func (n *Node) applyAll(tx *bolt.Tx, logs []*raft.Log, out []any) (done int, err error) {
	for i, l := range logs {
		var a applied
		switch l.Type {
		case raft.LogConfiguration:
			c := raft.DecodeConfiguration(l.Data)
			// One that is replayed was held against the lists of its own time.
			if l.Index > n.ledger.applied && !n.sameVoters(c) {
				return i, fmt.Errorf("%w: raft entry %d changes the voters without a ROSTER", ErrDiverged, l.Index)
			}
			n.voting = configured{l.Index, c.Servers}
		case raft.LogCommand:
			if a, err = n.applyOne(tx, l); err != nil {
				return i, err
			}
		}
		out[i] = a
	}
	return len(logs), nil
}

func (n *Node) applyOne(tx *bolt.Tx, l *raft.Log) (a applied, err error) {
	if l.Index <= n.ledger.applied { // raft brings it again after a start or a restore
		return applied{err: ErrUnavailable}, nil
	}
	res, err := n.ledger.add(tx, l.Data)
	if errors.Is(err, fsm.ErrNewer) {
		return a, err // raft has the entry, and brings it again after the update
	}
	n.ledger.applied = l.Index
	if r, refused := fsm.AsRefusal(err); refused {
		if r.Code == fsm.Conflict { // then it has an idem key; a bad leader's may be of any length
			if old, ok := n.ledger.state.Leaf(record.Hash(l.Data[:32])); ok {
				n.suspect(suspicion{leaf: bytes.Clone(l.Data[32:]), old: old})
			}
		}
		return applied{err: err}, nil
	}
	if err != nil {
		return a, err
	}
	if !res.Duplicate {
		n.observe(res)
	}
	return applied{index: res.Index}, nil
}

// observe remembers what the cut and sign loops need to know of a new leaf.
func (n *Node) observe(res fsm.Result) {
	n.watch.leaf(res, n.cfg.Now())
	if res.WantsCut {
		n.wantsCut = true
	}
	if res.Type == record.TypeCut {
		n.wantsCut = res.WantsCut
		n.toSign = append(n.toSign, signJob{size: res.Index + 1, root: n.ledger.tree.Root()})
	}
}

// refuseAll fills the answers from done on, if the node has halted.
func (n *Node) refuseAll(out []any, done int) []any {
	for i := done; i < len(out); i++ {
		out[i] = applied{err: n.halted}
	}
	return out
}

// halt stops the node for good: no vote, no signature, no acknowledgement. The first
// reason stays.
func (n *Node) halt(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.haltLocked(err)
}

func (n *Node) haltLocked(err error) {
	if n.halted == nil {
		n.halted = err
		n.log.Error("ledger stopped", "err", err)
		n.changed.broadcast()
	}
}

// Apply implements raft.FSM; raft prefers ApplyBatch.
func (m *machine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// Snapshot implements raft.FSM: a manifest, not the ledger.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	n := (*Node)(m)
	n.mu.RLock()
	defer n.mu.RUnlock()
	if n.halted != nil {
		return nil, n.halted
	}
	if n.waits || n.handed < n.ledger.applied { // after a start, until raft has replayed its log
		return nil, raft.ErrNothingNewToSnapshot
	}
	return manifest{Applied: n.ledger.applied, Size: n.ledger.tree.Size(), Root: n.ledger.tree.Root(), Note: n.newest.Note}, nil
}

// Restore implements raft.FSM. The snapshot store has brought the own ledger to
// the manifest already, so there is nothing to load.
func (m *machine) Restore(r io.ReadCloser) error {
	n := (*Node)(m)
	data, err := io.ReadAll(io.LimitReader(r, maxManifest+1))
	if err = errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	want, err := parseManifest(data)
	if err == nil {
		err = n.holds(want)
	}
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	n.mu.Lock()
	n.handed = max(n.handed, want.Applied)
	n.mu.Unlock()
	n.store.AllowReset(n.snapshots.end())
	return nil
}

// manifest is a snapshot: where the ledger was, not what is in it. A peer could
// feed anything into a snapshot with content.
type manifest struct {
	_       struct{} `cbor:",toarray"`
	Applied uint64   // raft index
	Size    uint64   // leaves
	Root    merkle.Hash
	Note    []byte // newest q-cosigned note, may be empty
}

// maxManifest bounds a manifest in bytes.
const maxManifest = 32 << 10

// Persist implements raft.FSMSnapshot.
func (m manifest) Persist(sink raft.SnapshotSink) error {
	if s, ok := sink.(*checkedSink); ok {
		s.own = true // raft copies what a leader sent without this method
	}
	data, err := record.EncodeStrict(m)
	if err == nil {
		_, err = sink.Write(data)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (manifest) Release() {}

func (m manifest) checkpoint() note.Checkpoint { return note.Checkpoint{Size: m.Size, Root: m.Root} }

// same reports whether two manifests describe the same ledger at the same entry.
func (m manifest) same(o manifest) bool {
	return m.Applied == o.Applied && m.Size == o.Size && m.Root == o.Root
}

// parseManifest reads what Persist writes; it checks form only.
func parseManifest(data []byte) (m manifest, err error) {
	if len(data) > maxManifest {
		return m, fmt.Errorf("manifest of %d bytes, at most %d", len(data), maxManifest)
	}
	if err := record.DecodeStrict(data, &m); err != nil {
		return m, fmt.Errorf("read manifest: %w", err)
	}
	return m, nil
}
