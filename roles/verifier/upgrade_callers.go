package verifier

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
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

	// longCall is the time after which a call counts as that of a service, which follows the ledger.
	longCall = 30 * time.Second

	// serviceGap is how long an upgrade waits for an older service of a querier or an operator to
	// reconnect. Other programs share its path, so their calls do not show that it was updated.
	serviceGap = 10 * time.Minute

	// olderCallsFile keeps the calls of older builds over a restart. It is in the data directory,
	// and exists only while an upgrade waits.
	olderCallsFile = "older-calls.json"
)

// call is a node's last call.
type call struct {
	Protocol uint64    `json:"rules"` // newest version that the caller's build claims to support
	At       time.Time `json:"at"`    // rounded up to the hour, so that the file seldom changes
}

// savedCall is an entry of olderCallsFile. Its call is zero if the last one came from the new build.
type savedCall struct {
	call

	HasService bool `json:"service,omitempty"` // an older service runs, or may reconnect
}

// callers remembers the builds with which nodes call. Its zero value is ready for use.
type callers struct {
	mu   sync.Mutex
	last map[string]call // by path; guarded by mu
	open map[string]int  // by path: the running calls of older builds; guarded by mu

	// services has, by path, the time until which an older service may reconnect. It is guarded by mu.
	services map[string]time.Time

	saved map[string]savedCall // the content of olderCallsFile; only upgradeLedger uses it
}

// prepare makes the maps. The caller holds mu.
func (c *callers) prepare() {
	if c.last == nil {
		c.last, c.open, c.services = map[string]call{}, map[string]int{}, map[string]time.Time{}
	}
}

// locked returns a function that runs f with mu held.
func (c *callers) locked(f func()) func() {
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		f()
	}
}

// note records a call, which runs until ctx ends.
func (c *callers) note(ctx context.Context, path string, protocol uint64, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prepare()
	c.last[path] = call{protocol, now.UTC().Truncate(time.Hour).Add(time.Hour)}
	role, id, _ := strings.Cut(path, "/")
	switch {
	case fsm.IsOutdated(protocol):
		c.noteOlder(ctx, path, now, role == config.RoleQuerier || role == config.RoleOperator)
	case role == config.RoleQuerier && config.IsWatch(id): // a watch is the only service with such an id
		replaced := time.AfterFunc(longCall, c.locked(func() { delete(c.services, path) }))
		context.AfterFunc(ctx, func() { replaced.Stop() })
	}
}

// noteOlder follows a call of an older build to its end. A long call on a path that several programs
// share is remembered as a service. The caller holds mu.
func (c *callers) noteOlder(ctx context.Context, path string, now time.Time, isShared bool) {
	began := time.Now()
	noteService := func() {
		if lasted := time.Since(began); isShared && lasted >= longCall {
			c.services[path] = now.Add(lasted + serviceGap)
		}
	}
	c.open[path]++
	long := time.AfterFunc(longCall, c.locked(noteService)) // so that it is saved while it runs
	context.AfterFunc(ctx, c.locked(func() {
		long.Stop()
		noteService()
		c.open[path]--
	}))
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
		case now.Before(c.services[m.Path()]):
			out.AddInterrupted(m.Path(), c.services[m.Path()])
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

// load adds the saved calls of the nodes that have not called since the start. A saved service
// gets the whole serviceGap again, because it could not reconnect to a stopped verifier.
func (c *callers) load(dir string, now time.Time) error {
	data, err := os.ReadFile(filepath.Join(dir, olderCallsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	saved := map[string]savedCall{}
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prepare()
	for path, last := range saved {
		if _, hasCalled := c.last[path]; !hasCalled && !last.At.IsZero() {
			c.last[path] = last.call
		}
		if last.HasService {
			c.services[path] = now.Add(serviceGap)
		}
	}
	c.saved = saved
	return nil
}

// olderCalls returns the last calls that came from older builds, and the older services. It omits
// the other calls, because a node may go back to its older build while this verifier is stopped.
func (c *callers) olderCalls(now time.Time) map[string]savedCall {
	c.mu.Lock()
	defer c.mu.Unlock()
	older := map[string]savedCall{}
	for path, last := range c.last {
		if fsm.IsOutdated(last.Protocol) {
			older[path] = savedCall{call: last}
		}
	}
	for path, until := range c.services {
		if c.open[path] > 0 || now.Before(until) {
			older[path] = savedCall{older[path].call, true}
		}
	}
	return older
}

// save stores [callers.olderCalls], if they have changed.
func (c *callers) save(dir string, now time.Time) error {
	older := c.olderCalls(now)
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
