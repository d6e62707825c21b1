package consensus

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestDamageThatAStartMissesEndsInARepair damages what only a later read touches. The verifier must stop without
// calling itself diverged, name the remedy at every start, and take part again after it.
func TestDamageThatAStartMissesEndsInARepair(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, ledger.RealState)
	h.start()
	h.keygen("v1")
	h.cosigned(h.node("v1").Status().Size)
	h.stop("v4")
	file := filepath.Join(h.path("v4"), "ledger.db")
	leaf, err := h.node("v1").Leaf(2)
	must.OK(t, err)
	hash := merkle.LeafHash(leaf)
	for _, tt := range []struct {
		name string
		part []byte
		read func(*Node) error
	}{
		{"a leaf", leaf, func(n *Node) error { return ledgertest.ErrorOf(n.Leaf(2)) }},
		{"a hash", hash[:], func(n *Node) error { return ledgertest.ErrorOf(n.Root(3)) }},
	} {
		h.with("v4", func(n *Node) { // so that a start does not replay the leaf
			n.replica.SaveStateAt = 0
			must.OK(t, n.replica.DB.Update(n.replica.PutHead))
		})
		altered := bytes.Clone(tt.part)
		altered[len(altered)-1] ^= 1
		testkit.Edit(t, file, func(b []byte) []byte { return bytes.ReplaceAll(b, tt.part, altered) })
		must.Equal(t, ledgertest.DamagedFile(chain.CheckLedgerFile(file, disk.CheckBolt)), file)

		n := h.open("v4")
		must.Equal(t, ledgertest.DamagedFile(tt.read(n)), file)
		must.Equal(t, ledgertest.DamagedFile(n.Run(t.Context())), file)
		for range 2 {
			_, err := h.tryOpen("v4")
			must.Equal(t, ledgertest.DamagedFile(err), file)
		}
		must.OK(t, os.Remove(file+".check")) // a repair must not depend on the mark
		done, err := h.repairIn(h.path("v4"))
		must.OK(t, err)
		must.Equal(t, done.Ledger, "leaf 2: hash mismatch")
		must.OK(t, chain.CheckLedgerFile(file, disk.CheckBolt))
		h.with("v4", func(n *Node) { must.OK(t, tt.read(n)) })
	}
	h.start("v4")
	h.cosigned(h.node("v1").Status().Size)
}

// TestADamagedCutStopsTheLeader damages the stored CUT while the verifier runs. It can post no further CUT, so it must
// stop and name the file, and a repair must bring it back.
func TestADamagedCutStopsTheLeader(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h, _ := worked(t, nil)
	file := filepath.Join(h.path("v4"), "ledger.db")
	n := h.open("v4")
	must.OK(t, n.replica.DB.Update(func(tx *bolt.Tx) error {
		return n.replica.DB.Bucket(tx, ledger.BucketState).Put([]byte("cut"), []byte("no checksum"))
	}))
	must.Equal(t, ledgertest.DamagedFile(n.postCut(t.Context(), n.cutView().last, clocksWait)), file)
	must.Equal(t, ledgertest.DamagedFile(n.replica.DB.Damage()), file)
	must.Equal(t, ledgertest.DamagedFile(n.Run(t.Context())), file)

	done, err := h.repairIn(h.path("v4"))
	must.OK(t, err)
	must.Equal(t, done.Ledger, `state "cut": checksum mismatch`)
	h.start("v4")
	index := h.submit("v1", h.audit("gateway/gw-2", 0))
	h.eventually("a signature of v4", func() bool { return h.node("v4").Status().Signed > index })
}
