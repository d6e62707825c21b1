package consensus

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/internal/disk"
	"statnet/test/must"
)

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
