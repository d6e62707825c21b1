package consensus

import (
	"errors"
	"os"
	"testing"

	"statnet/chain/internal/ledgertest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// leaveBehind makes v2, v3 and v4 apply and sign entries that v1 lacks.
func (u *updating) leaveBehind() {
	u.t.Helper()
	cut := u.cutBy("v2")
	for _, id := range u.ids[1:] {
		u.alone(id, func(*Node) []byte { return u.audit("gateway/gw-2", 1) }, cut)
	}
}

// TestLateVerifier starts a verifier after the others have upgraded, so that it
// gets a snapshot. Entries that the older builds' Raft refused do not matter,
// nor does an unreadable old log.
func TestLateVerifier(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a snapshot")
	}
	t.Parallel()
	u := newUpdating(t)
	u.leaveBehind()
	for _, id := range u.ids {
		u.alone(id, func(*Node) []byte { return u.audit("gateway/gw-1", 1, 9) })
	}
	testkit.Write(t, u.path("v2")+"/raft.db", "not a database")
	edit := u.edit
	u.edit = func(c *Config) { edit(c); eager(c) }
	u.install("v2", "v3", "v4")
	u.begun("v2", "v3", "v4")
	u.writeDays("v2", 200, 215)
	u.compacted(2)
	u.install("v1")
	u.begun(u.ids...)
}

// join puts v5 in the place of another verifier, which stops.
func (u *updating) join(old string, seq uint64) {
	u.t.Helper()
	u.knows.Store("v5", u.hasNew("v1"))
	u.harness.join(old, ledgertest.Newcomer(5), seq)
	u.stop(old)
}

// putBack stops a node, and gives it the files of a copy.
func (h *harness) putBack(id, dir string) {
	h.t.Helper()
	h.stop(id)
	must.OK(h.t, errors.Join(os.RemoveAll(h.path(id)), os.CopyFS(h.path(id), os.DirFS(dir))))
}

// TestReplacedBefore covers a v1 that missed the replacement of v4 by v5 before the upgrade.
func TestReplacedBefore(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	u := newUpdating(t)
	before := testkit.Copy(t, u.path("v1"))
	u.start()
	u.join("v4", 1)
	u.putBack("v1", before)
	u.install("v2", "v3", "v5", "v1")
	u.begun("v1", "v2", "v3", "v5")
}

// TestLeaderWithoutLeaves makes v1 the leader by giving it the fastest clock,
// and withholds the leaves that the others have signed. It must transfer
// leadership.
func TestLeaderWithoutLeaves(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	u := newUpdating(t)
	u.leaveBehind()
	edit := u.edit
	u.edit = func(c *Config) {
		if edit(c); c.ID != "v1" {
			c.Heartbeat = 4 * testHeartbeat
		}
	}
	for _, id := range u.ids {
		u.lies[id] = liar{hides: func(peer string) bool { return peer == "v1" }}
	}
	u.install(u.ids...)
	u.begun("v2", "v3", "v4")
}
