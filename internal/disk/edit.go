package disk

import (
	"bytes"
	"os"
	"path/filepath"
)

// EditFile replaces a file by what edit makes of its content, as WriteFile does, but keeps its
// owner and mode. A symbolic link is followed. Edits of files in one directory take turns, also
// between processes, so none is lost. It reports whether the content has changed.
func EditFile(path string, edit func([]byte) ([]byte, error)) (changed bool, err error) {
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return false, err
	}
	unlock, err := lockFolder(filepath.Dir(path)) // a lock of the file would stay with the replaced one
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
