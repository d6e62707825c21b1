package setup

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/ecg"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node/nodeconfig"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// fileGateway returns a stopped gateway in study/cluster of a new working directory. Its one source is a file of p-0001.
func fileGateway(t *testing.T) *config.Node {
	t.Helper()
	nodes := write(t)
	t.Chdir(t.TempDir())
	must.OK(t, os.CopyFS("study/cluster/gw-1", os.DirFS(filepath.Join(nodes, "gw-1"))))
	for _, key := range []string{"node.key", "record.key"} {
		must.OK(t, os.Chmod(filepath.Join("study/cluster/gw-1", key), 0o600))
	}
	testkit.Write(t, "study/cluster/genesis.cbor", testkit.Read(t, nodes, "gw-1", "genesis.cbor"))
	testkit.Write(t, filepath.Join("study/cluster", nodeconfig.ResearchMark), "")
	_, err := nodeconfig.EditPatches("study/cluster/gw-1/node.yaml", "", func([]config.Patch) ([]config.Patch, error) {
		return []config.Patch{{ID: "file-1", Patient: "p-0001", Source: config.Source{Kind: config.SourceRR, File: "p1.txt"}}}, nil
	})
	must.OK(t, err)
	return readNode(t, "study/cluster/gw-1")
}

// finishImport stores an import that is too old for a proof.
func finishImport(t *testing.T, n *config.Node) {
	t.Helper()
	const start, second = 1_500_000_000_000_000, 1_000_000
	must.OK(t, os.MkdirAll(n.DataDir, 0o700))
	st, err := store.Open(filepath.Join(n.DataDir, gateway.StoreFile), store.Options{})
	must.OK(t, err)
	_, err = st.Append(store.Batch{"p-0001": {Beats: []ecg.Beat{{At: start + second, RR: 800}}, Segments: []store.Segment{{From: start, To: start + 2*second}},
		Until: start + 301*second, State: []byte(`{"kind":"rr","done":true}`)}})
	must.OK(t, err)
	must.OK(t, st.Close())
}

func TestABackupOfUnfinishedFilesSaysThatItLacksThem(t *testing.T) {
	level.SkipIfQuick(t)
	n := fileGateway(t)
	out, _, err := run(t, "backup", "gw-1.age", "--config", n.File)
	must.OK(t, err)
	must.Contains(t, out, "lacks the recordings, because no file is imported yet. Repeat this command once")

	must.OK(t, os.RemoveAll(n.Dir))
	_, err = restoreWith(t, backupFile{"gw-1.age", shown.FindStringSubmatch(out)[1]}, "")
	must.OK(t, err)
	must.Equal(t, gateway.HasSnapshot(readNode(t, n.Dir)), false)
}

func TestAGatewayOfFilesReturnsToItsStudyWithItsRecordings(t *testing.T) {
	level.SkipIfQuick(t)
	for _, lost := range []string{".", "data/gateway.db"} {
		n := fileGateway(t)
		finishImport(t, n)
		path, passphrase := backedUp(t, n.Dir)
		file := backupFile{path, passphrase}
		requireNamed := func() {
			t.Helper()
			files, err := gateway.BackupFilesOf(n, nil, "p-0001")
			must.OK(t, err)
			must.Equal(t, len(files), 1)
			must.Equal(t, files[0].Path, path)
		}
		requireNamed()

		_, err := file.restore(t, newDisk(t))
		must.Equal(t, cli.CodeOf(err), cli.Usage)
		must.Contains(t, err.Error(), "has its own recordings")
		must.Equal(t, gateway.HasSnapshot(n), false)

		must.OK(t, os.RemoveAll(filepath.Join(n.Dir, lost)))
		_, err = file.restore(t, newDisk(t))
		must.OK(t, err)
		must.Equal(t, gateway.AwaitsRestore(readNode(t, n.Dir)), true)
		requireNamed()
	}
}
