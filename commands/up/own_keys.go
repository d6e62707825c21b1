package up

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"

	"statnet/roles/node"
	"statnet/roles/node/proofkeys"
)

// trustOwnKeys lets the local nodes of a draft skip the checks of the proof keys that this process
// has made in the folder keys, and releases the memory that making them took. It does nothing if
// that folder does not exist.
func trustOwnKeys(draft, keys string, nodes []localNode) error {
	manifest, err := os.ReadFile(filepath.Join(keys, "manifest.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the manifest of the proof keys: %w", err)
	}
	for _, n := range nodes {
		if len(proofkeys.Proves[n.command]) == 0 {
			continue
		}
		if err := node.MarkOwnKeys(filepath.Join(draft, n.id, "data"), sha256.Sum256(manifest)); err != nil {
			return fmt.Errorf("mark the proof keys of %s: %w", n.id, err)
		}
	}
	debug.FreeOSMemory() // an idle process would keep it for minutes
	return nil
}
