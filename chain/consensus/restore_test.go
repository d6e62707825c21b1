package consensus

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// eager makes Raft take snapshots constantly and keep few entries, so that a
// node needs a snapshot after even a brief outage.
func eager(c *Config) { c.tuning = tuning{trailing: 2, threshold: 8, interval: 20 * time.Millisecond} }

// behind is a cluster whose node v4 stopped early and lacks entries that all
// others have compacted.
func behind(t *testing.T) *harness {
	t.Helper()
	h := started(t, fsmtest.Options{}, eager)
	h.writeDays("v1", 0, 5)
	h.checkAcked()
	last := h.lastIndex("v4")
	h.stop("v4")
	h.writeDays("v1", 5, 25)
	h.checkAcked()
	h.compacted(last + 1)
	return h
}

// TestLogThatNobodyConfirms gives a leader one follower, which waits for a
// snapshot that only a stopped node could confirm. The leader must not fill its
// log with retries, and must continue when that node returns.
func TestLogThatNobodyConfirms(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := started(t, fsmtest.Options{Verifiers: 3, Quorum: 3}, func(c *Config) { eager(c); c.tuning.pending = 8 })
	h.write("v1", 0)
	h.stop("v3")
	h.writeDays("v1", 1, 41)
	h.compacted(30)
	h.stop("v2")
	h.start("v3")
	leaf := h.audit("gateway/gw-1", 50)
	cmd := command(t, leaf).Data
	h.eventually("full log", func() bool {
		_, err := h.node("v1").submitOnce(testkit.Within(t, 20*time.Millisecond), cmd, leaf)
		return err != nil && strings.Contains(err.Error(), " entries wait for a quorum") // 8 entries, plus any that an election added
	})
	h.start("v2")
	h.submit("v1", leaf)
}

// compacted waits until no running node has raft entries up to index any more, so
// that a node which lacks them needs a snapshot.
func (h *harness) compacted(index uint64) {
	h.t.Helper()
	h.all("compacted raft logs", func(n *Node) bool {
		first, err := n.store.FirstIndex()
		return err == nil && first > index
	})
}

// TestRestore checks that a node behind its peers' Raft logs fetches their
// leaves, although one peer is Byzantine and restore.db is damaged. It must
// then sign again and restart cleanly.
func TestRestore(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := behind(t)
	lie, calls := liars["another leaf"].counted()
	h.lies["v1"] = lie
	testkit.Write(t, h.path("v4")+"/"+restoreFile, strings.Repeat("junk", 5000))
	h.start("v4")
	h.checkAcked()
	if st := h.node("v4").Status(); st.Halted != "" || h.restoredTo("v4") == "" {
		t.Errorf("status %+v, restored to %x; want a restore", st, h.restoredTo("v4"))
	}
	if calls.Load() == 0 {
		t.Error("the liar was never asked")
	}
	h.write("v4", 100)
	h.checkAcked()
	h.eventually("a signature of v4", func() bool { return h.node("v4").Status().Signed > h.acked[24] })
	for range 2 {
		h.stop("v4")
		h.start("v4")
	}
	h.write("v4", 101)
	h.checkAcked()
	if exists(h.node("v4").file(restoreFile)) {
		t.Error("prefetched leaves were left behind")
	}
}

// TestRestoreCutShort crashes a node after the ledger was written, both before
// and after the snapshot file is committed. The leader's newest snapshot is an
// older one.
func TestRestoreCutShort(t *testing.T) {
	if testing.Short() {
		t.Skip("restarts a cluster twice")
	}
	t.Parallel()
	for _, named := range []bool{false, true} {
		h := behind(t)
		var m manifest
		var last raft.Log
		for day := uint64(150); last.Term == 0; day++ { // repeats if v1 has already compacted the entry
			h.write("v1", day)
			h.checkAcked()
			snap, err := (*raftFSM)(h.node("v1")).Snapshot()
			must.OK(t, err)
			m = snap.(manifest)
			if err := h.node("v1").store.GetLog(m.Applied, &last); err != nil && !errors.Is(err, raft.ErrLogNotFound) {
				t.Fatal(err)
			}
		}
		h.with("v4", func(n *Node) { // and raft's log is as it was
			err := n.restoreSnapshot(t.Context(), m)
			if err == nil && named {
				err = m.Persist(n.newSnapshot(t, m.Applied, last.Term, n.voters()))
			}
			must.OK(t, err)
		})
		h.start("v4")
		h.write("v1", 200)
		h.checkAcked()
		h.stop("v4")
		h.start("v4") // reads every entry of raft.db, and refuses a gap
		h.write("v1", 201)
		h.checkAcked()
	}
}

// FuzzManifest covers snapshots, which any node that claims to lead can send.
func FuzzManifest(f *testing.F) {
	good, err := record.EncodeStrict(manifest{Applied: 7, Size: 5, Root: merkle.Empty(), Note: []byte("note")})
	must.OK(f, err)
	f.Add(good)
	f.Add([]byte{0x84})
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := parseManifest(data)
		if err != nil {
			return
		}
		if again, err := record.EncodeStrict(m); err != nil || !bytes.Equal(again, data) {
			t.Errorf("accepted, but encoded otherwise: %x", data)
		}
	})
}

// TestNewerSnapshotIsTaken checks that a leader takes a new snapshot if a follower has applied
// entries beyond its last one, even if nothing else triggers a snapshot.
func TestNewerSnapshotIsTaken(t *testing.T) {
	t.Parallel()
	h := started(t, single, nil)
	h.write("v1", 1)
	n, ahead := h.node("v1"), newIntruder(h, "v2")
	h.mu.Lock()
	h.addrs["ahead"] = string(ahead.LocalAddr())
	h.mu.Unlock()
	go func() {
		select {
		case rpc := <-ahead.Consumer():
			rpc.Respond(nil, errOlder)
		case <-t.Context().Done():
		}
	}()
	s := snapshotSender{&checkedTransport{NetworkTransport: ahead.NetworkTransport}, n}
	var resp raft.InstallSnapshotResponse
	if err := s.InstallSnapshot("v2", "ahead", &raft.InstallSnapshotRequest{RPCHeader: ahead.header()}, &resp, bytes.NewReader(nil)); err == nil {
		t.Error("an older snapshot was taken")
	}
	h.eventually("a newer snapshot", func() bool {
		list, err := n.snapshots.List()
		return err == nil && len(list) == 1
	})
}

// TestManifestSize checks that a manifest is read at the size limit and refused beyond it.
func TestManifestSize(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		size int
		ok   bool
	}{{maxManifest, true}, {maxManifest + 1, false}} {
		m := manifest{Note: make([]byte, tt.size)}
		data, err := record.EncodeStrict(m)
		must.OK(t, err)
		m.Note = m.Note[:2*tt.size-len(data)]
		if data, err = record.EncodeStrict(m); err != nil || len(data) != tt.size {
			t.Fatalf("%d bytes, %v; want %d", len(data), err, tt.size)
		}
		if _, err := parseManifest(data); (err == nil) != tt.ok {
			t.Errorf("manifest of %d bytes: %v, want it read: %v", tt.size, err, tt.ok)
		}
	}
	a := manifest{Applied: 5, Size: 3, Root: merkle.Hash{1}, Note: []byte("a")}
	for _, tt := range []struct {
		b    manifest
		want bool
	}{
		{manifest{Applied: 5, Size: 3, Root: merkle.Hash{1}}, true}, // a later note changes nothing
		{manifest{Applied: 6, Size: 3, Root: merkle.Hash{1}}, false},
		{manifest{Applied: 5, Size: 4, Root: merkle.Hash{1}}, false},
		{manifest{Applied: 5, Size: 3, Root: merkle.Hash{2}}, false},
	} {
		if got := a.sameLedger(tt.b); got != tt.want {
			t.Errorf("%+v and %+v: same %v, want %v", a, tt.b, got, tt.want)
		}
	}
}

// backlog is a node with a few leaves, and many staged ones.
type backlog struct {
	n        *Node
	staged   *bolt.DB
	replayed *ledger.Ledger
	m        manifest
}

// stageBacklog opens or creates a ledger in dir, and stages CUTs with distinct idempotency keys. Their
// signatures are wrong, which installing does not check.
func stageBacklog(t *testing.T, dir string, count int) *backlog {
	t.Helper()
	l, _ := ledgertest.Asking(t, 1)
	n := stillWithFiles(t, l)
	n.replica.Ledger = ledgertest.Open(t, filepath.Join(dir, "ledger.db"), l)
	ledgertest.Extend(t, n.replica.Ledger, l.Leaves[n.Size():]...)
	own, tree := n.Size(), n.replica.Tree.Clone()

	cut, err := n.cutAt(l.State.LastCut())
	must.OK(t, err)
	cut.Previous = 0x11223344
	model := l.Seal("verifier/v1", cut)
	at := bytes.Index(model, []byte{0x11, 0x22, 0x33, 0x44})
	staged := copiedLeaves(t, n.file(restoreFile), own, nil)
	for ; count > 0; count -= chunkLeaves {
		from, leaves := tree.Size(), make([][]byte, min(count, chunkLeaves))
		for i := range leaves {
			leaves[i] = bytes.Clone(model)
			binary.BigEndian.PutUint32(leaves[i][at:], 1<<24+uint32(tree.Size()))
			tree.Append(merkle.LeafHash(leaves[i]))
		}
		must.OK(t, putStagedLeaves(staged, from, leaves...))
	}
	replayed, err := n.replayTo(own)
	must.OK(t, err)
	return &backlog{n, staged, replayed, manifest{Applied: 50, Size: tree.Size(), Root: tree.Root()}}
}

func (b *backlog) install() error { return b.n.installLeaves(b.staged, b.replayed, b.n.Size(), b.m) }

type ledgerFile struct {
	Leaves   uint64
	HasDraft bool
}

// inspectLedger requires that all pages, leaves, hashes and keys of a closed ledger agree with its head.
func inspectLedger(t *testing.T, path string) (f ledgerFile) {
	t.Helper()
	must.OK(t, ledger.CheckFile(path, disk.CheckBolt))
	must.OK(t, disk.Inspect(path, disk.CheckBolt, func(tx *bolt.Tx) error {
		f = ledgerFile{uint64(tx.Bucket([]byte(ledger.BucketLeaf)).Stats().KeyN), tx.Bucket([]byte(draftBucket)) != nil}
		return nil
	}))
	return f
}

func TestAFailedDraftChangesNoLeaf(t *testing.T) {
	if testing.Short() {
		t.Skip("installs 30,000 leaves twice")
	}
	dir := t.TempDir()
	b := stageBacklog(t, dir, mostAtOnce+1)
	own, path := b.n.Size(), b.n.replica.Path
	b.m.Root[0] ^= 1
	must.Is(t, b.install(), errRootMismatch)
	must.OK(t, b.n.replica.Close())
	must.Equal(t, inspectLedger(t, path), ledgerFile{Leaves: own, HasDraft: true})

	b = stageBacklog(t, dir, mostAtOnce+1)
	must.OK(t, discardDraft(b.n.replica.Ledger))
	must.OK(t, b.install())
	must.Equal(t, ledgertest.RootAt(t, b.n.replica.Ledger, b.m.Size), b.m.Root)
	must.OK(t, b.n.replica.Close())
	must.Equal(t, inspectLedger(t, path), ledgerFile{Leaves: b.m.Size})
}

func TestADraftReportsADamagedOwnLeafAsDamage(t *testing.T) {
	b := stageBacklog(t, t.TempDir(), 1)
	l := b.n.replica.Ledger
	must.OK(t, l.DB.Update(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte(ledger.BucketLeaf)).Put(ledger.BE64(2), []byte("no record"))
	}))
	if _, err := writeDraft(l, nil, b.m); !errors.As(err, new(*disk.DamageError)) {
		t.Errorf("got %v, want damage", err)
	}
}

// TestAKilledInstallLeavesTheOldLedgerOrTheNew kills a process after each of its transactions.
func TestAKilledInstallLeavesTheOldLedgerOrTheNew(t *testing.T) {
	const (
		envDir, envCommits = "STATNET_TEST_INSTALL_DIR", "STATNET_TEST_INSTALL_COMMITS"
		count              = mostAtOnce + 1
		transactions       = 4 + count/chunkLeaves // with the creation, the own leaves, a partial chunk and the move
	)
	if dir := os.Getenv(envDir); dir != "" {
		commits, err := strconv.Atoi(os.Getenv(envCommits))
		must.OK(t, err)
		stageBacklog(t, dir, count).installAndDie(t, commits)
	}
	if testing.Short() {
		t.Skip("installs 30,000 leaves in each of several processes")
	}
	l, _ := ledgertest.Asking(t, 1)
	before, after := ledgerFile{Leaves: l.State.Size(), HasDraft: true}, ledgerFile{Leaves: l.State.Size() + count}
	for commits := 1; commits <= transactions; commits++ {
		dir := t.TempDir()
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), envDir+"="+dir, envCommits+"="+strconv.Itoa(commits), "TMPDIR="+dir)
		out, _ := child.CombinedOutput()
		must.Equal(t, string(out), "")
		got := inspectLedger(t, filepath.Join(dir, "ledger.db"))
		t.Logf("killed after %d transactions: %+v", commits, got)
		if got != after {
			must.Equal(t, got, before)
			must.Equal(t, commits < transactions, true)
		}
	}
}

// installAndDie kills this process once the installation has committed at least that many transactions.
func (b *backlog) installAndDie(t *testing.T, commits int) {
	db := b.n.replica.DB
	newest := func() (id int) {
		must.OK(t, db.View(func(tx *bolt.Tx) error { id = tx.ID(); return nil }))
		return id
	}
	last, done := newest()+commits, make(chan error, 1)
	go func() { done <- b.install() }()
	for poll := time.Tick(time.Millisecond); newest() < last && len(done) == 0; {
		<-poll
	}
	self, err := os.FindProcess(os.Getpid())
	must.OK(t, err)
	must.OK(t, self.Kill())
	select {}
}
