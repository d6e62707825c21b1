//go:build unix

package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"statnet/test/must"
)

// failingFolder is a directory whose file system answers a sync with an error.
type failingFolder struct{ errno syscall.Errno }

func (f failingFolder) Sync() error { return &fs.PathError{Op: "sync", Path: "/mnt/nas", Err: f.errno} }

func TestAFileSystemNeedNotSyncDirectories(t *testing.T) {
	must.OK(t, syncFolder(failingFolder{syscall.EINVAL}))
	must.OK(t, syncFolder(failingFolder{syscall.ENOTSUP}))
	must.Is(t, syncFolder(failingFolder{syscall.EIO}), syscall.EIO)
	must.Is(t, syncFolder(failingFolder{syscall.ENOSPC}), syscall.ENOSPC)
}

func TestWriteLikeFolderGivesTheFileItsFoldersOwner(t *testing.T) {
	dir := t.TempDir()
	_ = os.Chown(dir, 12345, 12346) // works for root
	must.OK(t, WriteLikeFolder(filepath.Join(dir, "file"), []byte("text")))
	want, _, _ := ownerOf(dir)
	got, _, _ := ownerOf(filepath.Join(dir, "file"))
	must.Equal(t, got, want)
}

func TestOnlyOwnNamesAreTemporary(t *testing.T) {
	var name string
	must.OK(t, replaceFile(filepath.Join(t.TempDir(), "file"), nil, func(f *os.File) error {
		name = filepath.Base(f.Name())
		return nil
	}))
	must.Equal(t, IsTemporary(name), true)
	for _, foreign := range []string{".tmp-", ".tmp-notes", "123", "@eaDir"} {
		must.Equal(t, IsTemporary(foreign), false)
	}
}
