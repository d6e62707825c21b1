package chain

import (
	"crypto/ed25519"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/raftstore"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// asking returns a test ledger with a key and one open query. Ledgers with
// different nonces fork at that query.
func asking(t testing.TB, nonce byte) (*fsmtest.Ledger, record.Hash) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	q := l.QueryRecord()
	q.Nonce[15] = nonce
	return l, l.Ask(q)
}

// tallied extends asking by the TALLY and its CUT. The size is the same for
// every nonce.
func tallied(t testing.TB, nonce byte) *fsmtest.Ledger {
	l, id := asking(t, nonce)
	l.Settle(id, l.Replies(id))
	l.Cut(20)
	return l
}

// changeVerifiers posts a ROSTER with new verifiers and f = 1, and the CUT at
// which they take over. It returns the size of that checkpoint.
func changeVerifiers(l *fsmtest.Ledger, quorum uint64, list []record.GenesisVerifier) (from uint64) {
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterVerifiers, Verifiers: list, F: new(uint64(1)), Q: &quorum, Force: true}))
	return l.Cut(1000) + 1
}

// smuggle appends a leaf to a test ledger without validating it.
func smuggle(l *fsmtest.Ledger, leaf []byte) {
	l.Leaves = append(l.Leaves, leaf)
	l.Tree.Append(merkle.LeafHash(leaf))
}

// ledgerAt opens a ledger file with l's GENESIS until the test ends. An empty
// path selects a temporary file.
func ledgerAt(t testing.TB, path string, l *fsmtest.Ledger) *ledger {
	t.Helper()
	out, err := openLedger(path, disk.OpenBolt, l.Leaves[0], l.Cluster, realState)
	must.OK(t, err)
	t.Cleanup(func() { _ = out.close() })
	return out
}

// extend stores leaves in one transaction, as a follower does.
func extend(t testing.TB, l *ledger, leaves ...[]byte) {
	t.Helper()
	must.OK(t, l.db.Update(func(tx *bolt.Tx) error { return errors.Join(l.replayLeaves(tx, leaves...), l.putHead(tx)) }))
}

// folded returns a ledger file with the leaves of a test ledger.
func folded(t *testing.T, l *fsmtest.Ledger) *ledger {
	t.Helper()
	out := ledgerAt(t, "", l)
	extend(t, out, l.Leaves[1:]...)
	return out
}

// editFile changes a bbolt file that is not open.
func editFile(t *testing.T, path string, edit func(*bolt.Tx) error) {
	t.Helper()
	db, err := disk.OpenBolt(path)
	if err == nil {
		err = errors.Join(db.Update(edit), db.Close())
	}
	must.OK(t, err)
}

// damaged returns the file that err reports as damaged, or "".
func damaged(err error) string {
	if d, ok := errors.AsType[*disk.DamageError](err); ok {
		return d.File
	}
	return ""
}

// still returns v1 with the leaves of a test ledger, without Raft or a signer.
// Its peers are offline.
func still(t *testing.T, l *fsmtest.Ledger) *Node {
	t.Helper()
	g, origin, err := genesisOf(l.Leaves[0])
	must.OK(t, err)
	now := func() time.Time { return time.UnixMilli(int64(l.NowMS)) }
	cfg := Config{ID: "v1", Dir: t.TempDir(), Cluster: l.Cluster, RecordKey: fsmtest.Signer("verifier/v1"), Peers: told{}, Now: now, KeepBlobs: DefaultRetention}
	return &Node{cfg: cfg, newState: realState, log: slog.New(slog.DiscardHandler), lines: map[string][]heldLine{}, outdated: map[string]bool{},
		replica: replica{origin: origin, genesis: fsm.FirstRoster(g), ledger: folded(t, l)}}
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

// rootAt is the root of a tree's first leaves.
func rootAt(t testing.TB, tree merkle.Reader, size uint64) merkle.Hash {
	t.Helper()
	root, err := merkle.Root(size, tree)
	must.OK(t, err)
	return root
}

// verified is a note that a quorum of GENESIS's verifiers has signed.
func (r *replica) verified(t testing.TB, data []byte) note.Signed {
	t.Helper()
	s, err := r.Policy(0).Verify(data)
	must.OK(t, err)
	return s
}

// noteBy returns a note on an arbitrary checkpoint, cosigned by the given
// verifiers.
func noteBy(origin string, size uint64, root merkle.Hash, ids ...string) note.Signed {
	s := note.Signed{Checkpoint: note.Checkpoint{Origin: origin, Size: size, Root: root}, Signers: ids}
	for _, id := range ids {
		key := fsmtest.CosignKey("verifier/" + id)
		s.Lines = append(s.Lines, note.Cosign(note.NewCosigner(origin, id, key.Public().(ed25519.PublicKey)), key, s.Checkpoint, 1795000000))
	}
	s.Note = note.Format(s.Checkpoint, s.Lines)
	return s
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
	l.Index = n.ledger.applied + 1
	return (*raftFSM)(n).Apply(l).(applyResult).err
}

// refusal returns the state machine's refusal code in err, or "".
func refusal(err error) fsm.Code {
	if r, ok := fsm.AsRefusal(err); ok {
		return r.Code
	}
	return ""
}

// second returns the error of a call, for use in tables.
func second(_ any, err error) error { return err }
