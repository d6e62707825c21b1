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

// Items are fetched some a call, and calls go side by side: they share checks of proofs.
const (
	itemsAtOnce = 16
	callsAtOnce = 16
)

// gather takes what the other verifiers have of the question and this one lacks.
func (b *inbox) gather(ctx context.Context) {
	for _, id := range b.v.others() {
		b.gatherFrom(ctx, id)
	}
}

// gatherFrom fetches the items of the query that one other verifier has and this one lacks.
func (b *inbox) gatherFrom(ctx context.Context, id string) {
	wait, cancel := context.WithTimeout(ctx, headStart(b.q))
	ids, err := b.v.Peers.Handed(wait, id, b.q.ID)
	if cancel(); err != nil {
		b.v.Log.Debug("answers not listed", "verifier", id, "err", err)
	}
	b.fetch(ctx, ids, id)
}

// read finds a list, and fetches the answers in its sum that are not here.
func (b *inbox) read(ctx context.Context, digest record.Hash, from ...string) (list []byte, lines []record.Reply, err error) {
	if list, err = b.v.find(ctx, digest, record.MaxReplies, from...); err != nil {
		return nil, nil, wire.NewError(wire.CodeNotFound, "%v", err)
	}
	if lines, err = record.DecodeReplies(list); err != nil {
		return nil, nil, wire.NewError(wire.CodeMalformed, "list %x is none", digest[:8])
	}
	var ids []record.Hash
	for _, line := range lines {
		if line.Code == record.CodeValid {
			ids = append(ids, sha256.Sum256(line.Answers[0]))
		}
	}
	b.fetch(ctx, ids, from...)
	return list, lines, nil
}

// fetch takes those items from other verifiers that are not here. That one is refused, or
// nowhere, is no error: who needs it will see.
func (b *inbox) fetch(ctx context.Context, ids []record.Hash, from ...string) {
	for _, id := range from {
		ids = b.unknown(ids)
		var calls errgroup.Group
		calls.SetLimit(callsAtOnce)
		for some := range slices.Chunk(ids, itemsAtOnce) {
			calls.Go(func() error { return b.fetchSome(ctx, id, some) })
		}
		if err := calls.Wait(); err != nil {
			b.v.Log.Debug("answers not fetched", "verifier", id, "err", err)
		}
	}
}

// unknown keeps the ids of what is not here. Who cannot check answers asks for them once, to
// object.
func (b *inbox) unknown(ids []record.Hash) []record.Hash {
	behind, early := b.v.behind(b.q), !b.passed(blindFrom)
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(ids, func(id record.Hash) bool {
		return b.v.Answers.Has(b.q.ID, id) || behind && (early || b.against[id][b.v.Signer.Path()] != nil)
	})
}

// fetchSome is one call, which ends when the other verifier is silent.
func (b *inbox) fetchSome(ctx context.Context, from string, ids []record.Hash) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silent := time.AfterFunc(headStart(b.q), cancel)
	defer silent.Stop()
	return b.v.Peers.GetHanded(ctx, from, b.q.ID, ids, func(item wire.Item) error {
		silent.Stop()
		if err := b.receive(ctx, answers.Item(item)); err != nil {
			b.v.Log.Debug("item not taken", "verifier", from, "err", err)
		}
		silent.Reset(headStart(b.q))
		return nil
	})
}

// receive takes any item, from whoever has it: its signature says whose it is.
func (b *inbox) receive(ctx context.Context, item answers.Item) error {
	e, err := record.Decode(item.Leaf)
	if err != nil {
		return refusal(fsm.Malformed, err.Error())
	}
	switch p := e.Payload.(type) {
	case *record.Answer:
		return b.answer(ctx, item)
	case *record.KeySwitch:
		return b.takeShare(ctx, e, p, item)
	case *record.Verdict:
		return b.objected(item.Leaf)
	}
	return refusal(fsm.Malformed, e.Type.String()+" is not handed in")
}
