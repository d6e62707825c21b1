package verifier

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"statnet/chain/consensus"
	"statnet/roles/node"
)

// Rebuild fills the data directory of a verifier that has not run there from the files of a backup.Rebuild in the folder
// from. See [consensus.Rebuild] for when that is sound.
func Rebuild(n *node.Node, from string) error {
	cosign, err := loadCosignKey(n)
	if err != nil {
		return err
	}
	if err := copyPrivately(n.Config.DataDir, from); err != nil {
		return fmt.Errorf("rebuild verifier %s: %w", n.Config.ID, err)
	}
	return consensus.Rebuild(consensus.Config{
		Dir: n.Config.DataDir, ID: n.Config.ID, Genesis: n.Genesis, Cluster: n.Cluster,
		RecordKey: n.Key, CosignKey: cosign, Peers: peers{n}, Now: time.Now, Log: n.Log,
	})
}

// copyPrivately copies a folder's content with the modes of a data directory.
func copyPrivately(to, from string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	return filepath.WalkDir(to, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			return os.Chmod(path, 0o700)
		}
		return os.Chmod(path, 0o600)
	})
}
