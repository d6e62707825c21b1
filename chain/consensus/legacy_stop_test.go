package consensus

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"statnet/chain/internal/ledger"
	"statnet/chain/record"
	"statnet/chain/signer"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestStoppedBetweenWrites stops v1, whose Raft log has the upgrade, after each
// of the writes that apply it.
func TestStoppedBetweenWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("upgrades a cluster for each write")
	}
	t.Parallel()
	u := newUpdating(t)
	u.leaveBehind()
	var shown atomic.Bool
	for _, id := range u.ids {
		u.lies[id] = liar{hides: func(peer string) bool { return peer == "v1" && !shown.Load() }}
	}
	u.install(u.ids...)
	u.eventually("an offer at v1", func() bool {
		n := u.node("v1")
		n.upgrade.mu.Lock()
		defer n.upgrade.mu.Unlock()
		return len(n.upgrade.offers) > 0
	})
	offer := u.node("v1").upgrade.offers[0]
	u.stop("v1")
	shown.Store(true)
	u.waitNoMore(u.ids[1:]...) // until then they may be between two starts
	dir := testkit.Copy(t, u.path("v1"))

	var n *Node
	var b upgradePoint
	fold := func() error {
		return n.withCandidateLedger(t.Context(), offer.m, n.cosignedSize(), func(*ledger.Ledger) error { return nil })
	}
	writes := []struct {
		name string
		do   func() error
	}{
		{"leaves", fold},
		{"leaves and ROSTER", func() error { return n.stageRoster(offer) }},
		{"half of the mark", func() error { return n.replica.WriteValue(ledger.BucketState, "diverged", []byte(errApproved.Error())) }},
		{"mark", func() error { return n.writeDivergedMark(errApproved) }},
		{"beginning", func() error {
			if err := n.acceptOffer(t.Context(), offer); !errors.Is(err, ErrUpgraded) {
				return errors.Join(errors.New("it does not begin"), err)
			}
			data, err := n.store.Get(keyUpgradePoint)
			return cmp.Or(err, record.DecodeStrict(data, &b))
		}},
		{"second name of the ledger", func() error { return os.Link(n.file("ledger.db"), n.file(filepath.Join(upgradeDir, "ledger.db"))) }},
		{"ledger moved", func() error { return n.moveLedger() }},
		{"ledger", func() error { return n.rewriteLedger(n.replica.Ledger, b) }}, // as in Open, without the later steps
		{"journal", func() error {
			n.upgrade.pending = false
			v := n.replica.Genesis[0].Verifiers[0]
			return signer.Create(n.journalFile("signer.journal"), n.identity(v))
		}},
	}
	for last := range writes {
		u.putBack("v1", dir)
		n = u.open("v1")
		var err error
		for _, w := range writes[:last+1] {
			err = cmp.Or(err, w.do())
		}
		if err := cmp.Or(err, n.Close()); err != nil {
			t.Fatalf("%s: %v", writes[last].name, err)
		}
		u.install("v1")
		u.eventually("rules 5 at v1 after "+writes[last].name, func() bool { return !u.node("v1").AwaitsUpgrade() })
		if left, _ := filepath.Glob(u.path("v1") + "/" + upgradeDir + "/leaves-*"); len(left) > 0 {
			t.Errorf("%s: %v are left over", writes[last].name, left)
		}
	}
	u.begun(u.ids...)
}

// TestStoppedWhileApproving checks that an approval or proposal by v1 before it stopped does not
// keep the others from reaching another agreement.
func TestStoppedWhileApproving(t *testing.T) {
	if testing.Short() {
		t.Skip("upgrades several clusters")
	}
	t.Parallel()
	u := newUpdating(t)
	for _, id := range u.ids {
		u.knows.Store(id, true)
	}
	u.with("v1", func(n *Node) {
		b := proposal(t, n)
		_, err := n.approveUpgrade(t.Context(), b)
		must.OK(t, errors.Join(err, n.store.Set(keyProposed, u.roster("verifier/v1", b, 3))))
	})
	u.leaveBehind()
	u.start("v2", "v3", "v4")
	u.begun("v2", "v3", "v4")
	u.start("v1")
	u.begun(u.ids...)
}

// TestApproverKeepsTheLeaves checks that a verifier that has approved a ledger
// can upgrade to it without any peer. v1 has signed more than is cosigned, but
// less than the others.
func TestApproverKeepsTheLeaves(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	u := newUpdating(t)
	first, second := u.cutBy("v1"), u.cutBy("v1")
	u.alone("v1", first)
	for _, id := range u.ids[1:] {
		u.alone(id, first)
		u.alone(id, second)
	}
	n := u.openNew("v2")
	b := proposal(t, n)
	u.mu.Lock()
	u.nodes["v2"] = &member{Node: n}
	u.mu.Unlock()
	v1 := u.openNew("v1")
	if v1.cosignedSize() >= v1.requiredSize() || v1.requiredSize() >= b.Size {
		t.Fatalf("%d leaves are co-signed, v1 has signed %d, v2 %d; want more each time", v1.cosignedSize(), v1.requiredSize(), b.Size)
	}
	_, err := v1.approveUpgrade(t.Context(), b)
	must.OK(t, err)
	u.mu.Lock()
	delete(u.nodes, "v2")
	u.mu.Unlock()
	v1.upgrade.candidate = nil // as after a restart
	o := upgradeOffer{manifest{Applied: 2, Size: b.Size, Root: record.Hash(b.Root)}, command(t, u.roster("verifier/v2", b, 3)).Data}
	if err := v1.acceptOffer(t.Context(), o); !errors.Is(err, ErrUpgraded) {
		t.Errorf("v1 alone: %v, want that it begins", err)
	}
}

// TestRepairUpdated rebuilds ledger.db in an upgraded directory, and in one
// that still awaits the upgrade after the others have completed it.
func TestRepairUpdated(t *testing.T) {
	if testing.Short() {
		t.Skip("upgrades and repairs a cluster")
	}
	t.Parallel()
	u := newUpdating(t)
	u.install("v1", "v2", "v3")
	u.begun("v1", "v2", "v3")
	u.knows.Store("v4", true)
	for _, ledger := range []string{"ledger.db", filepath.Join(upgradeDir, "ledger.db")} {
		must.OK(t, errors.Join(u.end("v4"), os.Truncate(filepath.Join(u.path("v4"), ledger), 5000)))
		if done, err := u.repairIn(u.path("v4")); err != nil || done.Leaves == 0 {
			t.Fatalf("%s: repaired %+v, %v", ledger, done, err)
		}
		u.start("v4")
		u.begun(u.ids...)
	}
	u.stop("v4")
	must.OK(t, os.Truncate(filepath.Join(u.path("v4"), upgradeDir, "signer.journal"), 100))
	if _, err := u.repairIn(u.path("v4")); err == nil {
		t.Error("a journal that lost its entries is taken for whole")
	}
}
