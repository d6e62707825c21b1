package doctor

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// doctorOf returns the doctor of a node in a written cluster.
func doctorOf(t *testing.T, w *provision.Written, id string) *Doctor {
	t.Helper()
	n, err := config.ReadNode(wardtest.File(w, id))
	must.OK(t, err)
	cluster, err := config.ReadCluster(n.Cluster)
	must.OK(t, err)
	return New(n, cluster)
}

func writeCluster(t *testing.T) *provision.Written {
	w, err := provision.Write(filepath.Join(t.TempDir(), nodeconfig.ClusterDir), provision.Spec{Gateways: 1, Patients: 1, Servers: 1, Verifiers: 1, BasePort: 1})
	must.OK(t, err)
	return w
}

func TestAZeroedKeyFails(t *testing.T) {
	d := doctorOf(t, writeCluster(t), "v1")
	keys := d.Node.Keys
	for _, file := range []string{keys.RecordKeyFile, keys.TLSKeyFile, keys.CosignKeyFile, keys.Root, keys.Certificate} {
		must.Equal(t, d.checkKeys().Level, OK)
		intact := testkit.Read(t, file)
		testkit.Write(t, file, make([]byte, len(intact)))
		got := d.checkKeys()
		must.Equal(t, got.Level, Fail)
		must.Contains(t, got.Found, file)
		must.Equal(t, got.Next, d.remedies().ForIdentity())
		testkit.Write(t, file, intact)
	}
}

func TestADataDirectoryThatCannotBeWrittenFails(t *testing.T) {
	testkit.NeedLinux(t, "the check of write access")
	d := doctorOf(t, writeCluster(t), "gw-1")
	d.Node.DataDir = filepath.Join(d.Node.File, "data") // not even root can write there
	got := d.checkDisk()
	must.Equal(t, got.Level, Fail)
	must.Contains(t, got.Found, "cannot be written")
}

func TestADivergedVerifierFails(t *testing.T) {
	d := doctorOf(t, writeCluster(t), "v1")
	must.Equal(t, d.checkDivergence(), nil)
	testkit.Write(t, filepath.Join(d.Node.DataDir, "diverged.txt"), "ledger diverged: why\n")
	must.Equal(t, d.checkDivergence(), []Line{{Fail, databasesCheck, "ledger diverged: why", d.remedies().ForLostVerifier()}})
}

func TestTheDiskOfAVerifierIsJudgedByItsLimits(t *testing.T) {
	testkit.NeedLinux(t, "a ward")
	const gib = 1 << 30
	w := writeCluster(t)
	expect := func(id string, levels map[uint64]Level) {
		t.Helper()
		for free, want := range levels {
			d := doctorOf(t, w, id)
			d.free = func(string) (uint64, int, error) { return free, 7, nil }
			if got := d.checkDisk(); got.Level != want {
				t.Errorf("%s with %d bytes free: %+v, want %s", id, free, got, want)
			}
		}
	}
	expect("v1", map[uint64]Level{4 * gib: OK, 4*gib - 1: Warn, 2 * gib: Warn, 2*gib - 1: Fail})
	expect("op-1", map[uint64]Level{gib: OK})

	testkit.Edit(t, wardtest.File(w, "v1"), func(text []byte) []byte { return append(text, "limits: {blob_free: 3GiB}\n"...) })
	must.OK(t, os.Symlink(filepath.Join(nodeconfig.ClusterDir, "op-1"), filepath.Join(filepath.Dir(w.Dir), nodeconfig.OperatorLink)))
	for _, id := range []string{"v1", "op-1"} { // they share a ward's computer now
		expect(id, map[uint64]Level{6 * gib: OK, 6*gib - 1: Warn, 3*gib - 1: Fail})
	}
}
