package consensus

import (
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/raftstore"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// upgradeTraces holds what the upgrade to protocol version 5 has left in a data
// directory, and a repair must preserve.
type upgradeTraces struct {
	marked bool   // the directory is marked with errApproved
	point  []byte // the encoded upgradePoint, or nil before the upgrade
}

// readUpgradeState determines whether the verifier has upgraded to protocol
// version 5. One that still awaits the upgrade is repaired under its old version.
func (r *repairer) readUpgradeState() error {
	n := r.n
	if !n.upgrade.legacyGenesis {
		return nil
	}
	why, err := os.ReadFile(n.file(divergedFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	r.upgrade.marked = n.isApprovalMark(why)
	if exists(n.raftFile()) {
		s, err := raftstore.Open(n.raftFile())
		if errors.Is(err, disk.ErrLocked) {
			return err
		}
		if err == nil {
			r.upgrade.point, err = s.Get(keyUpgradePoint)
			err = errors.Join(err, s.Close())
		}
		if err != nil && !errors.Is(err, raftstore.ErrNotFound) {
			return fmt.Errorf("%w: %w", ErrIrreparable, err)
		}
	}
	n.upgrade.pending, n.upgrade.legacyGenesis = false, r.upgrade.point != nil
	return nil
}

// manifest returns the upgrade point, from which the new Raft log continues.
func (u upgradeTraces) manifest() (manifest, error) {
	var b upgradePoint
	err := record.DecodeStrict(u.point, &b)
	return manifest{Applied: b.Applied, Size: b.Size, Root: b.Root}, err
}

// putMark marks a rebuilt ledger with errApproved if the directory is marked.
func (u upgradeTraces) putMark(tx *bolt.Tx) error {
	if !u.marked {
		return nil
	}
	return ledger.PutValue(tx, ledger.BucketState, "diverged", []byte(errApproved.Error()))
}
