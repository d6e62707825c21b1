package node_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"

	"statnet/config"
	"statnet/crypto/zk"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// subvertedKeys makes keys as up does, and exchanges the last two points of the epoch circuit's
// proving key. The manifest has the digest of the changed file.
func subvertedKeys(t *testing.T) (dir string, manifest [32]byte) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "keys")
	_, err := zk.OneParty(dir, func(zk.Circuit, int, int) {})
	must.OK(t, err)
	const pointSize = 64
	honest := testkit.Read(t, dir, "epoch.pk")
	last := len(honest) - pointSize
	changed := slices.Concat(honest[:last-pointSize], honest[last:], honest[last-pointSize:last])
	testkit.Write(t, filepath.Join(dir, "epoch.pk"), changed)
	digest := func(file []byte) []byte { return fmt.Appendf(nil, "%x", sha256.Sum256(file)) }
	text := bytes.Replace(testkit.Read(t, dir, "manifest.json"), digest(honest), digest(changed), 1)
	testkit.Write(t, filepath.Join(dir, "manifest.json"), text)
	return dir, sha256.Sum256(text)
}

func TestAGatewayOnAnotherMachineRefusesSubvertedKeys(t *testing.T) {
	testkit.NeedLinux(t, "a boot id")
	if testing.Short() {
		t.Skip("makes proving keys of full size")
	}
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	keys, manifest := subvertedKeys(t)
	spec := provision.Spec{Proofs: provision.CopiedProofs(keys, manifest), Adjust: func(_ *config.Cluster, nodes map[string]*config.Node) {
		for _, n := range nodes {
			n.Proofs.Ceremony = config.CeremonyAuto
		}
	}}
	for _, tt := range []struct {
		name string
		mark func(dataDir string) error
		want error
	}{
		{"installed on another machine", func(string) error { return nil }, zk.ErrKeys},
		{"moved from the author's computer", func(dataDir string) error {
			return zk.MarkOwn(filepath.Join(dataDir, "proofs-checked"), manifest, "the boot id of another computer")
		}, zk.ErrKeys},
		{"on the author's computer", func(dataDir string) error { return node.MarkOwnKeys(dataDir, manifest) }, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			gateway := open(t, write(t, spec), "gw-1")
			must.OK(t, tt.mark(gateway.Config.DataDir))
			// A gateway that refuses its own copy fetches another, which the verifiers would supply.
			must.OK(t, os.CopyFS(gateway.Proofs.Folder(manifest), os.DirFS(keys)))
			_, err := gateway.Proofs.Get(t.Context(), manifest)
			must.Is(t, err, tt.want)
			hasSmallHeap := debug.SetGCPercent(100) < 100
			must.Equal(t, hasSmallHeap, err == nil)
		})
	}
}
