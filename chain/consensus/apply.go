package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
)

// raftFSM is a [Node] in its role as Raft's state machine. Its methods run on
// Raft's single FSM goroutine.
type raftFSM Node

// applyResult is what ApplyBatch returns for one command.
type applyResult struct {
	index uint64
	err   error // a *fsm.Refusal, or the reason why the node halted
}

// ApplyBatch implements [raft.BatchingFSM]. It applies the whole batch in one
// transaction, with one fsync, and acknowledges a command only after its leaf
// is on disk.
func (m *raftFSM) ApplyBatch(logs []*raft.Log) []any {
	n := (*Node)(m)
	if n.AwaitsUpgrade() {
		return n.queueOffers(logs)
	}
	n.replica.Lock()
	defer n.replica.Unlock()
	out := make([]any, len(logs))
	if n.replica.Halted != nil {
		return n.failRemaining(out, 0)
	}
	var stop error // ErrDiverged is permanent; fsm.ErrNewer lasts until the software is updated
	done := 0
	err := n.replica.DB.Update(func(tx *bolt.Tx) error {
		done, stop = n.applyEntries(tx, logs, out)
		if stop != nil && !errors.Is(stop, chain.ErrDiverged) && !errors.Is(stop, fsm.ErrNewer) {
			return stop
		}
		return errors.Join(ledger.PutValue(tx, ledger.BucketState, "signed", ledger.BE64(n.lastSigned())), n.replica.PutHead(tx))
	})
	if err != nil {
		// The state in memory is now ahead of the disk, so the node must not go
		// on.
		n.haltLocked(fmt.Errorf("write %s: %w", n.replica.Path, err))
		return n.failRemaining(out, 0)
	}
	if errors.Is(stop, chain.ErrDiverged) {
		if err := n.writeDivergedMark(stop); err != nil { // if this fails, Raft replays the entry at the next start
			n.log.Error("write divergence mark", "err", err)
		}
	}
	if stop != nil {
		n.haltLocked(stop)
	}
	if done > 0 {
		n.raftApplied = logs[done-1].Index
		n.store.Applied(n.raftApplied) // not replica.Applied: after a restore, Raft may still need earlier entries
	}
	n.replica.Changed.Broadcast()
	return n.failRemaining(out, done)
}

// applyEntries applies logs in order and returns how many it applied. It stops
// at an entry that contradicts this node's ledger, needs a newer protocol
// version, or cannot be written.
func (n *Node) applyEntries(tx *bolt.Tx, logs []*raft.Log, out []any) (done int, err error) {
	for i, l := range logs {
		var a applyResult
		switch l.Type {
		case raft.LogConfiguration:
			c := raft.DecodeConfiguration(l.Data)
			// A replayed entry has already been checked against the rosters of
			// its own time.
			if l.Index > n.replica.Applied && !n.allowsVoters(c) {
				return i, fmt.Errorf("%w: raft entry %d changes the voters without a ROSTER", chain.ErrDiverged, l.Index)
			}
			n.voting = raftVoters{l.Index, c.Servers}
		case raft.LogCommand:
			if a, err = n.applyCommand(tx, l); err != nil {
				return i, err
			}
		}
		out[i] = a
	}
	return len(logs), nil
}

func (n *Node) applyCommand(tx *bolt.Tx, l *raft.Log) (a applyResult, err error) {
	if l.Index <= n.replica.Applied { // Raft replays entries after a start or a restore
		return applyResult{err: chain.ErrUnavailable}, nil
	}
	res, err := n.replica.ApplyCommand(tx, l.Data)
	if errors.Is(err, fsm.ErrNewer) {
		return a, err // the entry stays in Raft's log and is replayed after the update
	}
	n.replica.Applied = l.Index
	if r, refused := fsm.AsRefusal(err); refused {
		if r.Code == fsm.Conflict { // a conflict implies an idempotency key; other commands of a Byzantine leader may be shorter
			if old, ok := n.replica.State.Leaf(record.Hash(l.Data[:32])); ok {
				n.queueSuspicion(suspicion{leaf: bytes.Clone(l.Data[32:]), old: old})
			}
		}
		return applyResult{err: err}, nil
	}
	if err != nil {
		return a, err
	}
	if !res.Duplicate {
		n.observeLeaf(res)
	}
	return applyResult{index: res.Index}, nil
}

// observeLeaf updates the metrics, and tells cutLoop, announceLoop and signLoop
// what a new leaf requires of them.
func (n *Node) observeLeaf(res fsm.Result) {
	n.leafMetrics.observe(res, n.cfg.Now())
	if res.WantsCut {
		n.wantsCut = true
	}
	if res.Type == record.TypeCut {
		n.wantsCut = res.WantsCut
		n.toSign = append(n.toSign, signJob{size: res.Index + 1, root: n.replica.Tree.Root()})
		select {
		case n.cutCommitted <- struct{}{}:
		default:
		}
	}
}

// failRemaining sets the results from index done onwards to the error that
// halted the node.
func (n *Node) failRemaining(out []any, done int) []any {
	for i := done; i < len(out); i++ {
		out[i] = applyResult{err: n.replica.Halted}
	}
	return out
}

// halt stops the node from voting, signing and acknowledging for the rest of
// this run. Only the first reason is recorded.
func (n *Node) halt(err error) {
	n.replica.Lock()
	defer n.replica.Unlock()
	n.haltLocked(err)
}

func (n *Node) haltLocked(err error) {
	if n.replica.Halted == nil {
		n.replica.Halted = err
		n.log.Error("ledger stopped", "err", err)
		n.replica.Changed.Broadcast()
	}
}

// Apply implements [raft.FSM]. Raft normally calls ApplyBatch instead.
func (m *raftFSM) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// Snapshot implements [raft.FSM]. It returns a manifest, not the ledger's
// content.
func (m *raftFSM) Snapshot() (raft.FSMSnapshot, error) {
	n := (*Node)(m)
	n.replica.RLock()
	defer n.replica.RUnlock()
	if n.replica.Halted != nil {
		return nil, n.replica.Halted
	}
	if n.AwaitsUpgrade() || n.raftApplied < n.replica.Applied { // the latter holds after a start, until Raft has replayed its log
		return nil, raft.ErrNothingNewToSnapshot
	}
	return manifest{Applied: n.replica.Applied, Size: n.replica.Tree.Size(), Root: n.replica.Tree.Root(), Note: n.replica.Newest.Note}, nil
}

// Restore implements [raft.FSM]. It loads nothing, because the snapshot store
// accepts a manifest only once the local ledger has reached it.
func (m *raftFSM) Restore(r io.ReadCloser) error {
	n := (*Node)(m)
	data, err := io.ReadAll(io.LimitReader(r, maxManifest+1))
	if err = errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	want, err := parseManifest(data)
	if err == nil {
		err = n.checkManifest(want)
	}
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	n.replica.Lock()
	n.raftApplied = max(n.raftApplied, want.Applied)
	n.replica.Unlock()
	n.store.AllowReset(n.snapshots.lastIndex())
	return nil
}

// manifest is a Raft snapshot. It identifies a ledger by size and root and
// carries none of its content, because a Byzantine leader could put anything
// into that content.
type manifest struct {
	_       struct{} `cbor:",toarray"`
	Applied uint64   // Raft index
	Size    uint64   // leaves
	Root    merkle.Hash
	Note    []byte // newest quorum-cosigned note; may be empty
}

// maxManifest bounds a manifest in bytes.
const maxManifest = 32 << 10

// Persist implements raft.FSMSnapshot.
func (m manifest) Persist(sink raft.SnapshotSink) error {
	if s, ok := sink.(*checkedSink); ok {
		s.own = true // Raft stores a leader's snapshot without calling Persist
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

// sameLedger reports whether m and o describe the same ledger at the same Raft
// index.
func (m manifest) sameLedger(o manifest) bool {
	return m.Applied == o.Applied && m.Size == o.Size && m.Root == o.Root
}

// parseManifest decodes what Persist writes. It checks the encoding only.
func parseManifest(data []byte) (m manifest, err error) {
	if len(data) > maxManifest {
		return m, fmt.Errorf("manifest of %d bytes, at most %d", len(data), maxManifest)
	}
	if err := record.DecodeStrict(data, &m); err != nil {
		return m, fmt.Errorf("read manifest: %w", err)
	}
	return m, nil
}
