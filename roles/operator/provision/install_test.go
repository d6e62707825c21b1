package provision

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/crypto/zk"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// fakeManifest lists keys that do not exist.
var fakeManifest = func() string {
	none := strings.Repeat("0", 64)
	var circuits []string
	for _, c := range zk.Circuits() {
		circuits = append(circuits, fmt.Sprintf("    {\n      \"circuit\": %q,\n      \"gnark\": \"v0.15.0\",\n      \"constraints\": 1,\n      \"ccs\": %q,\n      \"pk\": %q,\n      \"vk\": %q\n    }", c, none, none, none))
	}
	return fmt.Sprintf("{\n  \"version\": 2,\n  \"origin\": \"ceremony\",\n  \"transcript\": %q,\n  \"circuits\": [\n%s\n  ]\n}\n", none, strings.Join(circuits, ",\n"))
}()

// fakeKeys is a folder with the files of proof keys; InstallProofs reads none
// of them but the manifest.
func fakeKeys(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	testkit.Write(t, filepath.Join(dir, manifestFile), fakeManifest)
	for _, c := range zk.Circuits() {
		for _, name := range []string{string(c) + ".pk", string(c) + ".vk"} {
			testkit.Write(t, filepath.Join(dir, name), name)
		}
	}
	return dir
}

func TestInstallProofs(t *testing.T) {
	w := mustWrite(t, small)
	manifest, err := InstallProofs(w.Dir, fakeKeys(t), false)
	if want := sha256.Sum256([]byte(fakeManifest)); err != nil || manifest != want {
		t.Fatalf("InstallProofs = %x, %v, want %x", manifest, err, want)
	}
	cluster, err := config.ReadCluster(filepath.Join(w.Dir, ClusterFile))
	if err != nil || !cluster.Proofs.On() || cluster.Proofs.System != zk.System2 || [32]byte(cluster.Proofs.Manifest) != manifest {
		t.Fatalf("cluster.yaml: proofs %v, %v", cluster.Proofs, err)
	}
	for _, n := range w.Nodes {
		wantFirst(t, cluster, n.Dir)
		node, err := config.ReadNode(n.File)
		if err != nil || filepath.Base(node.Proofs.Manifest) != manifestFile || node.Proofs.Insecure {
			t.Errorf("%s: proofs %+v, %v", n.Path(), node.Proofs, err)
		}
		_, err = os.Stat(filepath.Join(n.Dir, ProofsDir, "epoch.pk"))
		if has := err == nil; has != (n.Role == config.RoleGateway || n.Role == config.RoleVerifier) { // nodes that join later fetch it from verifiers
			t.Errorf("%s has the proving key of epochs: %v", n.Path(), has)
		}
		if _, err := os.Stat(filepath.Join(n.Dir, ProofsDir, "keyswitch.vk")); err != nil {
			t.Errorf("%s: %v", n.Path(), err)
		}
	}
	if _, err := InstallProofs(w.Dir, fakeKeys(t), false); err == nil {
		t.Error("keys are installed over keys")
	}
}

func TestInstallProofsRefusesAStartedCluster(t *testing.T) {
	for _, file := range []string{"v1/data/raft.db", "s1/data/server.db", "gw-1/data/ledger.db"} {
		w := mustWrite(t, small)
		path := filepath.Join(w.Dir, file)
		must.OK(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)))
		before := testkit.Read(t, w.Dir, ClusterFile)
		var started *StartedError
		if _, err := InstallProofs(w.Dir, fakeKeys(t), false); !errors.As(err, &started) || !strings.HasSuffix(err.Error(), "/"+file[:strings.Index(file, "/")]+" has been started already") {
			t.Errorf("with %s: %v, want a StartedError", file, err)
		}
		if after, err := os.ReadFile(filepath.Join(w.Dir, ClusterFile)); err != nil || string(after) != string(before) {
			t.Errorf("with %s: cluster.yaml changed (%v)", file, err)
		}
	}
}

// TestAnInterruptedInstallationIsRepeated: the files of the cluster come last.
func TestAnInterruptedInstallationIsRepeated(t *testing.T) {
	w := mustWrite(t, small)
	if _, err := InstallProofs(w.Dir, t.TempDir(), true); err == nil || !strings.Contains(err.Error(), "read the keys' manifest") {
		t.Errorf("without a manifest: %v", err)
	}
	keys := fakeKeys(t)
	for name, want := range map[string]string{"op-1/record.key": "op-1/record.key", GenesisFile: GenesisFile} {
		hidden := filepath.Join(w.Dir, name)
		must.OK(t, os.Rename(hidden, hidden+".away"))
		if _, err := InstallProofs(w.Dir, keys, true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("without %s: %v", name, err)
		}
		must.OK(t, os.Rename(hidden+".away", hidden))
	}
	lost := filepath.Join(keys, "epoch.pk")
	must.OK(t, os.Remove(lost))
	if _, err := InstallProofs(w.Dir, keys, true); err == nil || !strings.Contains(err.Error(), "install into verifier/v1: ") {
		t.Errorf("without a key: %v", err)
	}
	testkit.Write(t, lost, "")
	if _, err := InstallProofs(w.Dir, keys, true); err != nil {
		t.Fatalf("the second time: %v", err)
	}
	for _, n := range w.Nodes {
		node, err := config.ReadNode(n.File)
		if err != nil || !node.Proofs.Insecure {
			t.Errorf("%s: proofs %+v, %v, want test keys", n.Path(), node.Proofs, err)
		}
	}
}

// TestInstallProofsNamesTheKeysOwnSystem installs keys whose manifest has each version.
func TestInstallProofsNamesTheKeysOwnSystem(t *testing.T) {
	level.SkipIfQuick(t)
	for i, system := range []string{zk.System1, zk.System2, zk.System3} {
		w, keys := mustWrite(t, small), fakeKeys(t)
		testkit.Write(t, filepath.Join(keys, manifestFile), strings.Replace(fakeManifest, `"version": 2`, fmt.Sprint(`"version": `, i+1), 1))
		_, refusal := InstallProofs(w.Dir, keys, false)
		cluster, err := config.ReadCluster(filepath.Join(w.Dir, ClusterFile))
		must.OK(t, err)
		must.OK(t, refusal)
		must.Equal(t, cluster.Proofs.System, system)
	}
}
