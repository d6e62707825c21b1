package consensus

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/blob"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// repairIn repairs v4 over a directory.
func (h *harness) repairIn(dir string) (RepairReport, error) {
	h.t.Helper()
	cfg := h.config("v4")
	must.OK(h.t, cfg.Listener.Close())
	cfg.Dir = dir
	return repair(context.Background(), cfg, h.state)
}

// worked returns a cluster of four in which v4 has taken part and then stopped.
// All nodes have the blob of a KEYGEN record.
func worked(t *testing.T, edit func(*Config)) (h *harness, digest blob.Digest) {
	t.Helper()
	h = started(t, fsmtest.Options{}, edit)
	l := h.keygen("v1")
	key := []any{"key", 1, l.State.SubKeySets()[0]}
	data, digest := fmt.Append(nil, key...), fsmtest.Digest(key...)
	h.writeDays("v1", 0, 10)
	h.checkAcked()
	h.cosigned(h.node("v1").Status().Size)
	for _, id := range h.ids {
		must.OK(t, h.node(id).Blobs().Put(digest, data))
	}
	h.eventually("signature of v4", func() bool { return h.node("v4").Status().Signed > 10 })
	h.stop("v4")
	h.with("v4", func(n *Node) { // as the next batch would; until then only a note that v4 has cosigned shows a lost signature
		must.OK(t, n.replica.WriteValue(ledger.BucketState, "signed", ledger.BE64(n.lastSigned())))
	})
	return h, digest
}

// corrupt damages a file as a bad disk or an operator might.
var corrupt = []struct {
	name string
	do   func([]byte) []byte
}{
	{"flip", func(b []byte) []byte { b[len(b)*2/3] ^= 4; return b }},
	{"flip at the end", func(b []byte) []byte { b[len(b)-1] ^= 1; return b }},
	{"meta 0", func(b []byte) []byte { clear(b[:min(os.Getpagesize(), len(b))]); return b }},
	{"both metas", func(b []byte) []byte { clear(b[:min(2*os.Getpagesize(), len(b))]); return b }},
	{"truncate", func(b []byte) []byte { return b[:len(b)/2] }},
	{"random", func(b []byte) []byte {
		for i := range b {
			sum := sha256.Sum256([]byte{byte(i), byte(i >> 8), byte(i >> 16)})
			b[i] = sum[0]
		}
		return b
	}},
	{"zero page", func(b []byte) []byte {
		at := len(b) / 2 &^ (os.Getpagesize() - 1)
		clear(b[at:min(at+os.Getpagesize(), len(b))])
		return b
	}},
	{"empty", func([]byte) []byte { return nil }},
	{"missing", nil},
}

// TestCorruption applies every kind of damage to every file. Damage to a node's
// own votes or signatures is refused with the file's name. All other damage is
// detected and repaired from the peers.
func TestCorruption(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	for _, setup := range []struct {
		name string
		edit func(*Config)
	}{{"whole raft log", nil}, {"compacted raft log", eager}} {
		t.Run(setup.name, func(t *testing.T) {
			t.Parallel()
			h, digest := worked(t, setup.edit)
			want, err := h.openIn("v4", testkit.Copy(t, h.path("v4")))
			must.OK(t, err)
			files := []string{"ledger.db"}
			if setup.edit == nil {
				files = append(files, "raft.db", "signer.journal", fmt.Sprintf("blobs/%x/%x", digest[:1], digest[1:]))
				h.repairRefuses()
				h.repairReadsOldSignatures()
			}
			for _, file := range files {
				for _, harm := range corrupt {
					h.harmAndRepair(file, harm.name, harm.do, want)
				}
			}
			h.repairedGoesOn()
		})
	}
}

// TestRepairAfterSnapshotThatEndsWithBarrier covers a node that received such a snapshot. Its Raft
// log begins two entries after the snapshot's last command.
func TestRepairAfterSnapshotThatEndsWithBarrier(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a snapshot")
	}
	t.Parallel()
	h := behind(t)
	h.all("a snapshot that ends with a barrier", func(n *Node) bool {
		_ = n.raftIfRunning().Snapshot().Error() // fails if nothing is new
		var last raft.Log
		if n.store.GetLog(n.raftIfRunning().LastIndex(), &last) == nil && last.Type == raft.LogNoop {
			for _, id := range h.running() { // an election has ended the log with another entry
				h.node(id).announceCommit()
			}
		}
		s := n.Status()
		return s.Cosigned == s.Size && n.snapshots.lastIndex() == n.raftIfRunning().LastIndex() &&
			n.store.GetLog(n.snapshots.lastIndex(), &last) == nil && last.Type == raft.LogBarrier
	})
	h.edit = nil // v4 takes no snapshot of its own
	h.start("v4")
	h.checkAcked()
	h.eventually("the leader's snapshot at v4", func() bool { return h.node("v4").snapshots.lastIndex() > 0 })
	index := h.write("v1", 100)
	h.eventually("a signature of v4", func() bool { return h.node("v4").Status().Signed > index })
	h.cosigned(h.node("v4").Status().Signed) // the repair needs a checkpoint over all that v4 has signed
	h.stop("v4")
	h.repairedGoesOn()
}

// harmAndRepair harms one file of a copy of v4 and repairs it.
func (h *harness) harmAndRepair(file, name string, harm func([]byte) []byte, want Status) {
	t := h.t
	t.Helper()
	dir := testkit.Copy(t, h.path("v4"))
	path := filepath.Join(dir, file)
	whole := testkit.Read(t, path)
	if harm != nil {
		testkit.Write(t, path, harm(bytes.Clone(whole)))
	} else if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	_, opened := h.openIn("v4", dir)
	done, repaired := h.repairIn(dir)
	got, after := h.openIn("v4", dir)
	switch file {
	case "raft.db", "signer.journal":
		torn := opened == nil && repaired == nil // a torn tail of the journal, or a free page
		if !torn && (ledgertest.DamagedFile(opened) != path || !errors.Is(repaired, ErrIrreparable)) {
			t.Errorf("%s, %s: open %v, repair %v; want damage and ErrIrreparable", file, name, opened, repaired)
		}
		if torn && got != want && got.Diverged == "" {
			t.Errorf("%s, %s: opened as %+v, want %+v", file, name, got, want)
		}
	case "ledger.db":
		if opened != nil && ledgertest.DamagedFile(opened) != path {
			t.Errorf("%s, %s: open %v, want damage of %s", file, name, opened, path)
		}
		if repaired != nil || after != nil {
			t.Errorf("%s, %s: repair %v, then open %v", file, name, repaired, after)
			return
		}
		if (opened != nil) != (done.Ledger != "") {
			t.Errorf("%s, %s: open %v, repair found %q", file, name, opened, done.Ledger)
		}
		if got.Size < want.Signed || got.Size == want.Size && got.Root != want.Root || got.Diverged != "" || got.Signed != want.Signed {
			t.Errorf("%s, %s: repaired to %+v, want %+v", file, name, got, want)
		}
	default:
		back, err := os.ReadFile(path)
		if opened != nil || repaired != nil || err != nil || !bytes.Equal(back, whole) || done.Checked+done.Fetched == 0 {
			t.Errorf("blob, %s: open %v, repair %v, %+v; the blob is not back: %v", name, opened, repaired, done, err)
		}
	}
}

// repairedGoesOn checks that a repaired node votes and signs without
// contradicting itself, and stays intact across restarts.
func (h *harness) repairedGoesOn() {
	t := h.t
	t.Helper()
	testkit.Write(t, filepath.Join(h.path("v4"), "ledger.db"), "not a database")
	_, err := h.repairIn(h.path("v4"))
	must.OK(t, err)
	if !exists(filepath.Join(h.path("v4"), "ledger.db.damaged")) {
		t.Error("the damaged file was thrown away")
	}
	for day := range uint64(2) {
		h.start("v4")
		index := h.submit("v1", h.audit("gateway/gw-2", day))
		h.checkAcked()
		h.eventually("signature of v4", func() bool { return h.node("v4").Status().Signed > index })
		if d := h.node("v4").Status().Diverged; d != "" {
			t.Fatalf("diverged: %s", d)
		}
		h.stop("v4")
	}
}

// repairRefuses checks the damage that must not be repaired.
func (h *harness) repairRefuses() {
	t := h.t
	t.Helper()
	for _, tt := range []struct {
		name, file, text string
		want             error
	}{
		{"another instance", chain.InstanceFile, "00000000000000000000000000000009\n", chain.ErrInstance},
		{"a node that diverged", divergedFile, "x", chain.ErrDiverged},
		{"nobody there", "", "", ErrNoPeer},
	} {
		dir := testkit.Copy(t, h.path("v4"))
		testkit.Write(t, filepath.Join(dir, "ledger.db"), "junk")
		edit := h.edit
		if tt.file != "" {
			testkit.Write(t, filepath.Join(dir, tt.file), tt.text)
		} else {
			h.edit = func(c *Config) { c.Peers = told{} }
		}
		_, err := h.repairIn(dir)
		h.edit = edit
		if !errors.Is(err, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, err, tt.want)
		}
		if data, err := os.ReadFile(filepath.Join(dir, "ledger.db")); err != nil || string(data) != "junk" {
			t.Errorf("%s: a repair that failed changed ledger.db: %v", tt.name, err)
		}
	}
}

// repairReadsOldSignatures puts noise before the journal's newest 1,000 entries,
// which are all that a start reads. A torn write fills them up.
func (h *harness) repairReadsOldSignatures() {
	t := h.t
	t.Helper()
	const header, entry = 100, 116
	dir := testkit.Copy(t, h.path("v4"))
	testkit.Edit(t, filepath.Join(dir, "signer.journal"), func(b []byte) []byte {
		newest := make([]byte, 1000*entry)
		copy(newest, b[header:])
		return slices.Concat(b[:header], bytes.Repeat([]byte{1}, entry), newest)
	})
	_, err := h.openIn("v4", testkit.Copy(t, dir))
	must.OK(t, err)
	_, err = h.repairIn(dir)
	must.Is(t, err, ErrIrreparable)
}
