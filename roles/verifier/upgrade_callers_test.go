package verifier

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/node"
	"statnet/test/must"
	"statnet/test/testkit"
)

var callTime = time.Date(2027, 1, 4, 12, 30, 0, 0, time.UTC)

func membersOf(paths ...string) (members []config.Member) {
	for _, path := range paths {
		role, id, _ := strings.Cut(path, "/")
		members = append(members, config.Member{Role: role, ID: id})
	}
	return members
}

// noteEnded notes a call that has ended. It needs virtual time.
func (c *callers) noteEnded(path string, protocol uint64) {
	ctx, cancel := context.WithCancel(context.Background())
	c.note(ctx, path, protocol, callTime)
	cancel()
	synctest.Wait()
}

func TestWhichNodesAnUpgradeAwaits(t *testing.T) {
	const older, newest, week = fsm.Version - 1, fsm.Version, 7 * 24 * time.Hour
	for name, tt := range map[string]struct {
		path               string
		calls              []uint64
		since              time.Duration
		isTooOld, isSilent bool
	}{
		"a silent server":              {path: "server/s1", isSilent: true},
		"a silent gateway":             {path: "gateway/gw-1", isSilent: true},
		"a silent watch":               {path: "querier/watch-2", isSilent: true},
		"a silent doctor":              {path: "querier/dr-a"},
		"a silent operator":            {path: "operator/watch"},
		"an updated gateway":           {path: "gateway/gw-1", calls: []uint64{older, newest}, since: 9 * week},
		"a gateway that went back":     {path: "gateway/gw-1", calls: []uint64{newest, older}, since: 9 * week, isTooOld: true},
		"a watch without a version":    {path: "querier/watch", calls: []uint64{0}, since: 9 * week, isTooOld: true},
		"an updated doctor":            {path: "querier/dr-a", calls: []uint64{older, newest}},
		"an operator within a week":    {path: "operator/op-1", calls: []uint64{older}, since: week - time.Second, isTooOld: true},
		"a doctor after a week":        {path: "querier/dr-a", calls: []uint64{older}, since: week + time.Hour},
		"a verifier, which must agree": {path: "verifier/v2", calls: []uint64{older}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var c callers
				c.noteEnded("gateway/removed", older)
				for _, protocol := range tt.calls {
					c.noteEnded(tt.path, protocol)
				}
				var want node.Awaited
				if tt.isTooOld {
					want.TooOld = []string{tt.path}
				}
				if tt.isSilent {
					want.Unheard = []string{tt.path}
				}
				must.Equal(t, c.awaited(membersOf(tt.path), callTime.Add(tt.since)), want)
			})
		})
	}
}

// TestARunningOlderWatchIsAwaited checks an operator whose watch still follows the ledger with the
// older build, while her issuer calls with the new one.
func TestARunningOlderWatchIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const path = "operator/op-1"
		var c callers
		watch, stop := context.WithCancel(t.Context())
		c.note(watch, path, fsm.Version-1, callTime)
		c.noteEnded(path, fsm.Version)
		must.Equal(t, c.awaited(membersOf(path), callTime.AddDate(0, 1, 0)).TooOld, []string{path})
		stop()
		synctest.Wait()
		must.Equal(t, c.awaited(membersOf(path), callTime).IsEmpty(), true)
	})
}

// noteLasting notes a call that ends after d, and returns the time of its end. It needs virtual time.
func (c *callers) noteLasting(path string, protocol uint64, d time.Duration) time.Time {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	c.note(ctx, path, protocol, callTime)
	<-ctx.Done()
	synctest.Wait()
	return callTime.Add(d)
}

// TestAnInterruptedOlderServiceIsAwaited has the new build call after a call of the older one has ended.
func TestAnInterruptedOlderServiceIsAwaited(t *testing.T) {
	const short = longCall - time.Second
	for name, tt := range map[string]struct {
		path         string
		older, newer time.Duration
		isAwaited    bool
	}{
		"an operator's watch, beside her issuer": {"operator/op-1", time.Hour, time.Minute, true},
		"a doctor's watch, beside her dashboard": {"querier/dr-a", time.Hour, time.Minute, true},
		"a watch, beside a command":              {"querier/watch", time.Hour, short, true},
		"an updated watch":                       {"querier/watch", time.Hour, time.Minute, false},
		"a doctor's query":                       {"querier/dr-a", short, time.Second, false},
		"an updated gateway":                     {"gateway/gw-1", time.Hour, time.Second, false},
		"an updated server":                      {"server/s1", time.Hour, time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var c callers
				until := c.noteLasting(tt.path, fsm.Version-1, tt.older).Add(10 * time.Minute)
				c.noteLasting(tt.path, fsm.Version, tt.newer)
				var want node.Awaited
				if tt.isAwaited {
					want = node.Awaited{Interrupted: []string{tt.path}, Until: until}
				}
				must.Equal(t, c.awaited(membersOf(tt.path), until.Add(-time.Second)), want)
				must.Equal(t, c.awaited(membersOf(tt.path), until).IsEmpty(), true)
				must.Equal(t, len(c.olderCalls(until)), 0)
			})
		})
	}
}

// TestARestartKeepsAnOlderService stops a verifier while an older watch runs beside the new build.
func TestARestartKeepsAnOlderService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const path = "operator/op-1"
		dir, restart := t.TempDir(), callTime.Add(time.Hour)
		var before, after callers
		before.note(t.Context(), path, fsm.Version-1, callTime)
		before.noteLasting(path, fsm.Version, time.Hour)
		must.OK(t, before.save(dir, restart))

		must.OK(t, after.load(dir, restart))
		must.Equal(t, after.awaited(membersOf(path), restart), node.Awaited{Interrupted: []string{path}, Until: restart.Add(serviceGap)})
		must.Equal(t, after.awaited(membersOf(path), restart.Add(serviceGap)).IsEmpty(), true)
	})
}

// TestARestartKeepsOnlyOlderCalls checks that a doctor's older call is remembered, that a gateway
// must show its build again, and that a call since the start prevails.
func TestARestartKeepsOnlyOlderCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var before, after callers
		before.noteEnded("querier/dr-a", fsm.Version-1)
		before.noteEnded("querier/dr-b", fsm.Version-1)
		before.noteEnded("gateway/gw-1", fsm.Version)
		must.OK(t, before.save(dir, callTime))

		after.noteEnded("querier/dr-b", fsm.Version)
		must.OK(t, after.load(dir, callTime))
		got := after.awaited(membersOf("gateway/gw-1", "querier/dr-a", "querier/dr-b"), callTime)
		must.Equal(t, got, node.Awaited{TooOld: []string{"querier/dr-a"}, Unheard: []string{"gateway/gw-1"}})

		testkit.Write(t, dir+"/"+olderCallsFile, "{")
		must.Equal(t, after.load(dir, callTime) != nil, true)
	})
}
