// Package disk stores files so that a power cut or a bad sector cannot change them unnoticed. It
// replaces files atomically, checks every page of a bbolt database before bbolt follows it, and
// reports damage as a [DamageError].
//
//	WriteFile: temporary file ▸ fsync ▸ rename ▸ fsync of the directory
//	OpenBolt:  both metas ▸ length ▸ every page of every tree ▸ bbolt.Open
//	OpenLog:   both metas ▸ length ▸ last path of every tree ▸ freelist ▸ bbolt.Open ▸ other pages on first use
//
// bbolt's own checks are not enough. It can open a truncated file without an error, silently
// drops the last transaction if the newest meta page is broken, and on a broken page panics in
// its own goroutine, where the caller cannot recover.
//
// The package does not check keys and values. Their owners add checksums.
package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
)

// NearlyFull is the free space in bytes below which a node's next write may fail.
const NearlyFull = 100 << 20

// DamageError means that a file's content differs from what was written.
type DamageError struct {
	File   string
	Reason string
}

// Error returns the file and the reason. The remedy is left to the caller, because it depends on
// the node and the file.
func (e *DamageError) Error() string { return fmt.Sprintf("%s is damaged: %s", e.File, e.Reason) }

// Damaged returns a [*DamageError].
func Damaged(file, format string, args ...any) error {
	return &DamageError{File: file, Reason: fmt.Sprintf(format, args...)}
}

// Guard runs f and turns a panic, or a fault on a page of a mapped file, into a
// DamageError of file. It covers the calling goroutine only.
func Guard(file string, f func() error) (err error) {
	old := debug.SetPanicOnFault(true)
	defer debug.SetPanicOnFault(old)
	defer func() {
		if r := recover(); r != nil {
			err = Damaged(file, "%v", r)
		}
	}()
	return f()
}

// WriteFile atomically replaces path with data, with mode 0600. After a power cut the file has
// either the old or the new content.
func WriteFile(path string, data []byte) error {
	return replaceFile(path, data, func(*os.File) error { return nil })
}

// WriteLikeFolder is like [WriteFile], but a file that root writes has the owner of its directory from the start.
func WriteLikeFolder(path string, data []byte) error {
	return replaceFile(path, data, func(f *os.File) error {
		_ = LikeFolder(f.Name()) // a share may fix the owner of all its files, and refuse this
		return nil
	})
}

// temporaryPrefix begins the name of a file that is being written. Digits follow.
const temporaryPrefix = ".tmp-"

// IsTemporary reports whether a name is that of a file which an interrupted write of this package may have left.
func IsTemporary(name string) bool {
	digits, ok := strings.CutPrefix(name, temporaryPrefix)
	_, err := strconv.ParseUint(digits, 10, 64)
	return ok && err == nil
}

// replaceFile is WriteFile, but calls prepare on the new file before renaming it.
func replaceFile(path string, data []byte, prepare func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), temporaryPrefix+"*")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if _, err = f.Write(data); err == nil {
		err = prepare(f)
	}
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close()) // Windows cannot rename an open file
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, errors.Join(err, os.Remove(f.Name())))
	}
	return SyncDir(filepath.Dir(path))
}

// SyncDir makes the entries of dir durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("sync directory: %w", err)
	}
	if err := errors.Join(syncFolder(d), d.Close()); err != nil {
		return fmt.Errorf("sync directory %s: %w", dir, err)
	}
	return nil
}

// SameFile reports whether two paths lead to one file or folder that exists.
func SameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}
