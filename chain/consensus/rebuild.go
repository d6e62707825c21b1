package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/raftstore"
	"statnet/chain/signer"
)

// rebuiltAt is the Raft index of the snapshot from which a rebuilt verifier starts. See [logStore.GetLog] for why it is not 1.
const rebuiltAt = 2

// Rebuild makes a verifier's data directory around a ledger.db from [chain.Merger]. It is sound only if all verifiers are
// rebuilt from the same ledger, their former directories never run again, and no other node has more leaves.
func Rebuild(cfg Config) (err error) {
	n := &Node{cfg: cfg, log: cfg.Log, newState: ledger.RealState}
	self, err := n.readGenesis()
	if err != nil {
		return err
	}
	if exists(n.file("signer.journal")) || exists(n.raftFile()) {
		return fmt.Errorf("rebuild verifier %s: it has run in %s", cfg.ID, cfg.Dir)
	}
	if n.upgrade.legacyGenesis {
		return fmt.Errorf("rebuild verifier %s: the ledger is older than any ward of statnet up", cfg.ID)
	}
	if err := n.openLedger(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.replica.Close()) }()
	if err := n.replica.LoadNote(); err != nil {
		return err
	}
	if n.replica.Newest.Size == 0 {
		return fmt.Errorf("rebuild verifier %s: the ledger has no cosigned checkpoint", cfg.ID)
	}
	n.replica.Applied = rebuiltAt
	if err := n.replica.DB.Update(func(tx *bolt.Tx) error { return n.replica.PutHead(tx) }); err != nil {
		return err
	}
	if err := n.startJournal(n.identity(self)); err != nil {
		return err
	}
	return n.startFromSnapshot()
}

// startJournal creates a journal that refuses every checkpoint that does not extend the newest one.
func (n *Node) startJournal(id signer.Identity) error {
	if err := n.createFiles(id); err != nil {
		return err
	}
	s, err := signer.Open(n.file("signer.journal"), id, n.cfg.CosignKey, n.signedRoot)
	if err != nil {
		return err
	}
	_, err = s.Sign(n.replica.Newest.Checkpoint, nil, uint64(n.replica.LedgerTime()/1000))
	return errors.Join(err, s.Close())
}

// startFromSnapshot begins a new Raft log. Without the snapshot, a verifier that joins later would apply that log to an
// empty ledger.
func (n *Node) startFromSnapshot() error {
	votes, err := raftstore.Open(n.raftFile())
	if err != nil {
		return err
	}
	if err := errors.Join(votes.SetUint64([]byte("CurrentTerm"), 1), votes.Close(), n.openSnapshots()); err != nil {
		return err
	}
	voters := raft.Configuration{Servers: serversOf(n.replica.ActiveRoster().Verifiers)}
	_, encoder := raft.NewInmemTransport("")
	sink, err := n.snapshots.SnapshotStore.Create(raft.SnapshotVersionMax, rebuiltAt, 1, voters, 1, encoder)
	if err != nil {
		return err
	}
	return manifest{Applied: rebuiltAt, Size: n.replica.Tree.Size(), Root: n.replica.Tree.Root(), Note: n.replica.Newest.Note}.Persist(sink)
}
