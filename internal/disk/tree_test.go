package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"statnet/test/must"
)

// TestATreeIsSyncedUnchanged matters on Windows, which opens each file for writing and no folder.
func TestATreeIsSyncedUnchanged(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "data", "record.key")
	must.OK(t, os.Mkdir(filepath.Dir(file), 0o700))
	must.OK(t, os.WriteFile(file, []byte("text"), 0o600))
	must.OK(t, SyncTree(dir))
	got, err := os.ReadFile(file)
	must.OK(t, err)
	must.Equal(t, string(got), "text")
	must.Is(t, SyncTree(filepath.Join(dir, "absent")), fs.ErrNotExist)
}
