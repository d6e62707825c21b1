package disk

import (
	"bytes"
	"os"
	"path/filepath"
)

// EditFile atomically replaces a file's content with the result of edit, and reports whether it
// changed. It keeps the owner and mode, and follows a symbolic link. Edits in one directory are
// serialised, even between processes, so none is lost.
func EditFile(path string, edit func([]byte) ([]byte, error)) (changed bool, err error) {
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return false, err
	}
	unlock, err := lockFolder(filepath.Dir(path)) // a lock on the file would stay with the replaced inode
	if err != nil {
		return false, err
	}
	defer unlock()
	info, err := os.Stat(path)
	if err != nil {
		return false, err
	}
	before, err := os.ReadFile(path)
	if err != nil {
		return false, err
	}
	after, err := edit(before)
	if err != nil || bytes.Equal(before, after) {
		return false, err
	}
	err = replaceFile(path, after, func(f *os.File) error { return copyAccess(f, info) })
	return err == nil, err
}
