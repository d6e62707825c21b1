package consensus

import (
	"bytes"
	"cmp"
	"fmt"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// updating is a cluster in which some verifiers support protocol version 5.
// Records sent with write must survive the upgrade.
type updating struct {
	*harness
	knows  sync.Map      // by id: whether it runs the new build
	signed []note.Signed // cosigned before the upgrade, largest last
}

var (
	older           played
	beforeProtocol5 = fsmtest.Options{Protocol: fsm.BatchVersion}
)

func playOlder(c *Config) { c.tuning.legacyBuild = true }

// newUpdating returns a cluster that has run older builds, before its first
// start with the new one.
func newUpdating(t *testing.T) *updating {
	t.Helper()
	u := &updating{harness: older.harness(t, beforeProtocol5, func(h *harness) {
		h.edit = playOlder
		h.start()
		h.cosigned(h.writeDays("v1", 0, 6) + 1)
	})}
	u.edit = func(c *Config) { c.tuning.legacyBuild = !u.hasNew(c.ID) }
	u.with("v1", func(n *Node) { u.signed = append(u.signed, n.replica.Newest) })
	return u
}

// openNew opens a verifier with the new build.
func (u *updating) openNew(id string) *Node {
	u.t.Helper()
	u.knows.Store(id, true)
	return u.open(id)
}

// proposal returns the body of an upgrade, as the first ROSTER, that keeps all
// that n has signed.
func proposal(t *testing.T, n *Node) (b record.RosterBody) {
	t.Helper()
	body, err := n.lastSignedBody()
	err = cmp.Or(err, record.DecodeStrict(body, &b))
	must.OK(t, err)
	b.Seq = 1
	return b
}

// waitNoMore blocks until these verifiers have upgraded.
func (h *harness) waitNoMore(ids ...string) {
	h.t.Helper()
	h.all(fmt.Sprintf("rules 5 at %v", ids), func(n *Node) bool { return !n.AwaitsUpgrade() }, ids...)
}

func (u *updating) hasNew(id string) bool {
	is, _ := u.knows.Load(id)
	return is == true
}

// install stops verifiers and starts them with the new build.
func (u *updating) install(ids ...string) {
	u.t.Helper()
	for _, id := range ids {
		u.stop(id)
		u.knows.Store(id, true)
		u.start(id)
	}
}

// begun waits until verifiers have upgraded, writes a record, and checks all
// invariants.
func (u *updating) begun(ids ...string) {
	u.t.Helper()
	u.waitNoMore(ids...)
	index := u.write(ids[0], uint64(100+len(u.acked)))
	u.all("checkpoint of rules 5", func(n *Node) bool { return min(n.Status().Cosigned, n.Status().Signed) > index }, ids...)
	u.checkAcked(ids...) // an older build that still runs knows nothing of it
	for _, id := range ids {
		n := u.node(id)
		for _, s := range u.signed {
			if root, err := n.Root(s.Size); err != nil || !bytes.Equal(root, s.Root[:]) {
				u.t.Errorf("%s has lost what was co-signed: %d leaves, %v", id, s.Size, err)
			}
		}
		s, err := n.Policy(n.Status().Cosigned).Verify(n.Checkpoint())
		if err != nil || s.Origin != n.replica.Origin+"/5" || n.Status().Diverged != "" {
			u.t.Errorf("%s shows %q, %v, diverged %q; want a note of %s/5", id, n.Checkpoint(), err, n.Status().Diverged, n.replica.Origin)
		}
		u.signedItsOwn(n) // since protocol version 5
	}
}

// cutBy returns an entry for alone: the CUT that a verifier would post after
// the leaves of the first node to apply it. The other nodes get the same CUT.
func (u *updating) cutBy(id string) func(*Node) []byte {
	var cut []byte
	return func(n *Node) []byte {
		if cut == nil {
			cut = u.nextCut(id, n)
		}
		return cut
	}
}

// alone makes a stopped verifier of the older build apply further Raft entries
// and sign any CUT, as if the others had stopped first. It returns the size
// that it signed.
func (u *updating) alone(id string, entries ...func(*Node) []byte) uint64 {
	u.t.Helper()
	return u.takes(id, true, entries...)
}

// takes is like alone, but the verifier may stop before it signs.
func (u *updating) takes(id string, signs bool, entries ...func(*Node) []byte) uint64 {
	u.t.Helper()
	knows := u.hasNew(id)
	u.knows.Store(id, false)
	n := u.open(id)
	n.confirmed.Store(true)
	u.knows.Store(id, knows)
	last, err := n.store.LastIndex()
	for i, make := range entries {
		l := command(u.t, make(n))
		l.Index, l.Term = last+1+uint64(i), n.term()
		err = cmp.Or(err, n.store.StoreLog(l))
		(*raftFSM)(n).ApplyBatch([]*raft.Log{l})
	}
	for _, job := range n.takeSignJobs() {
		if signs {
			err = cmp.Or(err, n.signCheckpoint(job))
		}
	}
	size := n.lastSigned()
	must.OK(u.t, cmp.Or(err, n.Close()))
	return size
}
