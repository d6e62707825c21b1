package wire

import (
	"context"
	"path"
	"sync"
)

// maxTransfers bounds the concurrent blob or item transfers of one peer and
// service. Each holds memory for as long as a slow peer keeps it open.
const maxTransfers = 32

// transfers counts each peer's transfers in progress. The zero value is ready
// to use.
type transfers struct {
	mu     sync.Mutex
	active map[string]int // by peer path and service; guarded by mu
}

// acquire counts a call if its method transfers blobs, and refuses it above
// maxTransfers. The caller must call end when the call finishes.
func (t *transfers) acquire(ctx context.Context, method string) (end func(), err error) {
	if methods[method].timeout != blobTimeout {
		return func() {}, nil
	}
	peer := PeerFrom(ctx).Path() + path.Dir(method)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.active[peer] >= maxTransfers {
		return nil, NewError(CodeRate, "%d transfers of %s, at most %d at once", t.active[peer], peer, maxTransfers)
	}
	if t.active == nil {
		t.active = map[string]int{}
	}
	t.active[peer]++
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.active[peer]--; t.active[peer] == 0 {
			delete(t.active, peer)
		}
	}, nil
}
