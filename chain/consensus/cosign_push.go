package consensus

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/internal/ledger"
	"statnet/chain/note"
)

const (
	pushTimeout = time.Second // of one call to a peer
	pushAgain   = time.Second // resend interval while this node's newest checkpoint lacks a quorum
)

// pushAll runs a pushLoop for each other verifier, including those that later
// rosters add.
func (n *Node) pushAll(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	started := map[string]bool{}
	for {
		next := n.replica.Changed.Next()
		for _, v := range n.others() {
			if !started[v.ID] {
				started[v.ID] = true
				eg.Go(func() error { return n.pushLoop(ctx, v.ID) })
			}
		}
		if !ledger.Wait(ctx, next, nil) {
			return eg.Wait()
		}
	}
}

// pushLoop sends this node's cosignatures to one peer, and resends the newest
// until its checkpoint has a quorum. If the peer lacks the newest
// quorum-cosigned note, it sends that too.
func (n *Node) pushLoop(ctx context.Context, id string) error {
	var sent note.Checkpoint
	tick := time.NewTicker(pushAgain)
	defer tick.Stop()
	again := false
	for {
		next := n.replica.Changed.Next()
		if data, cp := n.noteToPush(id, sent, again); data != nil {
			again = false
			call, cancel := context.WithTimeout(ctx, pushTimeout)
			err := n.cfg.Peers.PushNote(call, id, data)
			cancel()
			if err == nil {
				sent = cp
			} else if ctx.Err() == nil {
				n.log.Debug("push note", "peer", id, "size", cp.Size, "err", err)
				next = nil // wait for the next tick, or an offline peer would cause a busy loop
			}
		}
		select {
		case <-next:
		case <-tick.C:
			again = true
			n.fetchNoteIfAwaited(ctx, id)
		case <-ctx.Done():
			return nil
		}
	}
}

// noteToPush returns the note to send to peer id now, or nil, and the
// checkpoint to record as sent.
func (n *Node) noteToPush(id string, sent note.Checkpoint, again bool) ([]byte, note.Checkpoint) {
	n.replica.Lock()
	defer n.replica.Unlock()
	if n.outdated[id] && n.replica.Newest.Size > 0 {
		delete(n.outdated, id)
		return n.replica.Newest.Note, sent
	}
	if n.ownNewest.Size == 0 || n.ownNewest == sent && !(again && n.ownNewest.Size > n.replica.Newest.Size) {
		return nil, sent
	}
	return n.joinLines(n.ownNewest).Note, n.ownNewest
}
