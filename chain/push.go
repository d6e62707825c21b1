package chain

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/note"
)

const (
	pushTimeout = time.Second // of one PushNote
	pushAgain   = time.Second // while the own newest checkpoint lacks its quorum
)

// pushAll keeps a pushLoop for every other verifier of any list.
func (n *Node) pushAll(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	started := map[string]bool{}
	for {
		next := n.changed.next()
		for _, v := range n.others() {
			if !started[v.ID] {
				started[v.ID] = true
				eg.Go(func() error { return n.pushLoop(ctx, v.ID) })
			}
		}
		if !wait(ctx, next, nil) {
			return eg.Wait()
		}
	}
}

// pushLoop sends this node's lines to one peer: each new one, the newest again
// while it lacks its quorum, and the q-cosigned note to a peer that lacks it.
func (n *Node) pushLoop(ctx context.Context, id string) error {
	var sent note.Checkpoint
	tick := time.NewTicker(pushAgain)
	defer tick.Stop()
	again := false
	for {
		next := n.changed.next()
		if data, cp := n.toPush(id, sent, again); data != nil {
			again = false
			call, cancel := context.WithTimeout(ctx, pushTimeout)
			err := n.cfg.Peers.PushNote(call, id, data)
			cancel()
			if err == nil {
				sent = cp
			} else if ctx.Err() == nil {
				n.log.Debug("push note", "peer", id, "size", cp.Size, "err", err)
				next = nil // not before the next tick, or a dead peer costs a core
			}
		}
		select {
		case <-next:
		case <-tick.C:
			again = true
		case <-ctx.Done():
			return nil
		}
	}
}

// toPush is what peer id should get now, nil if nothing.
func (n *Node) toPush(id string, sent note.Checkpoint, again bool) ([]byte, note.Checkpoint) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.outdated[id] && n.newest.Size > 0 {
		delete(n.outdated, id)
		return n.newest.Note, sent
	}
	if n.mine.Size == 0 || n.mine == sent && !(again && n.mine.Size > n.newest.Size) {
		return nil, sent
	}
	return n.collect(n.mine).Note, n.mine
}
