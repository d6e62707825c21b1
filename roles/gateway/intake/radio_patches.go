package intake

import (
	"context"
	"slices"
)

// SetAdapter selects another adapter, unless a Bluetooth patch is using the present one.
func (c *Collector) SetAdapter(adapter string) {
	c.hub.mu.Lock()
	defer c.hub.mu.Unlock()
	if len(c.hub.patches) == 0 {
		c.hub.adapter = adapter
	}
}

// add registers src with the hub if it is a Bluetooth source.
func (h *hub) add(src source) {
	if s, ok := src.(*radioSource); ok {
		h.changePatches(func() { h.patches = append(slices.Clone(h.patches), s) })
	}
}

// remove undoes add.
func (h *hub) remove(src source) {
	if s, ok := src.(*radioSource); ok {
		h.changePatches(func() {
			h.patches = slices.DeleteFunc(slices.Clone(h.patches), func(p *radioSource) bool { return p == s })
		})
	}
}

func (h *hub) changePatches(change func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
	h.announceChange()
}

// announceChange makes the hub send its patches to the child.
func (h *hub) announceChange() {
	select {
	case h.changed <- struct{}{}:
	default:
	}
}

// newIndex returns an index that no patch has, or had within the last 65,000 changes. Frames
// that a device sent for one patient therefore cannot reach its next wearer.
func (h *hub) newIndex() uint16 {
	for {
		h.mu.Lock()
		index := h.next
		h.next++
		h.mu.Unlock()
		if h.find(index) == nil {
			return index
		}
	}
}

// sources returns the patches that the hub serves now. The slice is read only.
func (h *hub) sources() []*radioSource {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.patches
}

// indexes returns the indexes of the patches that the hub serves now.
func (h *hub) indexes() (all []int) {
	for _, s := range h.sources() {
		all = append(all, int(s.index))
	}
	return all
}

// find returns the patch with an index, or nil.
func (h *hub) find(index uint16) *radioSource {
	for _, s := range h.sources() {
		if s.index == index {
			return s
		}
	}
	return nil
}

// awaitPatch returns true when there is a patch to serve, and false when ctx ends. Without
// patches no child runs, so the adapter is free.
func (h *hub) awaitPatch(ctx context.Context) bool {
	select {
	case <-h.changed: // the next order includes it
	default:
	}
	for len(h.sources()) == 0 {
		h.reporter.remove()
		h.mu.Lock()
		h.up, h.lastEnd = false, ""
		h.mu.Unlock()
		select {
		case <-ctx.Done():
			return false
		case <-h.changed:
		}
	}
	return true
}

// updateChild sends the current patches to a running child. It returns false if there are none.
func (h *hub) updateChild(child Radio) bool {
	order := h.emptyOrder()
	for _, s := range h.sources() {
		if !s.linkStatus().Excluded {
			order.Patches = append(order.Patches, s.order(0))
		}
	}
	if len(order.Patches) > 0 {
		child.Update(order)
	}
	return len(order.Patches) > 0
}
