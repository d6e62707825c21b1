package consensus

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
)

// Deadlines of a Submit.
const (
	submitTimeout  = 2 * time.Second        // if the caller's context has none
	enqueueTimeout = time.Second            // wait for a place in raft's queue
	retryPause     = 20 * time.Millisecond  // between attempts while there is no leader
	maxRetryPause  = 200 * time.Millisecond // the pause doubles up to this
)

// Submit appends a leaf and returns its index, once a quorum has it on disk and
// this node or the leader has applied it. Submitting the same bytes again
// returns the same index.
//
// A [*fsm.Refusal] is final. [chain.ErrRate] and [chain.ErrDiskLow] mean that the record
// was not appended and may be sent again later. [chain.ErrUnavailable] means that it
// may yet be appended, and the caller should resend the same bytes. Submit
// itself retries in that case until ctx ends, or for 2 s if ctx has no
// deadline.
func (n *Node) Submit(ctx context.Context, leaf []byte) (uint64, error) {
	if n.AwaitsUpgrade() {
		return 0, n.errUpdating()
	}
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, submitTimeout)
		defer cancel()
	}
	cmd, err := commandOf(leaf)
	if err != nil {
		return 0, err
	}
	for pause := retryPause; ; pause = min(2*pause, maxRetryPause) {
		index, err := n.submitOnce(ctx, cmd, leaf)
		if !errors.Is(err, chain.ErrUnavailable) || !ledger.Wait(ctx, nil, time.After(pause)) {
			return index, err
		}
	}
}

// submitOnce makes one attempt: it applies the command if this node is the
// leader, and otherwise forwards it.
func (n *Node) submitOnce(ctx context.Context, cmd, leaf []byte) (uint64, error) {
	if index, ok := n.replica.FindLeaf(cmd); ok {
		return index, nil
	}
	if err := n.haltedErr(); err != nil {
		return 0, err
	}
	if err := n.checkRoomForRecord(); err != nil {
		return 0, err
	}
	r := n.raftIfRunning()
	if r == nil {
		return 0, fmt.Errorf("%w: raft is not running", chain.ErrUnavailable)
	}
	if r.State() == raft.Leader {
		return n.applyAsLeader(ctx, r, cmd, leaf)
	}
	_, leader := r.LeaderWithID()
	if leader == "" || string(leader) == n.cfg.ID {
		return 0, fmt.Errorf("%w: no leader", chain.ErrUnavailable)
	}
	index, err := n.forward(ctx, r, leader, leaf)
	if _, refused := fsm.AsRefusal(err); err != nil && !refused && !errors.Is(err, chain.ErrRate) && !errors.Is(err, chain.ErrDiskLow) {
		return 0, fmt.Errorf("%w: forward to %s: %w", chain.ErrUnavailable, leader, err)
	}
	return index, err
}

// forward sends a leaf to the leader. It gives up as soon as Raft names another
// leader, because a stopped or partitioned one would hold the call until its
// deadline.
func (n *Node) forward(ctx context.Context, r *raft.Raft, leader raft.ServerID, leaf []byte) (uint64, error) {
	var watch sync.WaitGroup
	defer watch.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watch.Go(func() {
		for ledger.Wait(ctx, nil, time.After(retryPause)) {
			if _, now := r.LeaderWithID(); now != leader {
				cancel()
			}
		}
	})
	return n.cfg.Peers.Forward(ctx, string(leader), leaf)
}

var errNotLeader = fmt.Errorf("%w: not the leader", chain.ErrUnavailable)

// Lead submits a leaf that another verifier has forwarded. Unlike [Node.Submit]
// it fails if this node is not the leader, so two verifiers never forward a
// leaf to each other in a loop.
func (n *Node) Lead(ctx context.Context, leaf []byte) (uint64, error) {
	cmd, err := commandOf(leaf)
	if err != nil {
		return 0, err
	}
	if index, ok := n.replica.FindLeaf(cmd); ok {
		return index, nil
	}
	r := n.raftIfLeader()
	if r == nil || n.AwaitsUpgrade() {
		return 0, errNotLeader
	}
	return n.applyAsLeader(ctx, r, cmd, leaf)
}

// applyAsLeader checks a command, appends it to Raft's log and waits for the
// result.
func (n *Node) applyAsLeader(ctx context.Context, r *raft.Raft, cmd, leaf []byte) (uint64, error) {
	if err := n.admitRecord(leaf); err != nil {
		return 0, err
	}
	return n.applyAdmitted(ctx, r, cmd, leaf)
}

// applyAdmitted is [Node.applyAsLeader] for a record that has passed [Node.admitRecord]. It appends
// a CUT without the replica's lock, which is held while the record before it is written.
func (n *Node) applyAdmitted(ctx context.Context, r *raft.Raft, cmd, leaf []byte) (uint64, error) {
	if err := n.checkRoomForRecord(); err != nil {
		return 0, err
	}
	if err := n.checkPending(r); err != nil {
		return 0, err
	}
	if err := n.refreshTimeFor(ctx, leaf); err != nil {
		return 0, err
	}
	alone := n.pending.Add(1) == 1 // otherwise the record may meet another state, and can share a CUT
	needsCut := alone && n.foreseesCut(leaf)
	future := r.Apply(cmd, enqueueTimeout)
	if needsCut {
		n.cutSoon.Store(true)
		n.replica.Changed.Broadcast()
	}
	done := make(chan error, 1)
	go func() {
		err := future.Error() // returns when the entry is applied, leadership is lost, or Raft stops
		n.pending.Add(-1)
		done <- err
	}()
	select {
	case err := <-done:
		if err != nil {
			return 0, fmt.Errorf("%w: %w", chain.ErrUnavailable, err)
		}
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", chain.ErrUnavailable, ctx.Err())
	}
	a, ok := future.Response().(applyResult)
	if !ok {
		return 0, fmt.Errorf("%w: no answer from the state machine", chain.ErrUnavailable)
	}
	return a.index, a.err
}

// checkPending bounds the uncommitted entries in the leader's log. Followers
// that await a snapshot answer heartbeats but accept no entries, and meanwhile
// every retry of a record would add another entry.
func (n *Node) checkPending(r *raft.Raft) error {
	committed, last := r.CommitIndex(), r.LastIndex()
	if last < committed+n.cfg.tuning.withDefaults().pending {
		return nil
	}
	return fmt.Errorf("%w: %d entries wait for a quorum of verifiers", chain.ErrUnavailable, last-committed)
}

// admitRecord checks a record's signer, signature and rate limit before the
// record enters Raft's log, where it would cost every verifier a write.
// [fsm.State.Step] verifies the signature again.
func (n *Node) admitRecord(leaf []byte) error {
	e, err := record.Decode(leaf)
	if err != nil {
		return &fsm.Refusal{Code: fsm.Malformed, Text: err.Error()}
	}
	var pub [32]byte
	var ok bool
	n.View(func(s *fsm.State) { pub, ok = s.RecordKey(e.Signer) })
	if !ok {
		return &fsm.Refusal{Code: fsm.UnknownSigner, Text: "not enrolled: " + e.Signer}
	}
	origin := n.replica.Origin
	if e.Type == record.TypeGenesis {
		origin = ""
	}
	if err := e.Verify(origin, pub[:]); err != nil {
		return &fsm.Refusal{Code: fsm.BadSignature, Text: err.Error()}
	}
	// The rate limit comes last, so that a forgery cannot spend its victim's
	// tokens. CUTs are exempt, because only the leader itself posts them here.
	if e.Type != record.TypeCut && !n.rates.allow(e.Signer, n.cfg.Now(), n.cfg.Limits) {
		return fmt.Errorf("%w: more than %d records a second of %s", chain.ErrRate, n.cfg.Limits.Rate, e.Signer)
	}
	return nil
}

// commandOf checks a leaf's size and encoding and returns its Raft command.
func commandOf(leaf []byte) ([]byte, error) {
	cmd, err := record.Command(leaf)
	switch {
	case errors.Is(err, record.ErrTooLarge):
		return nil, &fsm.Refusal{Code: fsm.TooLarge, Text: err.Error()}
	case err != nil:
		return nil, &fsm.Refusal{Code: fsm.Malformed, Text: err.Error()}
	}
	return cmd, nil
}
