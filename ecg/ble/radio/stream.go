//go:build linux

package radio

import (
	"context"
	"slices"
	"time"

	"statnet/ecg/ble"
)

// connectors holds a streaming child's connectors, one per patch. It is not
// safe for concurrent use.
type connectors struct {
	child   *child
	running map[uint16]runningConnector
	ended   map[ble.Address]<-chan struct{} // of the newest connector of each address
}

type runningConnector struct {
	drop chan ble.Drop
	stop context.CancelFunc
}

// stream keeps the patches of the order connected, and follows the parent's messages.
func (c *child) stream(ctx context.Context, order ble.Order, messages <-chan ble.Message) error {
	all := connectors{child: c, running: map[uint16]runningConnector{}, ended: map[ble.Address]<-chan struct{}{}}
	all.update(ctx, order.Patches)
	for {
		select {
		case e := <-c.over:
			return e
		case <-ctx.Done():
			return all.awaitEnd()
		case m := <-messages:
			if m.Order != nil {
				all.update(ctx, m.Order.Patches)
				continue
			}
			select {
			case all.running[m.Patch].drop <- m.Drop: // nil for an unknown patch: never ready
			default:
			}
		}
	}
}

// update stops the connectors of patches that are gone and starts those of new ones. The links of
// all other patches are not touched.
func (all *connectors) update(ctx context.Context, patches []ble.OrderPatch) {
	for index, k := range all.running {
		if !slices.ContainsFunc(patches, func(p ble.OrderPatch) bool { return p.Index == index }) {
			k.stop()
			delete(all.running, index)
		}
	}
	for _, p := range patches {
		if _, ok := all.running[p.Index]; !ok {
			all.start(ctx, p)
		}
	}
}

func (all *connectors) start(ctx context.Context, p ble.OrderPatch) {
	ctx, stop := context.WithCancel(ctx)
	drop, ended, before := make(chan ble.Drop, 1), make(chan struct{}), all.ended[p.Address]
	all.running[p.Index], all.ended[p.Address] = runningConnector{drop, stop}, ended
	go func() {
		defer close(ended)
		if before != nil { // a device that passes to another patient has one link at a time
			<-before
		}
		(&connector{child: all.child, patch: p, drop: drop}).run(ctx)
	}()
}

// awaitEnd gives the connectors stopTimeout for an orderly stop.
func (all *connectors) awaitEnd() error {
	limit := time.After(stopTimeout)
	for _, ended := range all.ended {
		select {
		case e := <-all.child.over:
			return e
		case <-limit:
			return nil
		case <-ended:
		}
	}
	return nil
}
