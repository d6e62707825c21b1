package up

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// afterMachinesRelease is an hour after d3eeadf2 wrote its archives.
var afterMachinesRelease = time.Date(2027, 1, 9, 17, 0, 0, 0, time.UTC)

// TestReleasedMachineFilesOpen reads the files that two machines of d3eeadf2 hold of each other.
func TestReleasedMachineFilesOpen(t *testing.T) {
	level.SkipIfQuick(t)
	root := released.Unpack(t, "../../testdata/released-d3eeadf2-founded-no-proofs.tar.gz")
	for machine, tt := range map[string]struct {
		holder, name string
		nodes        []string
	}{
		"a": {"b/cluster/cluster/v2/data", "op-a", []string{"operator/op-a", "server/s1", "verifier/v1"}},
		"b": {"a/cluster/operator/data", "v2", []string{"operator/op-b", "server/s2", "verifier/v2"}},
	} {
		t.Run(machine, func(t *testing.T) {
			held := backup.HeldMachineFile(filepath.Join(root, tt.holder), tt.name)
			passphrase := string(testkit.Read(t, root, machine, "passphrase"))
			unpacked := testkit.PrivateDir(t)
			must.OK(t, backup.ReadArchive(bytes.NewReader(held.Sealed), backup.ParsePassphrase(passphrase), unpacked))
			must.Equal(t, nodeconfig.IsFounded(unpacked), true)
			must.OK(t, checkSameMachine(filepath.Join(unpacked, "cluster"), filepath.Join(root, machine, "cluster/cluster")))

			var paths []string
			for _, n := range nodeconfig.NodesIn(filepath.Join(unpacked, "cluster"), pki.Roles...) {
				paths = append(paths, n.Path())
				key, err := pki.LoadRecordKey(n.Keys.RecordKeyFile, n.Path())
				must.OK(t, err)
				own := backup.OwnMachineFile(filepath.Join(root, machine, "cluster/cluster", n.ID))
				must.Equal(t, own.Digest(), held.Digest())
				must.Equal(t, own.Has(backup.KeyLine(n.Path(), key.Public())), true)
			}
			slices.Sort(paths)
			must.Equal(t, paths, tt.nodes)
			must.Equal(t, exists(filepath.Join(unpacked, "cluster/officers/dpo-"+machine+".key")), true)
		})
	}
}

// TestAReleasedStudyKeepsItsPatches starts the study of d3eeadf2 without -f. It must find its YAML file,
// change nothing, and then apply an edit.
func TestAReleasedStudyKeepsItsPatches(t *testing.T) {
	level.SkipIfQuick(t)
	root := released.Unpack(t, "../../testdata/released-d3eeadf2.tar.gz")
	dir := filepath.Join(root, "study")
	settings := filepath.Join(dir, "cluster/gw-1/node.yaml")
	for _, file := range []string{settings, filepath.Join(dir, "cluster/ward.yaml"), filepath.Join(dir, appliedFile), filepath.Join(dir, "ward.path")} {
		testkit.Edit(t, file, func(text []byte) []byte {
			return bytes.ReplaceAll(text, []byte("/srv/statnet-0.12/study"), []byte(root))
		})
	}
	before := string(testkit.Read(t, settings))
	testkit.At(t, afterMachinesRelease, func(t *testing.T) {
		must.Equal(t, restart(t, options{dir: dir}), "")
		must.Equal(t, string(testkit.Read(t, settings)), before)

		testkit.Edit(t, filepath.Join(root, "research.yaml"), func(text []byte) []byte {
			return bytes.Replace(text, []byte("file: rr-4.txt"), []byte("file: rr-4.txt, start: 2024-02-03T10:00:00Z"), 1)
		})
		restart(t, options{dir: dir})
	})
	gateway, err := config.ReadNode(settings)
	must.OK(t, err)
	must.Equal(t, len(gateway.Patches), 10)
	must.Equal(t, gateway.Patches[3].Source.Start.UTC(), time.Date(2024, 2, 3, 10, 0, 0, 0, time.UTC))
}
