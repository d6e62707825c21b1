package consensus

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/raftstore"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// still returns v1 with the leaves of a test ledger, without Raft or a signer.
// Its peers are offline.
func still(t *testing.T, l *fsmtest.Ledger) *Node {
	t.Helper()
	g, origin, err := ledger.GenesisOf(l.Leaves[0])
	must.OK(t, err)
	now := func() time.Time { return time.UnixMilli(int64(l.NowMS)) }
	cfg := Config{ID: "v1", Dir: t.TempDir(), Cluster: l.Cluster, RecordKey: fsmtest.Signer("verifier/v1"), Peers: told{}, Now: now, KeepBlobs: DefaultRetention}
	n := &Node{cfg: cfg, newState: ledger.RealState, log: slog.New(slog.DiscardHandler), lines: map[string][]heldLine{}, outdated: map[string]bool{},
		replica: ledger.Replica{Origin: origin, Genesis: fsm.FirstRoster(g), Ledger: ledgertest.Stored(t, l)}}
	n.incarnations.Store(&incarnations{})
	n.confirmed.Store(true)
	return n
}

// stillWithFiles is like still, but adds an empty Raft log, snapshot store and
// blob store.
func stillWithFiles(t *testing.T, l *fsmtest.Ledger) *Node {
	t.Helper()
	n := still(t, l)
	t.Cleanup(func() { _ = n.closeFiles() })
	var storeErr, blobsErr error
	n.store, storeErr = raftstore.Open(n.file("raft.db"))
	n.blobs, blobsErr = blob.Open(n.file("blobs"), 1<<20)
	must.OK(t, errors.Join(storeErr, blobsErr, n.openSnapshots()))
	return n
}

// command is a leaf as an entry of raft's log.
func command(t testing.TB, leaf []byte) *raft.Log {
	t.Helper()
	cmd, err := record.Command(leaf)
	must.OK(t, err)
	return &raft.Log{Type: raft.LogCommand, Data: cmd}
}

// applyNext applies l as Raft's next entry.
func (n *Node) applyNext(l *raft.Log) error {
	l.Index = n.replica.Applied + 1
	return (*raftFSM)(n).Apply(l).(applyResult).err
}

// refusal returns the state machine's refusal code in err, or "".
func refusal(err error) fsm.Code {
	if r, ok := fsm.AsRefusal(err); ok {
		return r.Code
	}
	return ""
}
