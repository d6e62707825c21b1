package up

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestReleasedWardOpens opens the folder that `up` of d0e2723e wrote, an hour later. Without a verifier,
// the roster with the enrolled gateways can only come from up.db.
func TestReleasedWardOpens(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-d0e2723e-no-proofs.tar.gz")
	testkit.At(t, time.Date(2026, 12, 29, 23, 0, 0, 0, time.UTC), func(t *testing.T) {
		w, said, err := open(t, options{dir: dir}.withPlace(false))
		must.OK(t, err)
		must.Lacks(t, said, "ignored")
		r, err := openRoster(w)
		must.OK(t, err)
		defer r.close()

		enrolled := localNode{command: "gateway", id: "gw-2", path: "gateway/gw-2"}
		listed, _ := r.split(append(w.localNodes(), enrolled))
		var ids []string
		for _, n := range listed {
			ids = append(ids, n.id)
		}
		must.Equal(t, ids, []string{"v1", "v2", "v3", "v4", "s1", "s2", "s3", "op-1", "gw-2"})
	})
}

// TestReleasedBackupRestoresTheComputer takes the steps of [restore] on the backup of each release, without waiting for the
// gateway. The nodes must get their former files, and each verifier the ledger behind the result that the release printed.
func TestReleasedBackupRestoresTheComputer(t *testing.T) {
	for commit, now := range level.Cases(t, map[string]time.Time{
		"d9791532": time.Date(2026, 12, 30, 19, 0, 0, 0, time.UTC),
		"4ae13a3c": time.Date(2027, 1, 1, 15, 0, 0, 0, time.UTC),
		"2e14dd07": time.Date(2027, 1, 5, 15, 0, 0, 0, time.UTC),
	}, "d9791532", "2e14dd07") {
		t.Run(commit, func(t *testing.T) { restoreReleasedComputer(t, commit, now) })
	}
}

func restoreReleasedComputer(t *testing.T, commit string, now time.Time) {
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-"+commit+"-no-proofs.tar.gz"), "backup")
	var printed struct {
		Verification struct {
			Checkpoint struct {
				Root string
				Size uint64
			}
		}
	}
	must.OK(t, json.Unmarshal(testkit.Read(t, dir, "answer.json"), &printed))
	want := printed.Verification.Checkpoint

	testkit.At(t, now, func(t *testing.T) {
		o := options{restore: dir, answers: strings.NewReader(string(testkit.Read(t, dir, "backup.passphrase")))}
		w, err := restoreKeys(t.Context(), o, testkit.PrivateDir(t), &console{out: io.Discard, err: io.Discard})
		must.OK(t, err)
		hasFilesOf(t, w, filepath.Join(dir, "computer"))

		folder, err := w.backupIn(dir)
		must.OK(t, err)
		operator, err := node.OpenFile(w.operatorFile())
		must.OK(t, err)
		defer operator.Close()
		r, err := backup.StartRebuild(t.Context(), filepath.Join(w.dir, rebuiltDir), folder, operator.Genesis, operator.Cluster)
		must.OK(t, err)
		lost, err := r.RebuildLists()
		must.OK(t, err)
		must.Equal(t, lost, backup.Losses{})
		must.OK(t, r.Close())
		// Of the replaced proof keys, the backup has only one manifest. That must not stop the restore.
		manifest := []byte("a replaced manifest")
		absent, saved := record.Hash{1}, sha256.Sum256(manifest)
		must.OK(t, os.MkdirAll(filepath.Join(folder.Dir, "proofs"), 0o700))
		testkit.Write(t, filepath.Join(folder.Dir, "proofs", hex.EncodeToString(saved[:])), manifest)
		must.OK(t, w.restoreNodes(folder, rebuiltLedger{replaced: []record.Hash{absent, saved}}))
		must.Equal(t, testkit.Read(t, w.folder("v1"), "data", "proofs", hex.EncodeToString(saved[:]), "manifest.json"), manifest)

		for _, id := range []string{"v1", "v2", "v3", "v4"} {
			ledger, err := chain.OpenMerger(filepath.Join(w.folder(id), "data", "ledger.db"), operator.Genesis, operator.Cluster)
			must.OK(t, err)
			var tree merkle.Frontier
			for index := range want.Size {
				leaf, err := ledger.Leaf(index)
				must.OK(t, err)
				tree.Append(merkle.LeafHash(leaf))
			}
			root := tree.Root()
			must.Equal(t, hex.EncodeToString(root[:]), want.Root)
			must.OK(t, ledger.Close())
		}
	})
}

// hasFilesOf requires that a ward has every file of another folder of nodes, with the same content.
func hasFilesOf(t *testing.T, w *ward, former string) {
	t.Helper()
	must.OK(t, fs.WalkDir(os.DirFS(former), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && string(testkit.Read(t, w.folder(name))) != string(testkit.Read(t, former, name)) {
			t.Errorf("%s differs from that of the former computer", name)
		}
		return err
	}))
}
