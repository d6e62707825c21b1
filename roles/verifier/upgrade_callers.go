package verifier

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/wire"
)

// After an upgrade an older gateway answers no watch and misses new loans of its straps, and an
// older watch sends no notice. A ledger that this build serves therefore keeps its version until
// every verifier has seen those nodes call with the new build. Each node follows the ledger at all
// verifiers, so each verifier decides by the calls that it gets itself.

const (
	// olderCallMemory is how long an upgrade waits for a doctor or an operator after her last call
	// from an older build.
	olderCallMemory = 7 * 24 * time.Hour

	// reconnectTime is how long a verifier listens after its start before it agrees to an upgrade.
	// A running watch calls again within 11 s, and may have the id of a doctor or an operator.
	reconnectTime = 15 * time.Second

	// olderCallsFile keeps the calls of older builds over a restart. It is in the data directory,
	// and exists only while an upgrade waits.
	olderCallsFile = "older-calls.json"
)

// call is a node's last call.
type call struct {
	Protocol uint64    `json:"rules"` // newest version that the caller's build claims to support
	At       time.Time `json:"at"`    // rounded up to the hour, so that the file seldom changes
}

// callers remembers the builds with which nodes call. Its zero value is ready for use.
type callers struct {
	mu   sync.Mutex
	last map[string]call // by path; guarded by mu
	open map[string]int  // by path: the running calls of older builds; guarded by mu

	saved map[string]call // the content of olderCallsFile; only upgradeLedger uses it
}

// note records a call, which runs until ctx ends.
func (c *callers) note(ctx context.Context, path string, protocol uint64, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last, c.open = map[string]call{}, map[string]int{}
	}
	c.last[path] = call{protocol, now.UTC().Truncate(time.Hour).Add(time.Hour)}
	if !fsm.IsOutdated(protocol) {
		return
	}
	c.open[path]++
	context.AfterFunc(ctx, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.open[path]--
	})
}

// lastCalls returns each node's last call, by path.
func (c *callers) lastCalls() map[string]call {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.last)
}

// awaited returns the members for whose update an upgrade waits. Verifiers are not among them,
// because each of them must approve it.
func (c *callers) awaited(members []config.Member, now time.Time) (out node.Awaited) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range members {
		last, hasCalled := c.last[m.Path()]
		isRemembered := isAlwaysAwaited(m) || now.Sub(last.At) < olderCallMemory
		switch {
		case m.Role == config.RoleVerifier:
		case c.open[m.Path()] > 0: // a service that was not restarted, beside the new build's commands
			out.TooOld = append(out.TooOld, m.Path())
		case !hasCalled && isAlwaysAwaited(m):
			out.Unheard = append(out.Unheard, m.Path())
		case hasCalled && isRemembered && fsm.IsOutdated(last.Protocol):
			out.TooOld = append(out.TooOld, m.Path())
		}
	}
	return out
}

// isAlwaysAwaited reports whether an upgrade waits for a member however long it is silent.
func isAlwaysAwaited(m config.Member) bool {
	if m.Role == config.RoleQuerier {
		return config.IsWatch(m.ID)
	}
	return m.Role == config.RoleServer || m.Role == config.RoleGateway
}

// load adds the saved calls of the nodes that have not called since the start.
func (c *callers) load(dir string) error {
	data, err := os.ReadFile(filepath.Join(dir, olderCallsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	saved := map[string]call{}
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last, c.open = map[string]call{}, map[string]int{}
	}
	for path, last := range saved {
		if _, hasCalled := c.last[path]; !hasCalled {
			c.last[path] = last
		}
	}
	c.saved = saved
	return nil
}

// save stores the last calls that came from older builds, if they have changed. It omits the
// others, because a node may go back to its older build while this verifier is stopped.
func (c *callers) save(dir string) error {
	older := c.lastCalls()
	maps.DeleteFunc(older, func(_ string, last call) bool { return !fsm.IsOutdated(last.Protocol) })
	if maps.Equal(older, c.saved) {
		return nil
	}
	data, err := json.Marshal(older)
	if err != nil {
		return err
	}
	if err := disk.WriteFile(filepath.Join(dir, olderCallsFile), data); err != nil {
		return err
	}
	c.saved = older
	return nil
}

// noteCaller remembers the build of a node that calls.
func (v *Verifier) noteCaller(ctx context.Context) {
	v.callers.note(ctx, wire.PeerFrom(ctx).Path(), wire.PeerProtocol(ctx), v.Now())
}

// awaitedNodes returns the nodes for whose update the upgrade of a served ledger waits. It returns
// none for any other ledger.
func (v *Verifier) awaitedNodes() node.Awaited {
	var members []config.Member
	v.Ledger.View(func(s *fsm.State) {
		if s.IsServed() && !s.IsCurrent() {
			members = s.Cluster().Members()
		}
	})
	return v.callers.awaited(members, v.Now())
}

// mayLeaveServedVersion reports whether this verifier knows of no node that an upgrade would shut out.
func (v *Verifier) mayLeaveServedVersion() bool {
	return v.Now().Sub(v.started) >= reconnectTime && v.awaitedNodes().IsEmpty()
}
