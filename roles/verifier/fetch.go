package verifier

import (
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// Items are fetched in chunks, and concurrently so that their proofs are verified in shared
// batches.
const (
	itemsAtOnce = 16
	callsAtOnce = 16
)

// fetchFromPeers fetches the items of the query that the other verifiers have and this one lacks.
func (b *inbox) fetchFromPeers(ctx context.Context) {
	for _, id := range b.v.peerIDs() {
		b.fetchFromPeer(ctx, id)
	}
}

// fetchFromPeer fetches the items of the query that one other verifier has and this one lacks.
func (b *inbox) fetchFromPeer(ctx context.Context, id string) {
	wait, cancel := context.WithTimeout(ctx, headStart(b.q))
	ids, err := b.v.Peers.Handed(wait, id, b.q.ID)
	if cancel(); err != nil {
		b.v.Log.Debug("cannot list a peer's answers", "verifier", id, "err", err)
	}
	b.fetchItems(ctx, ids, id)
}

// fetchList returns the list of answers with the given digest, encoded and decoded. It also tries
// to fetch the answers that the list includes and this verifier lacks.
func (b *inbox) fetchList(ctx context.Context, digest record.Hash, from ...string) (list []byte, lines []record.Reply, err error) {
	if list, err = b.v.findBlob(ctx, digest, record.MaxReplies, from...); err != nil {
		return nil, nil, wire.NewError(wire.CodeNotFound, "%v", err)
	}
	if lines, err = record.DecodeReplies(list); err != nil {
		return nil, nil, wire.NewError(wire.CodeMalformed, "blob %x is not a list of answers", digest[:8])
	}
	var ids []record.Hash
	for _, line := range lines {
		if line.Code == record.CodeValid {
			ids = append(ids, sha256.Sum256(line.Answers[0]))
		}
	}
	b.fetchItems(ctx, ids, from...)
	return list, lines, nil
}

// fetchItems fetches those of the given items that this verifier lacks. It only logs an item that
// is refused or unavailable; a caller that needs the item will find it missing.
func (b *inbox) fetchItems(ctx context.Context, ids []record.Hash, from ...string) {
	for _, id := range from {
		ids = b.missingIDs(ids)
		var calls errgroup.Group
		calls.SetLimit(callsAtOnce)
		for some := range slices.Chunk(ids, itemsAtOnce) {
			calls.Go(func() error { return b.fetchChunk(ctx, id, some) })
		}
		if err := calls.Wait(); err != nil {
			b.v.Log.Debug("cannot fetch a peer's answers", "verifier", id, "err", err)
		}
	}
}

// missingIDs filters ids in place and returns those worth fetching. A verifier that lacks
// commitments cannot check answers, so it fetches each only once, after uncheckedFrom, in order to
// object to it.
func (b *inbox) missingIDs(ids []record.Hash) []record.Hash {
	behind, early := b.v.lacksCommitments(b.q), !b.passed(uncheckedFrom)
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(ids, func(id record.Hash) bool {
		switch {
		case b.v.Answers.Has(b.q.ID, id):
			return true
		case !behind:
			return false
		}
		objected := b.against[id][b.v.Signer.Path()] != nil
		return early || objected
	})
}

// fetchChunk fetches items in one call, which it cancels if the peer stalls for a [headStart].
func (b *inbox) fetchChunk(ctx context.Context, from string, ids []record.Hash) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(headStart(b.q), cancel)
	defer stalled.Stop()
	return b.v.Peers.GetHanded(ctx, from, b.q.ID, ids, func(item wire.Item) error {
		stalled.Stop()
		if err := b.receiveItem(ctx, answers.Item(item)); err != nil {
			b.v.Log.Debug("fetched item not accepted", "verifier", from, "err", err)
		}
		stalled.Reset(headStart(b.q))
		return nil
	})
}

// receiveItem dispatches an item by its record type. Any node may relay an item, because its
// signature identifies the author.
func (b *inbox) receiveItem(ctx context.Context, item answers.Item) error {
	e, err := record.Decode(item.Leaf)
	if err != nil {
		return refusal(fsm.Malformed, err.Error())
	}
	return b.receiveDecoded(ctx, e, item)
}

// receiveDecoded is [inbox.receiveItem] for an item whose leaf is e.
func (b *inbox) receiveDecoded(ctx context.Context, e record.Envelope, item answers.Item) error {
	switch p := e.Payload.(type) {
	case *record.Answer:
		return b.receiveAnswer(ctx, e, item)
	case *record.KeySwitch:
		return b.receiveShare(ctx, e, p, item)
	case *record.Verdict:
		return b.receiveObjection(item.Leaf)
	}
	return refusal(fsm.Malformed, e.Type.String()+" cannot be submitted as an item of a query")
}
