package gateway

import (
	"sync"
	"time"

	"statnet/store"
)

// lastHeartbeats finds the last heartbeats for patch reports. The zero value is ready for use.
type lastHeartbeats struct {
	mu     sync.Mutex
	caches map[string]store.HeartbeatCache // by patient; guarded by mu
}

// read returns the last heartbeat of each of the patients, and forgets all others. It omits a patient whose rows
// cannot be read, who then counts as silent. The jobs that write to the store report its damage.
func (h *lastHeartbeats) read(st *store.Store, patients []string) map[string]time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	times, caches := map[string]time.Time{}, map[string]store.HeartbeatCache{}
	for _, id := range patients {
		cache := h.caches[id]
		if at, ok, _ := st.LastHeartbeat(id, &cache); ok {
			times[id] = time.UnixMicro(at).UTC().Truncate(time.Second)
		}
		caches[id] = cache
	}
	h.caches = caches
	return times
}
