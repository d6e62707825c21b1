package chain

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/internal/ledgertest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAReaderThatMeetsDamageStops checks that it does not retry for ever, and that later starts report the damage
// although they would not replay that leaf.
func TestAReaderThatMeetsDamageStops(t *testing.T) {
	t.Parallel()
	l := ledgertest.Tallied(t, 1)
	cfg := FollowerConfig{Genesis: l.Leaves[0], Cluster: l.Cluster, Sources: []Source{newScript(l)}, File: filepath.Join(t.TempDir(), "ledger.db")}
	stored := ledgertest.Open(t, cfg.File, l)
	stored.SaveStateAt = 0
	ledgertest.Extend(t, stored, l.Leaves[1:]...)
	must.OK(t, stored.Close())
	altered := bytes.Clone(l.Leaves[2])
	altered[len(altered)-1] ^= 1
	testkit.Edit(t, cfg.File, func(b []byte) []byte { return bytes.ReplaceAll(b, l.Leaves[2], altered) })

	f, err := NewFollower(cfg)
	must.OK(t, err)
	must.Equal(t, ledgertest.DamagedFile(ledgertest.ErrorOf(f.Leaf(2))), cfg.File)
	must.Equal(t, ledgertest.DamagedFile(f.Run(testkit.Within(t, time.Minute))), cfg.File)
	must.OK(t, f.Close())
	for range 2 {
		must.Equal(t, ledgertest.DamagedFile(ledgertest.ErrorOf(NewFollower(cfg))), cfg.File)
	}

	must.OK(t, os.Remove(cfg.File)) // the remedy, which leaves the mark
	f, err = NewFollower(cfg)
	must.OK(t, err)
	must.OK(t, ledgertest.Follow(t, f, l.State.Size()))
	must.OK(t, f.Close())
}
