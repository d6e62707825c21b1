package chain

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Settings of raft, each measured or chosen in DESIGN.md.
const (
	defaultHeartbeat  = time.Second
	maxAppendEntries  = 512
	trailingLogs      = 10240
	snapshotThreshold = 8192
	snapshotInterval  = 120 * time.Second
	raftPool          = 3
	raftTimeout       = 10 * time.Second
	retainSnapshots   = 2
	maxPending        = 4096 // entries that a quorum has not confirmed

	// One request at a time to each follower. Raft's pipeline can stop for good when
	// a follower refuses entries: heartbeats go on, entries do not, and Shutdown
	// never returns (hashicorp/raft issue 612).
	rpcsInFlight = 1
)

// tuning overrides some of them; zero values mean the constants above.
type tuning struct {
	older     bool // play a build of before rules 5
	trailing  uint64
	threshold uint64
	interval  time.Duration
	pending   uint64
	commit    time.Duration // Raft's CommitTimeout
}

func (t tuning) withDefaults() tuning {
	t.trailing = cmp.Or(t.trailing, trailingLogs)
	t.threshold = cmp.Or(t.threshold, snapshotThreshold)
	t.interval = cmp.Or(t.interval, snapshotInterval)
	t.pending = cmp.Or(t.pending, maxPending)
	return t
}

func (n *Node) raftConfig() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(n.cfg.ID)
	c.HeartbeatTimeout = n.cfg.Heartbeat
	c.ElectionTimeout = n.cfg.Heartbeat
	c.LeaderLeaseTimeout = n.cfg.Heartbeat // not half of it: see DESIGN.md
	c.MaxAppendEntries = maxAppendEntries
	t := n.cfg.tuning.withDefaults()
	c.TrailingLogs = t.trailing
	c.SnapshotThreshold = t.threshold
	c.SnapshotInterval = t.interval
	c.CommitTimeout = cmp.Or(t.commit, c.CommitTimeout)
	c.NoSnapshotRestoreOnStart = true // ledger.db is the state; a manifest cannot restore it
	c.NoLegacyTelemetry = true
	c.Logger = raftLogger(n.log, n.cfg.Now)
	return c
}

// startRaft joins the cluster. The caller ends that with stopRaft.
func (n *Node) startRaft() error {
	layer := newStream(n.cfg.Listener, n.cfg.Dial)
	trans := newTerms(newTransport(layer, n.log, n.cfg.Now), n.address(), n.term, n.log)
	n.stopTransport = func() {
		trans.CloseStreams()
		_ = trans.Close()
		layer.closeAll()
	}
	n.store.OnWriteError(n.halt)
	if err := n.bootstrap(); err != nil {
		n.stopTransport()
		return fmt.Errorf("bootstrap raft: %w", err)
	}
	founders := n.genesis[0].Verifiers // only the last one campaigns early: several would split the vote
	campaigns := !n.waits && n.Size() == 1 && n.term() == 1 && founders[len(founders)-1].ID == n.cfg.ID
	err := withoutPanic(func() error {
		cached, err := raft.NewLogCache(maxAppendEntries, logs{n.store, &n.snapshots.newest})
		if err != nil {
			return err
		}
		r, err := raft.NewRaft(n.raftConfig(), (*machine)(n), cached, n.store, n.snapshots, snapshotSender{trans, n})
		n.raft.Store(r)
		if err == nil && campaigns {
			err = campaignNow(r)
		}
		return err
	})
	if err != nil {
		n.stopTransport()
		return fmt.Errorf("start raft: %w", err)
	}
	return nil
}

// campaignNow starts an election without waiting for the heartbeat timeout: a new cluster has no
// leader to wait for. If it has one after all, the pre-vote fails and changes nothing. Raft has no
// call for this, but a follower checks for its leader whenever that timeout is shortened.
func campaignNow(r *raft.Raft) error {
	usual := r.ReloadableConfig()
	longer := usual
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	return errors.Join(r.ReloadConfig(longer), r.ReloadConfig(usual))
}

func newTransport(layer raft.StreamLayer, log *slog.Logger, now func() time.Time) *raft.NetworkTransport {
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: layer, MaxPool: raftPool, Timeout: raftTimeout, MaxRPCsInFlight: rpcsInFlight, Logger: raftLogger(log, now),
	})
}

// address is where the others reach this node's raft, as the newest roster that has it
// says. What the listener says may be 0.0.0.0.
func (n *Node) address() (at raft.ServerAddress) {
	if n.cfg.Join != nil {
		at = raft.ServerAddress(n.cfg.Join.Raft) // until the ledger has that ROSTER
	}
	n.mu.RLock()
	defer n.mu.RUnlock()
	for _, r := range n.lists() {
		for _, s := range serversOf(r.Verifiers) {
			if s.ID == raft.ServerID(n.cfg.ID) {
				at = s.Address
			}
		}
	}
	return at
}

// term is raft's, also while it starts.
func (n *Node) term() uint64 {
	if r := n.running(); r != nil {
		return r.CurrentTerm()
	}
	t, _ := n.store.GetUint64([]byte("CurrentTerm")) // 0 at the first start
	return t
}

// bootstrap writes the first entry of raft's log, its voters, unless this node has been given a
// log or a snapshot, or will be: all who are in the list in force write the same. raft would
// take a node for an old one that has a term and no entry, as after a start that was cut short.
//
// The entry's term is the number of lists so far: of two verifiers of a log that begins with
// rules 5, the one that missed a change takes the entry of the other. Nothing changes the
// ledger before raft runs.
func (n *Node) bootstrap() error {
	last, err1 := n.store.LastIndex()
	snaps, err2 := n.snapshots.List()
	list := n.inForce()
	votes := slices.ContainsFunc(list.Verifiers, func(v record.GenesisVerifier) bool { return v.ID == n.cfg.ID })
	if err := errors.Join(err1, err2); err != nil || last > 0 || len(snaps) > 0 || !votes || !n.waits && n.ledger.applied > 0 {
		return err
	}
	term := uint64(1 + slices.IndexFunc(n.lists(), func(r fsm.Roster) bool { return r.From == list.From }))
	if n.term() > term {
		return nil
	}
	return errors.Join(n.store.SetUint64([]byte("CurrentTerm"), term), n.store.StoreLog(&raft.Log{Index: 1, Term: term,
		Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: serversOf(list.Verifiers)})}))
}

// withoutPanic is for raft's start: it panics where it cannot store its term.
// Later panics of its own goroutines end the process, after OnWriteError.
func withoutPanic(f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
	}()
	return f()
}

// stopRaft hands leadership on, if there is anyone to take it, and waits until
// raft's goroutines are gone.
func (n *Node) stopRaft(handOver bool) {
	r := n.raft.Swap(nil)
	if r == nil {
		return
	}
	if handOver && len(n.genesis[0].Verifiers) > 1 && r.State() == raft.Leader {
		if err := r.LeadershipTransfer().Error(); err != nil {
			n.log.Debug("leadership transfer", "err", err)
		}
	}
	stopped := r.Shutdown()
	n.stopTransport() // first: a call to a silent peer would hold raft for its whole timeout
	if err := stopped.Error(); err != nil {
		n.log.Warn("stop raft", "err", err)
	}
}

// running is raft, nil before Run and after it.
func (n *Node) running() *raft.Raft { return n.raft.Load() }

// leading is raft while this node leads, else nil.
func (n *Node) leading() *raft.Raft {
	if r := n.running(); r != nil && r.State() == raft.Leader {
		return r
	}
	return nil
}
