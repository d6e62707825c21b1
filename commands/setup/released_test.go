package setup

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestAReleasedDoctorsBackupRestoresHerRecords restores a file of 4ae13a3c. It must bring back what that release said it holds,
// with the bytes that the doctor's former folder has.
func TestAReleasedDoctorsBackupRestoresHerRecords(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-4ae13a3c-no-proofs.tar.gz")
	to := newDisk(t)
	testkit.At(t, time.Date(2027, 1, 1, 15, 0, 0, 0, time.UTC), func(t *testing.T) { // while her certificate is valid
		out, err := restoreTo(filepath.Join(dir, "backup", "dr-a.age"), string(testkit.Read(t, dir, "backup", "dr-a.passphrase")), to)
		must.OK(t, err)
		must.Contains(t, out, "restored as of 2027-01-01T14:23:21Z: your readings and notes, the patients' names, and 6 queries")
	})

	former, records := filepath.Join(dir, "cluster", "dr-a"), map[string]string{}
	for name, content := range filesIn(t, filepath.Join(former, "data")) {
		if name == "names.json" || strings.HasPrefix(name, "queries/") {
			records[name] = content
		}
	}
	must.Equal(t, filesIn(t, to.data), records)
	for _, name := range []string{"record.key", "node.key", "node.pem", "cluster.yaml", "genesis.cbor"} {
		must.Equal(t, testkit.Read(t, to.dir, name), testkit.Read(t, former, name))
	}
}

// TestEarlyBackupFilesRestoreTheirNodes restores the files of the releases that had no other backup.
func TestEarlyBackupFilesRestoreTheirNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("derives eight keys from passphrases")
	}
	root := released.Unpack(t, "../../testdata/released-backup-files.tar.gz")
	for _, commit := range []string{"c94b860", "fa279e18", "c37d8ccb", "d0e2723e"} {
		for _, id := range []string{"gw-1", "s1"} {
			t.Run(commit+"/"+id, func(t *testing.T) {
				former, to := filepath.Join(root, commit, id), newDisk(t)
				testkit.At(t, time.Date(2027, 1, 5, 15, 0, 0, 0, time.UTC), func(t *testing.T) { // while the certificates are valid
					_, err := restoreTo(former+".age", string(testkit.Read(t, former+".passphrase")), to)
					must.OK(t, err)
				})
				for _, name := range []string{"record.key", "node.key", "node.pem", "root.pem", "cluster.yaml", "genesis.cbor"} {
					must.Equal(t, testkit.Read(t, to.dir, name), testkit.Read(t, former, name))
				}
			})
		}
	}
}
