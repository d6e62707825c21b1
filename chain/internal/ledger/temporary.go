package ledger

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"statnet/config"
)

const (
	temporaryPrefix = "statnet-ledger-"
	abandonedAfter  = time.Hour // a younger directory may be about to get its file
)

// removeTemp removes the directory of a temporary ledger. Tests make it fail as
// it does on Windows.
var removeTemp = os.RemoveAll

// OpenTemporary is like [Open], but creates a file below parent that lasts until Close. An empty
// parent selects [os.TempDir].
func OpenTemporary(parent string, open openBolt, genesis []byte, cluster *config.Cluster, fresh StateFactory) (*Ledger, error) {
	dir, err := os.MkdirTemp(parent, temporaryPrefix)
	if err != nil {
		return nil, fmt.Errorf("open temporary ledger: %w", err)
	}
	RemoveAbandoned(filepath.Dir(dir))
	l, err := Open(filepath.Join(dir, "ledger.db"), open, genesis, cluster, fresh)
	if err != nil {
		return nil, errors.Join(err, removeTemp(dir))
	}
	l.temp = dir
	_ = removeTemp(dir) // the open file outlives its name; on Windows this fails, and Close removes it
	return l, nil
}

// RemoveAbandoned removes the temporary ledgers that killed processes have left in parent. Only on
// Windows does a ledger in use still have a name, and there it cannot be removed.
func RemoveAbandoned(parent string) {
	entries, _ := os.ReadDir(parent)
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), temporaryPrefix) {
			continue
		}
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter {
			_ = os.RemoveAll(filepath.Join(parent, e.Name())) // it may be another user's
		}
	}
}
