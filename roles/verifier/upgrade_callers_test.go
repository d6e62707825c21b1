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

// TestARestartKeepsOnlyOlderCalls checks that a doctor's older call is remembered, that a gateway
// must show its build again, and that a call since the start prevails.
func TestARestartKeepsOnlyOlderCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var before, after callers
		before.noteEnded("querier/dr-a", fsm.Version-1)
		before.noteEnded("querier/dr-b", fsm.Version-1)
		before.noteEnded("gateway/gw-1", fsm.Version)
		must.OK(t, before.save(dir))

		after.noteEnded("querier/dr-b", fsm.Version)
		must.OK(t, after.load(dir))
		got := after.awaited(membersOf("gateway/gw-1", "querier/dr-a", "querier/dr-b"), callTime)
		must.Equal(t, got, node.Awaited{TooOld: []string{"querier/dr-a"}, Unheard: []string{"gateway/gw-1"}})

		testkit.Write(t, dir+"/"+olderCallsFile, "{")
		must.Equal(t, after.load(dir) != nil, true)
	})
}
